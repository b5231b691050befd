import { expect, test } from 'vitest';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

test.each([
  { limitMs: 1000, hasQuorum: false, quits: 1 },
  { limitMs: 5000, hasQuorum: false, quits: 0 },
  { limitMs: -1, hasQuorum: false, quits: 0 },
  { limitMs: 1000, hasQuorum: true, quits: 0 },
])('a voter is looking again two seconds after the election: %o', async ({ limitMs, hasQuorum, quits }) => {
  const zoo = new SimulatedEnsemble({ seed: 1, peer: { maxTimeToWaitForEpochMs: limitMs } });
  const [voter, leader] = [zoo.member(1), zoo.member(2)];
  for (const member of [voter, leader]) await zoo.settle(member.start());
  await zoo.simulation.runUntil(() => leader.peer?.state === 'leading');
  if (hasQuorum) {
    await zoo.settle(zoo.member(3).start());
    await zoo.simulation.runFor(1000);
  }
  voter.kill();
  await zoo.simulation.runFor(2000);
  await zoo.settle(voter.start());
  await zoo.simulation.runFor(500);
  expect(Object.fromEntries(leader.peer?.metrics.counters ?? [])).toMatchObject({
    quit_leading_due_to_disloyal_voter: quits,
    looking_count: 1 + quits,
  });
  await zoo.untilAgreed();
  proves('ZB-24');
});
