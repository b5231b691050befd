import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';

test.each([
  ['under the same leader', false],
  ['across a restart of the other servers', true],
])('a follower that missed 600 small writes after a long log receives a DIFF %s', async (_, restarts) => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  const untilServing = (members: readonly SimulatedMember[]): Promise<void> =>
    zoo.simulation.runUntil(() => members.every(({ peer }) => peer?.report.isServing));
  const write = async (count: number, bytes: number): Promise<void> => {
    const client = await zoo.settle(zoo.connect('writer', { to: Number(zoo.leader?.id) }));
    await zoo.settle(Promise.all(Array.from({ length: count }, () => client.setData('/', Buffer.alloc(bytes)))));
    await zoo.settle(client.close());
    await zoo.simulation.runFor(1000);
  };
  await zoo.settle(zoo.startAll());
  await untilServing(zoo.members);
  await write(30, 100_000);
  await write(1, 1);
  const follower = zoo.members.find(({ state }) => state === 'following') ?? expect.unreachable();
  const others = zoo.members.filter((member) => member !== follower);
  follower.kill();
  await write(300, 1);
  if (restarts) {
    for (const member of others) member.kill();
    for (const member of others) await zoo.settle(member.start());
    await untilServing(others);
  }
  await write(300, 1);

  const leader = zoo.leader?.peer ?? expect.unreachable();
  const { snapCount, diffCount } = leader.metrics;
  await zoo.settle(follower.start());
  await untilServing([follower]);
  expect([leader.metrics.snapCount - snapCount, leader.metrics.diffCount - diffCount]).toEqual([0, 1]);
  expect(follower.peer?.database.tree.require('/').version).toBe(631);
});
