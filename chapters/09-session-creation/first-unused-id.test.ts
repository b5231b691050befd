/** While the clock is behind the data, the data alone would give every start the same first ID. */
import { expect, test } from 'vitest';
import { firstUnusedSessionId } from '#09-session-creation/first-unused-id.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

test.each([
  ['local sessions', { peer: { localSessionsEnabled: true } }],
  ['sessions whose log is no longer read', { server: { snapCount: 2 } }],
  ['sessions of a standalone server', { participants: 1, isStandalone: true, server: { snapCount: 2 } }],
])('the IDs of %s are not issued again', async (_, options) => {
  const zoo = new SimulatedEnsemble({ seed: 1, ...options });
  await zoo.settle(zoo.startAll());
  const writer = await zoo.settle(zoo.connect('writer', { to: zoo.members.length, sessionTimeoutMs: 40_000 }));
  await zoo.settle(Promise.all([writer.create('/latest'), writer.create('/counter')]));
  for (const { machine } of zoo.members) machine.jumpWallClock(-3_600_000);
  const ids = new Set<bigint>();
  for (let i = 0; i < 4; i++) {
    await zoo.simulation.runFor(100);
    zoo.member(1).kill();
    await zoo.settle(zoo.member(1).start());
    const client = await zoo.settle(zoo.connect('client', { to: 1 }));
    ids.add(client.sessionId);
    await zoo.settle(client.close());
    for (let writes = 0; writes < 10; writes++) await zoo.settle(writer.setData('/counter', ''));
  }
  expect(ids.size).toBe(4);
});

test('two servers whose IDs have the same low byte begin with different IDs in the same millisecond', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, participants: 1, isStandalone: true });
  await zoo.settle(zoo.startAll());
  const { database, world } = zoo.member(1).server ?? expect.unreachable();
  expect(firstUnusedSessionId(database, world, 357n)).not.toBe(firstUnusedSessionId(database, world, 101n));
});
