/** A member that is cut off, and clients that are content with reading what it knows. */
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#testing/harness/proves.js';

async function started(): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { readOnlyModeEnabled: true } });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const client = await zoo.settle(zoo.connect('before'));
  await zoo.settle(client.create('/payout', 'batch=7'));
  await zoo.settle(client.close());
  return zoo;
}

function cutOff(zoo: SimulatedEnsemble, isCut: boolean): void {
  for (const other of ['zoo2', 'zoo3']) {
    if (isCut) zoo.simulation.network.partition('zoo1', other);
    else zoo.simulation.network.heal('zoo1', other);
  }
}

test('is read from while it is cut off, and left when the ensemble is there again', async () => {
  const zoo = await started();
  cutOff(zoo, true);
  const reader = await zoo.settle(zoo.connect('reader', { to: 1, canBeReadOnly: true, sessionTimeoutMs: 30_000 }));
  expect([reader.state, (await zoo.settle(reader.getData('/payout'))).data?.toString()]).toEqual([
    'ConnectedReadOnly',
    'batch=7',
  ]);
  const refusals: (() => Promise<unknown>)[] = [
    () => reader.create('/w1'),
    () => reader.create('/w1', '', { mode: CreateMode.ephemeral }),
    () => reader.setData('/payout', ''),
    () => reader.sync('/'),
  ];
  for (const refused of refusals) await expect(zoo.settle(refused())).rejects.toThrow('NotReadOnly');
  proves('EL-17', 'CH-6', 'PR-15');

  cutOff(zoo, false);
  await zoo.simulation.runUntil(() => reader.state === 'SyncConnected');
  expect(await zoo.settle(reader.create('/w1', '', { mode: CreateMode.ephemeral }))).toBe('/w1');
});

test('turns away who wants to write, and sessions of the ensemble', async () => {
  const zoo = await started();
  const worker = await zoo.settle(zoo.connect('worker', { to: 1, canBeReadOnly: true, sessionTimeoutMs: 30_000 }));
  const { sessionId } = worker;
  await zoo.settle(worker.create('/w1', '', { mode: CreateMode.ephemeral }));
  cutOff(zoo, true);
  const reader = await zoo.settle(zoo.connect('reader', { to: 1, canBeReadOnly: true, sessionTimeoutMs: 30_000 }));
  expect(reader.state).toBe('ConnectedReadOnly');
  await expect(zoo.settle(zoo.connect('writer', { to: 1, connectTimeoutMs: 5000 }))).rejects.toThrow();
  expect(worker.state).toBe('Disconnected');
  // The others go on, and know the session.
  worker.updateServerList('zoo2:2181');
  await zoo.simulation.runUntil(() => worker.state === 'SyncConnected');
  expect((await zoo.settle(worker.exists('/w1')))?.ephemeralOwner).toBe(sessionId);
  proves('SE-18');
});

test('an ordinary election is no reason to serve readers', async () => {
  const zoo = await started();
  zoo.leader?.crash();
  await zoo.untilAgreed();
  await zoo.simulation.runFor(10_000);
  const messages = zoo.members.flatMap(({ machine }) => machine.logEntries.map(({ message }) => message));
  expect(messages.filter((message) => message.includes('content with reading'))).toEqual([]);
});
