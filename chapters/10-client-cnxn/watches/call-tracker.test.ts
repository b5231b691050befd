/** Checks which watchers make the client track calls, which on Node.js turns on promise hooks for the whole process. */

import { expect, onTestFinished, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { setCallTracker } from '#10-client-cnxn/watches/rearming.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { joinGroup } from '#13-curator/nodes/group-member.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { openCache } from '#13-curator/tree-cache.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { WAITERS } from '#tests/fixtures/waiting-recipes.js';

type Program = (client: ZooKeeper) => Promise<unknown>;

async function isTracked(program: Program) {
  let isActive = false;
  const activate = () => {
    isActive = true;
  };
  setCallTracker({ activate, run: (_, callback) => callback(), current: () => undefined });
  onTestFinished(() => setCallTracker(null));
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', { renewSession: true, watcher: () => {} }));
  await zoo.settle(program(client));
  await zoo.simulation.runFor(1000);
  zoo.simulation.network.partition('alice', 'server');
  await zoo.settle(client.until('lost'));
  zoo.simulation.network.heal();
  await zoo.settle(client.until('connected'));
  return isActive;
}

const watch = () => {};

test("the application's own one-shot watcher is tracked", async () => {
  expect(await isTracked((client) => client.exists('/', { watch }))).toBe(true);
});

test.each<[string, Program]>([
  ['a once watcher', (client) => client.exists('/', { watch, once: true })],
  ['the default watcher', (client) => client.exists('/', { watch: true })],
  ['a persistent watcher', (client) => client.addWatch('/', { watch })],
  ['followServerList', async (client) => client.followServerList()],
  ['a cache', (client) => openCache(client, '/')],
  [
    'a cache on a server without addWatch',
    (client) => {
      const { addWatch } = OpCode;
      onTestFinished(() => void Object.assign(OpCode, { addWatch }));
      Object.assign(OpCode, { addWatch: 1106 });
      return openCache(client, '/');
    },
  ],
  ['a persistent node', (client) => openPersistentNode(client, '/a')],
  ['a group', (client) => joinGroup(client, '/a', 'w1')],
  ['service discovery', async (client) => (await openDiscovery(client, '/a')).find('payout')],
  ['an observer of an election', (client) => new LeaderElection(client, '/a').observe().next()],
  ['a member of a double barrier', (client) => new DoubleBarrier(client, '/a', 1).enter()],
  ['a queue item', (client) => Promise.all([new Queue(client, '/a').put('x'), new Queue(client, '/a').take()])],
  ['Snowflake IDs', (client) => new SnowflakeIds(client, '/a').next()],
  ...WAITERS.map(({ name, block, wait }): [string, Program] => [
    name,
    (client) => block(client, '/a').then(() => void wait(client, '/a', {})),
  ]),
])('%s is not tracked', async (_, program) => {
  expect(await isTracked(program)).toBe(false);
});
