/** Tests of read-only mode on a partitioned member. */
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#testing/harness/proves.js';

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
