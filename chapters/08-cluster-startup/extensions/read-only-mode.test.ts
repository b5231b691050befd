/** Tests of read-only mode on a partitioned member. */
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { SimulatedEnsemble, type ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

async function startEnsemble(): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { readOnlyModeEnabled: true } });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const client = await zoo.settle(zoo.connect('before'));
  await zoo.settle(client.create('/payout', 'batch=7'));
  await zoo.settle(client.close());
  return zoo;
}

function setPartitioned(zoo: SimulatedEnsemble, isPartitioned: boolean): void {
  for (const other of ['zoo2', 'zoo3']) {
    if (isPartitioned) zoo.simulation.network.partition('zoo1', other);
    else zoo.simulation.network.heal('zoo1', other);
  }
}

test('a partitioned member serves reads, and the client returns to read-write mode when the partition heals', async () => {
  const zoo = await startEnsemble();
  setPartitioned(zoo, true);
  const reader = await zoo.settle(zoo.connect('reader', { to: 1, canBeReadOnly: true, sessionTimeoutMs: 30_000 }));
  expect([reader.state, (await zoo.settle(reader.getData('/payout'))).data?.toString()]).toEqual([
    'ConnectedReadOnly',
    'batch=7',
  ]);
  const writeRequests: (() => Promise<unknown>)[] = [
    () => reader.create('/w1'),
    () => reader.create('/w1', '', { mode: CreateMode.ephemeral }),
    () => reader.setData('/payout', ''),
    () => reader.sync('/'),
  ];
  for (const request of writeRequests) await expect(zoo.settle(request())).rejects.toThrow('NotReadOnly');
  proves('EL-17', 'CH-6', 'PR-15');

  setPartitioned(zoo, false);
  await zoo.simulation.runUntil(() => reader.state === 'SyncConnected');
  expect(await zoo.settle(reader.create('/w1', '', { mode: CreateMode.ephemeral }))).toBe('/w1');
});

test('a read-only server rejects read-write clients and global sessions', async () => {
  const zoo = await startEnsemble();
  const worker = await zoo.settle(zoo.connect('worker', { to: 1, canBeReadOnly: true, sessionTimeoutMs: 30_000 }));
  const { sessionId } = worker;
  await zoo.settle(worker.create('/w1', '', { mode: CreateMode.ephemeral }));
  setPartitioned(zoo, true);
  const reader = await zoo.settle(zoo.connect('reader', { to: 1, canBeReadOnly: true, sessionTimeoutMs: 30_000 }));
  expect(reader.state).toBe('ConnectedReadOnly');
  await expect(zoo.settle(zoo.connect('writer', { to: 1, connectTimeoutMs: 5000 }))).rejects.toThrow();
  expect(worker.state).toBe('Disconnected');
  // The other servers still have a quorum and still know the session.
  worker.updateServerList('zoo2:2181');
  await zoo.simulation.runUntil(() => worker.state === 'SyncConnected');
  expect((await zoo.settle(worker.exists('/w1')))?.ephemeralOwner).toBe(sessionId);
  proves('SE-18');
});

test('a normal election does not trigger read-only mode', async () => {
  const zoo = await startEnsemble();
  zoo.leader?.crash();
  await zoo.untilAgreed();
  await zoo.simulation.runFor(10_000);
  const messages = zoo.members.flatMap(({ machine }) => machine.logEntries.map(({ message }) => message));
  expect(messages.filter((message) => message.includes('read-only mode'))).toEqual([]);
});

test('a read-only server does not report a session that it has never seen as expired', async () => {
  const zoo = await startEnsemble();
  setPartitioned(zoo, true);
  const reader = await zoo.settle(zoo.connect('reader', { to: 1, canBeReadOnly: true }));
  expect(reader.state).toBe('ConnectedReadOnly');
  const owner = await zoo.settle(zoo.connect('owner', { to: 2 }));
  const session = { id: owner.sessionId, password: owner.sessionPassword };
  const resumed = zoo.connect('second', { to: 1, session, canBeReadOnly: true });
  resumed.catch(() => {});
  await zoo.simulation.runFor(3000);
  setPartitioned(zoo, false);
  expect((await zoo.settle(resumed)).sessionId).toBe(session.id);
});

test.each([
  ['has just started', false],
  ['has led before', true],
])('a server that %s and is elected out of read-only mode lets a later server join', async (_, hasLed) => {
  const zoo = hasLed
    ? await startEnsemble()
    : new SimulatedEnsemble({ seed: 1, server: { readOnlyModeEnabled: true } });
  if (hasLed) for (const id of [1, 2]) zoo.member(id).crash();
  else {
    zoo.member(3).initialize();
    await zoo.settle(zoo.member(3).start());
  }
  await zoo.simulation.runFor(5000);
  expect(zoo.member(3).machine.logEntries.map(({ message }) => message)).toContain(
    'cannot find a leader: entering read-only mode',
  );
  await zoo.settle(zoo.member(2).start());
  await zoo.simulation.runFor(5000);
  expect(zoo.states()).toEqual({ zoo1: 'down', zoo2: 'following', zoo3: 'leading' });

  await zoo.settle(zoo.member(1).start());
  await zoo.simulation.runFor(5000);
  // The votes that were queued for server 1 suffice the first time. In its next round, it needs the leader's reply.
  zoo.simulation.network.breakConnections('zoo1', 'zoo3');
  await zoo.simulation.runUntil(() => zoo.member(1).state === 'looking');
  await zoo.simulation.runFor(5000);
  expect(zoo.states()).toEqual({ zoo1: 'following', zoo2: 'following', zoo3: 'leading' });
});

// The leader is cut off, logs a write and steps down. The others establish an epoch without the write.
test("a read-only server serves a logged write that never commits, as Apache's does", async () => {
  const zoo = await startEnsemble();
  const { network } = zoo.simulation;
  const writer = await zoo.settle(zoo.connect('writer', { to: 3 }));
  for (const follower of ['zoo1', 'zoo2']) network.partition('zoo3', follower);
  await expect(zoo.settle(writer.setData('/payout', 'batch=8'))).rejects.toThrow('ConnectionLoss');
  const reader = await zoo.settle(zoo.connect('reader', { to: 3, canBeReadOnly: true }));
  const read = async (client: ZooKeeper): Promise<string> => String((await zoo.settle(client.getData('/payout'))).data);
  expect([reader.state, await read(reader)]).toEqual(['ConnectedReadOnly', 'batch=8']);

  await zoo.untilAgreed([zoo.member(1), zoo.member(2)]);
  network.heal();
  // The reader has seen a zxid that no server has, and the new epoch has no write yet.
  await zoo.simulation.runUntil(() => reader.state === 'SyncConnected', { withinMs: 15_000 });
  expect(await read(reader)).toBe('batch=7');
});
