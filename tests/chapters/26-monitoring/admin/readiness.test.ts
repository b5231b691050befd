/** Tests the `/ready` probe in each state of an ensemble member. */
import { expect, onTestFinished, test } from 'vitest';
import { AdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';

/** Returns the status and body of `/ready` for the member's current state. */
async function readiness({ machine, peer }: SimulatedMember): Promise<string> {
  const server = new AdminServer({
    log: machine.world.log,
    config: { adminCommandUrl: '/commands', adminIdleTimeoutMs: 30_000 },
    target: { server: peer?.server ?? null },
    tls: null,
    commands: [],
    view: { members: async () => [] },
  });
  const port = await freePort();
  await server.listen(port, '127.0.0.1');
  onTestFinished(() => server.close());
  const response = await fetch(`http://127.0.0.1:${port}/ready`);
  return `${response.status} ${await response.text()}`;
}

test('a member is ready only while it is part of a quorum', async () => {
  const zoo = new SimulatedEnsemble({ seed: 7, server: { readOnlyModeEnabled: true } });
  const [first, second, third] = zoo.members as [SimulatedMember, SimulatedMember, SimulatedMember];
  const until = (condition: () => boolean): Promise<void> => zoo.simulation.runUntil(condition);
  first.initialize();
  await zoo.settle(first.start());
  expect(await readiness(first)).toBe('503 not serving\n');
  await until(() => first.peer?.server?.isReadOnly === true);
  expect(await readiness(first)).toBe('503 read-only\n');

  await zoo.settle(zoo.startAll());
  await until(() => zoo.members.every(({ peer }) => peer?.server?.isReadOnly === false));
  expect(await Promise.all([first, second, third].map(readiness))).toEqual(
    zoo.members.map((member) => `200 ${member === zoo.leader ? 'leader' : 'follower'}\n`),
  );

  const { leader } = zoo;
  for (const member of zoo.members) if (member !== first) member.crash();
  expect(leader).not.toBe(first);
  await until(() => first.peer?.server == null);
  expect(await readiness(first)).toBe('503 not serving\n');
});
