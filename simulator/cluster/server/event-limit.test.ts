/** Watch events cannot hold the server for much longer than three seconds, however many changes and watchers there are. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

const ANCESTORS = Array.from({ length: 20 }, (_, depth) => '/a'.repeat(depth + 1));
const LEAF = '/a'.repeat(21);

async function start() {
  const zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK });
  await zoo.settle(zoo.start());
  const server = zoo.server as ZooKeeperServer;
  const writer = await new SimulatedRawClient(zoo, 'writer').openSession();
  const owner = await zoo.settle(zoo.connect('owner'));
  for (const path of [...ANCESTORS, LEAF]) await zoo.settle(owner.create(path));

  // Simulated code takes no time, so the clock is moved by each search for watchers.
  const cost = { eventMs: (): number => 0, totalMs: 0 };
  const { clock } = zoo.machine.world;
  const monotonicMs = clock.monotonicMs.bind(clock);
  vi.spyOn(clock, 'monotonicMs').mockImplementation(() => monotonicMs() + cost.totalMs);
  onTestFinished(() => void vi.restoreAllMocks());
  const { data } = server.watches;
  const watchersOf = data.watchersOf.bind(data);
  data.watchersOf = (path) => {
    cost.totalMs += cost.eventMs();
    return watchersOf(path);
  };

  const watch = async (paths: string[], mode: 'standard' | 'recursive') => {
    const client = await new SimulatedRawClient(zoo, 'watcher').openSession();
    if (mode === 'recursive') client.send('addWatch', ...paths.map((path) => ({ path, mode: 1 })));
    else client.send('exists', ...paths.map((path) => ({ path, watch: true })));
    await zoo.simulation.runFor(10);
    return client;
  };
  const change = async (steps: number) => {
    writer.send('multi', Array(steps).fill({ type: OpCode.setData, record: setDataRequest(LEAF, '') }));
    await zoo.simulation.runFor(1000);
  };
  const warnings = () => zoo.machine.logEntries.filter(({ message }) => message.includes('watch events have held'));
  return { data, cost, watch, change, warnings };
}

test.each([
  ['receive the events', [LEAF], 'recursive'],
  ['only lengthen the search for recursive watches', ANCESTORS, 'standard'],
] as const)('connections that %s are closed, and the others stay', async (_, paths, mode) => {
  const { data, cost, watch, change, warnings } = await start();
  const bystanders = [await watch(['/'], 'standard'), await watch(['/elsewhere'], 'recursive')];
  const costly = [await watch([...paths], mode), await watch([...paths], mode)];
  cost.eventMs = () => (data.watcherCount > bystanders.length ? 1 : 0.001);
  await change(15_000);
  expect([...bystanders, ...costly].map(({ isClosed }) => isClosed)).toEqual([false, false, true, true]);
  expect(warnings()).toHaveLength(2);
  expect(cost.totalMs).toBeLessThan(5100);
});

test('a watcher gets all events of long turns that stay within the limit and its allowance', async () => {
  const { cost, watch, change } = await start();
  const watcher = await watch([LEAF], 'recursive');
  cost.eventMs = () => 1;
  for (let turn = 0; turn < 2; turn++) await change(4900);
  expect([watcher.isClosed, watcher.replies.length]).toEqual([false, 1 + 2 * 4900]);
});

test('cheap events do not count, even in a turn that is over the limit', async () => {
  const { cost, watch, change } = await start();
  const watcher = await watch([LEAF], 'recursive');
  cost.eventMs = () => (cost.totalMs === 0 ? 4000 : 0.001);
  await change(5000);
  expect([watcher.isClosed, watcher.replies.length]).toEqual([false, 1 + 5000]);
});
