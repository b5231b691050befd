/** A session that a server has reported as expired is never found alive again. */
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { SimulatedEnsemble, type ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';

/** The options with which a second process tries to resume a client's session. */
const resuming = ({ sessionId, sessionPassword }: ZooKeeper) => ({
  session: { id: sessionId, password: sessionPassword },
  connectTimeoutMs: 1000,
});

const answerTo = (handshake: Promise<ZooKeeper>): Promise<string> =>
  handshake.then(
    () => 'resumed',
    ({ message }: Error) => (/expired/i.test(message) ? 'expired' : 'no answer'),
  );

const hasExpiredASession = ({ logEntries }: SimulatedMachine): boolean =>
  logEntries.some(({ message }) => /^session .* expired/.test(message));

// A session expires, and the fsync of its close takes a second. Until then, a crash would bring the session back.
test('a standalone server reports an expiry only once the close is durable', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const owner = await zoo.settle(zoo.connect('owner', { sessionTimeoutMs: 6000 }));
  await zoo.settle(owner.create('/lock', '', { mode: CreateMode.ephemeral }));
  zoo.simulation.machine('owner').kill();
  zoo.machine.disk.faults.syncMs = [1000, 1000];
  await zoo.simulation.runUntil(() => hasExpiredASession(zoo.machine));
  await zoo.simulation.runFor(500);
  expect(zoo.server?.tree.get('/lock')).toBeDefined();

  expect(await zoo.settle(answerTo(zoo.connect('second', resuming(owner))))).toBe('expired');
  expect(zoo.nodes().map(({ path }) => path)).not.toContain('/lock');
});

// A client holds /lock through a follower, and never misses a heartbeat. The leader is cut off from both followers, and
// proposes to close the session. Within syncLimit, it is asked to resume the session. The followers elect a new leader.
test('a leader without a quorum does not report an expiry that it cannot commit', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  const { simulation } = zoo;
  await zoo.settle(zoo.startAll());
  await simulation.runFor(3000);
  const owner = await zoo.settle(zoo.connect('owner', { to: 1, sessionTimeoutMs: 6000 }));
  await zoo.settle(owner.create('/lock', '', { mode: CreateMode.ephemeral }));

  for (const follower of ['zoo1', 'zoo2']) simulation.network.partition('zoo3', follower);
  await simulation.runFor(8500);
  expect([zoo.member(3).state, hasExpiredASession(zoo.member(3).machine)]).toEqual(['leading', true]);
  expect(await zoo.settle(answerTo(zoo.connect('second', { to: 3, ...resuming(owner) })))).toBe('no answer');

  await simulation.runFor(30_000);
  expect((await zoo.settle(owner.exists('/lock')))?.ephemeralOwner).toBe(owner.sessionId);
});

// Leader 5 and follower 4 are cut off, and only the other three see their connections reset. Those establish a new
// epoch and open a session, which the deposed leader is asked to resume before it notices that it has no quorum.
test.each([
  ['directly', 5],
  ['through its remaining follower', 4],
])('a deposed leader that is asked %s does not report a session of a later epoch as expired', async (_, to) => {
  const zoo = new SimulatedEnsemble({ seed: 1, participants: 5 });
  const { network } = zoo.simulation;
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  for (const other of ['zoo1', 'zoo2', 'zoo3']) {
    network.partition('zoo4', other);
    network.partitionOneWay(other, 'zoo5');
    network.breakConnections(other, 'zoo5');
  }
  const owner = await zoo.settle(zoo.connect('owner', { to: 1 }));
  expect([1, 4, 5].map((id) => zoo.member(id).peer?.epochs.current)).toEqual([2n, 1n, 1n]);

  const answer = await zoo.settle(answerTo(zoo.connect('second', { to, ...resuming(owner) })));
  expect([zoo.member(5).state, zoo.member(to).peer?.report.isServing]).toEqual(['leading', true]);
  expect(answer).toBe('no answer');
});

// All disks stall under another client's write, so the handshake waits until after the session's timeout.
test('a session that expires while its handshake waits on the leader is not resumed', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { maxSessionTimeoutMs: 4000 } });
  await zoo.settle(zoo.startAll());
  const other = await zoo.settle(zoo.connect('other', { to: 3 }));
  const first = await zoo.settle(zoo.connect('first', { to: 3, sessionTimeoutMs: 4000 }));
  expect(zoo.leader?.id).toBe(3n);
  zoo.simulation.machine('first').kill();
  for (const { machine } of zoo.members) machine.stallDisk(8000);
  other.create('/x').catch(() => {});
  await zoo.simulation.runFor(50);
  const session = { id: first.sessionId, password: first.sessionPassword };
  const second = zoo.connect('second', { to: 3, session, sessionTimeoutMs: 40_000 });
  await expect(zoo.settle(second)).rejects.toThrow(/expired/i);
});
