/** No request costs the product of two sizes, whether it is served or replayed. These tests count the work, and time nothing. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { DataNode } from '#01-data-model/data-node.js';
import { nodeDigest } from '#01-data-model/digest/tree-digest.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { AccessControl } from '#03-acl/access-control.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { AdminRequest } from '#26-monitoring/admin/admin-command.js';
import { restrictAccess } from '#26-monitoring/admin/command-access.js';
import { formatWatchesByPath } from '#26-monitoring/four-letter-words/watch-commands.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

async function start() {
  const zoo = new SimulatedServer({ seed: 1, config: { enforceQuota: true } });
  await zoo.settle(zoo.start());
  const client = await new SimulatedRawClient(zoo, 'client').openSession();
  /** Waits for the replies, all of which must be successes. */
  const settle = async (): Promise<void> => {
    await zoo.simulation.runFor(1000);
    expect(client.replies.filter(({ err }) => err !== 0)).toEqual([]);
  };
  return { zoo, client, settle };
}

/** Adds up a measure of each call of a method or a getter. `vi.spyOn` would itself use the collections that it watches. */
async function measure(
  target: object,
  name: string,
  measureCall: (self: never, first: never) => number,
  run: () => unknown,
): Promise<number> {
  const descriptor = Object.getOwnPropertyDescriptor(target, name) as PropertyDescriptor;
  const original = descriptor.get ?? descriptor.value;
  let total = 0;
  function measured(this: never, ...values: never[]) {
    total += measureCall(this, values[0] as never);
    return original.apply(this, values);
  }
  Object.defineProperty(target, name, { ...descriptor, [descriptor.get ? 'get' : 'value']: measured });
  try {
    await run();
  } finally {
    Object.defineProperty(target, name, descriptor);
  }
  return total;
}

const create = (path: string): MultiStep => ({ type: OpCode.create, record: createRequest(path) });
const repeated = <T>(count: number, ...items: T[]): T[] => Array<T[]>(count).fill(items).flat();

test('counting a subtree and setting a quota do not walk it', async () => {
  const { zoo, client, settle } = await start();
  const stats = '/zookeeper/quota/app/zookeeper_stats';
  client.send(
    'multi',
    ['/app', '/zookeeper/quota/app', ...Array.from({ length: 50 }, (_, i) => `/app/${i}`)].map(create),
  );
  await settle();
  const listings = await measure(
    DataNode.prototype,
    'children',
    ({ path }: DataNode) => (path === '/app' ? 1 : 0),
    async () => {
      client.send('getAllChildrenNumber', { path: '/' });
      client.send('multi', [
        ...repeated(20, create(stats), { type: OpCode.delete, record: deleteRequest(stats) }),
        create(stats),
      ]);
      await settle();
      await zoo.settle(zoo.restart());
    },
  );
  expect(zoo.server?.tree.get(stats)?.data?.toString()).toBe('count=51,bytes=0');
  expect(listings).toBe(0);
});

test("a multi parses its quota's limits once", async () => {
  const { zoo, client, settle } = await start();
  const limits = createRequest('/zookeeper/quota/app/zookeeper_limits', { data: Buffer.alloc(100_000, 'x') });
  client.send('create', createRequest('/app'), createRequest('/zookeeper/quota/app'), limits);
  client.send('create', createRequest('/zookeeper/quota/app/zookeeper_stats'));
  await settle();
  const parses = await measure(
    String.prototype,
    'split',
    (text: string, separator: unknown) => (text.length === 100_000 && separator !== '=' ? 1 : 0),
    () => {
      client.send('multi', repeated(50, { type: OpCode.setData, record: setDataRequest('/app', 'x') }));
      return settle();
    },
  );
  expect([parses, zoo.server?.tree.require('/app').version]).toEqual([1, 50]);
});

test('getEphemerals does not scan its prefix for each node', async () => {
  const { client, settle } = await start();
  client.send('create', ...repeated(50, createRequest('/n', { flags: CreateMode.ephemeralSequential })));
  const scans = await measure(
    String.prototype,
    'trim',
    (text: string) => (text.length === 5000 ? 1 : 0),
    () => {
      client.send('getEphemerals', { prefixPath: ' '.repeat(5000) });
      return settle();
    },
  );
  expect(scans).toBe(1);
});

test('the search for recursive watches and quotas reads a deep path only a few times', async () => {
  const path = '/n'.repeat(5000);
  const characters = await measure(
    String.prototype,
    'charCodeAt',
    () => 1,
    () => {
      for (let ancestor = path; ancestor !== '/';) ancestor = parentPath(ancestor);
    },
  );
  expect(characters).toBeLessThan(5 * path.length);
});

test.each([
  ['long data once, however many nodes change in turn', 5000, ['/a', '/b', '/c']],
  ["a parent's short data once, while its children are created", 100, ['/a', '/a/b']],
])('the digest reads %s', (_, sizeBytes, paths) => {
  const stat = new DataNode(null, 0, null);
  const nodes = paths.map((path) => ({ path, data: Buffer.alloc(sizeBytes) }));
  const digests = () => nodes.map(({ path, data }) => nodeDigest(path, data, stat));
  const before = digests();
  // A node's data never changes in place, so only a second pass would notice this.
  for (const { data } of nodes) data.fill(1);
  expect(digests()).toEqual(before);
});

test.each([0, 600])('beside %i others, a repeated ephemeral znode leaves no tombstones in a Map', async (count) => {
  const { client, settle } = await start();
  client.send('create', ...repeated(count, createRequest('/n', { flags: CreateMode.ephemeralSequential })));
  await settle();
  const pair = [
    { type: OpCode.create, record: createRequest('/lock', { flags: CreateMode.ephemeral }) },
    { type: OpCode.delete, record: deleteRequest('/lock') },
  ];
  const tombstones = await measure(
    Map.prototype,
    'delete',
    // The map of all sessions counts as large, however few there are now.
    (map: Map<unknown, unknown>, key: unknown) => Number(map.has(key) && (map.size > 512 || typeof key === 'bigint')),
    () => {
      client.send('multi', repeated<MultiStep>(100, ...pair));
      return settle();
    },
  );
  expect(tombstones).toBeLessThan(10);
});

test('a short ACL with a long ID is checked once per request', async () => {
  const { client, settle } = await start();
  const acl = [{ perms: 1, id: { scheme: 'digest', id: `${'u'.repeat(1000)}:x` } }];
  client.send('create', createRequest('/closed', { acl }));
  await settle();
  const checks = await measure(
    AccessControl.prototype,
    'permits',
    () => 1,
    () => {
      client.send('multiRead', repeated(50, { type: OpCode.getData, record: { path: '/closed', watch: false } }));
      return settle();
    },
  );
  expect(checks).toBe(1);
});

test("no set is keyed by an ACL's permissions, which a client could make collide", async () => {
  const { client, settle } = await start();
  const acl = [0x7001, 0x7002].map((perms) => ({ perms, id: { scheme: 'auth', id: '' } }));
  const keys = await measure(
    Set.prototype,
    'add',
    (_, key: unknown) => Number(key === 0x7001),
    () => {
      client.send('auth', { type: 0, scheme: 'digest', auth: Buffer.from('user:secret') });
      client.send('create', createRequest('/a', { acl }));
      return settle();
    },
  );
  expect(keys).toBe(0);
});

test("the default admin server's guard keeps no long ACL ID in a plain set", async () => {
  const { zoo, client, settle } = await start();
  const acl = [{ perms: 31, id: { scheme: 'digest', id: `${'u'.repeat(17_000)}:x` } }];
  client.send('setACL', { path: '/', acl, version: -1 });
  await settle();
  const { run } = restrictAccess({ names: ['snapshot'], method: 'GET', requiresAuth: true, run: () => ({}) }, []);
  const request = { host: '127.0.0.1', identities: acl.map(({ id }) => id) } as unknown as AdminRequest;
  const longKeys = await measure(
    Set.prototype,
    'add',
    (_, key: unknown) => Number(typeof key === 'string' && key.length > 16_383),
    async () => expect(await run(zoo.server as ZooKeeperServer, request)).toEqual({}),
  );
  expect(longKeys).toBe(0);
});

test.each([
  [Set.prototype, 'add'],
  [Map.prototype, 'set'],
])('no collection gets a key that V8 hashes by its length alone (%#)', async (prototype, name) => {
  const { zoo, client, settle } = await start();
  const long = `/${'n'.repeat(17_000)}`;
  const acl = [...(createRequest('/').acl ?? []), { perms: 1, id: { scheme: 'digest', id: `${long}:x` } }];
  const longKeys = await measure(
    prototype,
    name,
    // One ACL has few such keys, so it may have maps of its own.
    (_, key: unknown) => (typeof key === 'string' && key.length > 16_383 && !key.endsWith(':x') ? 1 : 0),
    async () => {
      client.send('create', createRequest(long, { flags: CreateMode.ephemeral, acl }));
      client.send('createContainer', createRequest(`${long}-container`, { flags: CreateMode.container }));
      client.send('multi', [`/zookeeper/quota${long}`, `/zookeeper/quota${long}/zookeeper_limits`].map(create));
      client.send('getData', { path: long, watch: true });
      client.send('addWatch', { path: long, mode: 0 });
      await settle();
      expect([...formatWatchesByPath(zoo.server as ZooKeeperServer)].join('')).toContain(long);
      client.send('closeSession', null);
      await settle();
      await zoo.settle(zoo.restart());
    },
  );
  expect(longKeys).toBe(0);
});
