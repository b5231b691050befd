/** Tests of `TreeCache` under concurrent writes, connection losses and server failures. */
import { afterEach, describe, expect, test } from 'vitest';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CacheChange, CachedNode } from '#13-curator/cache/cache-changes.js';
import { type CacheOptions, openCache, type TreeCache } from '#13-curator/tree-cache.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

/** A subscriber that rebuilds the cache from its changes and asserts that each is consistent with the earlier ones. */
class Subscriber {
  readonly nodes = new Map<string, CachedNode>();
  readonly received: string[] = [];
  end = 'none';
  /** Each node added so far, identified by its path and czxid. */
  private readonly added = new Set<string>();

  constructor(cache: TreeCache, pause: () => Promise<void> = async () => {}) {
    const listen = async (): Promise<void> => {
      for await (const change of cache.changes()) {
        this.apply(change);
        await pause();
      }
    };
    listen().then(
      () => {
        this.end = 'closed';
      },
      (error: Error) => {
        this.end = error.message;
      },
    );
  }

  private apply(change: CacheChange): void {
    const { nodes } = this;
    if (change.type === 'initialized') {
      this.received.push(change.type);
      return;
    }
    const { type, path } = change;
    this.received.push(`${type} ${path}`);
    const parent = path.slice(0, path.lastIndexOf('/'));
    expect(nodes.get(path)).toBe(type === 'added' ? undefined : change.before);
    if (type === 'removed') {
      expect([...nodes.keys()].filter((other) => other.startsWith(`${path}/`))).toEqual([]);
      nodes.delete(path);
    } else {
      expect(path === '/app' || nodes.has(parent)).toBe(true);
      const { stat } = change.node;
      const name = `${path} ${stat.czxid}`;
      if (type === 'changed') expect(stat.mzxid).toBeGreaterThan(change.before.stat.mzxid);
      else expect(this.added, 'the nodes added earlier').not.toContain(name);
      this.added.add(name);
      nodes.set(path, change.node);
    }
  }
}

const summarize = (nodes: Iterable<[string, CachedNode]>): string[] =>
  [...nodes]
    .map(([path, { data, stat }]) => `${path}=${data?.toString()} ${stat.czxid} ${stat.mzxid} ${stat.version}`)
    .sort();

/** Reads the whole subtree directly from the server. */
async function readTree(client: ZooKeeper, path = '/app'): Promise<[string, CachedNode][]> {
  const node = await client.getData(path).catch(() => null);
  if (!node) return [];
  const { children } = await client.getChildren(path);
  return [[path, node], ...(await Promise.all(children.map((name) => readTree(client, `${path}/${name}`)))).flat()];
}

const ignoreKeeperException = (error: unknown): void => {
  if (!(error instanceof KeeperException)) throw error;
};

/** Makes random writes. There are few names, so that nodes are often deleted and recreated. */
async function write(zoo: SimulatedEnsemble, client: ZooKeeper, isFinished: () => boolean): Promise<void> {
  const random = zoo.simulation.random.fork('writer');
  const name = (): string => `/${'abc'[random.integer(3)]}`;
  while (!isFinished()) {
    // Rarely pick the root, because recreating it makes the cache reread everything anyway.
    const depth = random.integer(50) === 0 ? 0 : 1 + random.integer(3);
    const path = `/app${Array.from({ length: depth }, name).join('')}`;
    const change = [
      () => client.ensurePath(path),
      () => client.ensurePath(path),
      () => client.setData(path, String(random.integer(1000))),
      () => client.delete(path),
      () => client.deleteRecursive(path),
      () =>
        client.multi([
          { op: 'delete', path },
          { op: 'create', path, data: 'at once' },
        ]),
    ][random.integer(6)] as () => Promise<unknown>;
    const done = change().catch(ignoreKeeperException);
    if (random.integer(3) > 0) continue;
    await done;
    await new Promise<void>((resolve) => zoo.simulation.schedule(random.integer(200), resolve));
  }
}

/** Makes each server unavailable to the reader once, by a partition or a crash. */
function scheduleFaults(zoo: SimulatedEnsemble): void {
  const { simulation } = zoo;
  const random = simulation.random.fork('faults');
  zoo.members.forEach((member, index) => {
    simulation.schedule(1000 + index * 4000 + random.integer(1000), () => {
      if (random.integer(2) === 0) partitionReader(zoo, [member]);
      else member.crash();
      simulation.schedule(random.integer(3000), () => {
        simulation.network.heal();
        if (member.peer === null) member.start().catch(() => {});
      });
    });
  });
}

/** Resets the reader's connections to these members, and then partitions it from them. */
function partitionReader({ simulation }: SimulatedEnsemble, members: SimulatedEnsemble['members']): void {
  for (const { machine } of members) simulation.network.breakConnections('reader', machine.name);
  simulation.schedule(RESET_DELIVERY_MS, () => {
    for (const { machine } of members) simulation.network.partition('reader', machine.name);
  });
}

/** Time for the reset to reach the reader. Shorter than its reconnect backoff. */
const RESET_DELIVERY_MS = 5;

const { addWatch } = OpCode;
afterEach(() => {
  Object.assign(OpCode, { addWatch });
});

/** Emulates servers before 3.6 by making the client send addWatch with an opcode that no server implements. */
const withOldServers = (): void => void Object.assign(OpCode, { addWatch: 1106 });

describe('a cache', () => {
  test.each([
    ['current servers', () => {}],
    ['servers before 3.6', withOldServers],
  ])('on %s converges with the tree, and so do subscribers that apply its changes', async (_, prepare) => {
    prepare();
    for (let seed = 1; seed <= 4; seed++) {
      const zoo = new SimulatedEnsemble({ seed, server: { tickTimeMs: 1000 } });
      await zoo.settle(zoo.startAll());
      const writer = await zoo.settle(zoo.connect('writer', { sessionTimeoutMs: 20_000 }));
      await zoo.settle(writer.create('/app'));
      const reader = await zoo.settle(zoo.connect('reader', { sessionTimeoutMs: 20_000 }));
      let isFinished = false;
      const writing = write(zoo, writer, () => isFinished);
      const cache = await zoo.settle(openCache(reader, '/app'));
      const copy = new Subscriber(cache);
      const random = zoo.simulation.random.fork('slow');
      const slow = new Subscriber(
        cache,
        () => new Promise((resolve) => zoo.simulation.schedule(random.integer(20), resolve)),
      );
      scheduleFaults(zoo);
      await zoo.simulation.runFor(14_000);
      // These final writes produce no events, and no later write would reveal them.
      partitionReader(zoo, zoo.members);
      await zoo.simulation.runFor(2000);
      expect(reader.status).toBe('suspended');
      isFinished = true;
      await zoo.settle(writing);
      zoo.simulation.network.heal();
      await zoo.untilAgreed();
      await zoo.settle(Promise.all([reader, writer].map((client) => client.until('connected'))));
      await zoo.simulation.runFor(10_000);
      const expected = summarize(await zoo.settle(readTree(writer)));
      expect(summarize(cache), `seed ${seed}`).toEqual(expected);
      expect(summarize(copy.nodes)).toEqual(expected);
      expect(summarize(slow.nodes)).toEqual(expected);
      expect(copy.received.filter((text) => text === 'initialized')).toHaveLength(1);
      expect([copy.end, slow.end]).toEqual(['none', 'none']);
    }
  });
});

/** Starts one server, a writer, and a reader with a cache. */
async function setUp(options?: CacheOptions, before: (writer: ZooKeeper) => Promise<unknown> = async () => {}) {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const writer = await zoo.settle(zoo.connect('writer'));
  await zoo.settle(before(writer));
  const reader = await zoo.settle(zoo.connect('reader'));
  const cache = await zoo.settle(openCache(reader, '/app', options));
  const copy = new Subscriber(cache);
  const run = async (action: () => Promise<unknown>): Promise<string[]> => {
    await zoo.simulation.runFor(100);
    copy.received.length = 0;
    await zoo.settle(action());
    await zoo.simulation.runFor(100);
    return [...copy.received];
  };
  return { zoo, writer, reader, cache, copy, run };
}

describe.each([
  ['', () => {}],
  [' from a server before 3.6', withOldServers],
])('changes%s', (_, prepare) => {
  test('are reported one by one, even if the root does not exist at first', async () => {
    prepare();
    const { writer, cache, run } = await setUp();
    expect(cache.size).toBe(0);
    expect(await run(() => writer.ensurePath('/app/a/b'))).toEqual(['added /app', 'added /app/a', 'added /app/a/b']);
    expect(await run(() => writer.setData('/app/a', 'x'))).toEqual(['changed /app/a']);
    expect(cache.get('/app/a')?.data?.toString()).toBe('x');
    expect(cache.children('/app')).toEqual(['a']);
    const recreate = [{ op: 'delete', path: '/app/a/b' } as const, { op: 'create', path: '/app/a/b' } as const];
    expect(await run(() => writer.multi(recreate))).toEqual(['removed /app/a/b', 'added /app/a/b']);
    expect(await run(() => writer.deleteRecursive('/app'))).toEqual([
      'removed /app/a/b',
      'removed /app/a',
      'removed /app',
    ]);
    expect(await run(() => writer.create('/app'))).toEqual(['added /app']);
  });

  test('cover only the root if recursive is false', async () => {
    prepare();
    const { writer, run } = await setUp({ recursive: false }, (client) => client.ensurePath('/app/a'));
    expect(await run(() => writer.create('/app/b'))).toEqual([]);
    expect(await run(() => writer.setData('/app', 'x'))).toEqual(['changed /app']);
  });

  test('continue after the application removes all watches on the root', async () => {
    prepare();
    const { writer, reader, run } = await setUp({}, (client) => client.create('/app'));
    expect(await run(() => reader.removeWatches('/app'))).toEqual([]);
    expect(await run(() => writer.create('/app/a'))).toEqual(['added /app/a']);
  });

  test('end when the cache is closed, the client is closed, or the session expires', async () => {
    prepare();
    const closed = await setUp();
    await closed.run(async () => closed.cache.close());
    expect(closed.copy.end).toBe('closed');
    expect(closed.reader.status).toBe('connected');
    const clientClosed = await setUp();
    await clientClosed.run(() => clientClosed.reader.close());
    expect(clientClosed.copy.end).toBe('closed');
    const expired = await setUp();
    await expired.run(async () => expired.zoo.kill());
    await expired.zoo.simulation.runUntil(() => expired.reader.status === 'lost');
    await expired.zoo.simulation.runFor(100);
    expect(expired.copy.end).toMatch(/SessionExpired/);
  });
});

test('unreadable nodes and their descendants are omitted', async () => {
  const { writer, cache, run } = await setUp({}, async (client) => {
    client.addAuthInfo('digest', 'owner:secret');
    await client.ensurePath('/app/open');
    await client.create('/app/mine', '', { acl: CREATOR_ALL_ACL });
    await client.create('/app/mine/a');
  });
  expect(await run(() => writer.create('/app/mine/b'))).toEqual([]);
  expect([...cache.keys()]).toEqual(['/app', '/app/open']);
});

test('an unreadable root is an error, not an empty cache', async () => {
  const opening = setUp({}, async (client) => {
    client.addAuthInfo('digest', 'owner:secret');
    await client.create('/app', '', { acl: CREATOR_ALL_ACL });
  });
  await expect(opening).rejects.toMatchObject({ code: ErrorCode.NoAuth, path: '/app' });
});

test('a first child created during a disconnect is found after the reconnect', async () => {
  const { zoo, writer, reader, cache } = await setUp({}, (client) => client.ensurePath('/app/a'));
  zoo.simulation.network.breakConnections('reader', 'server');
  zoo.simulation.network.partition('reader', 'server');
  await zoo.settle(reader.until('suspended'));
  await zoo.settle(writer.create('/app/a/b'));
  zoo.simulation.network.heal();
  await zoo.settle(reader.until('connected'));
  await zoo.simulation.runFor(100);
  expect([...cache.keys()]).toEqual(['/app', '/app/a', '/app/a/b']);
});

test('an oversized reply stops the cache and fails its changes loops', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const writer = await zoo.settle(zoo.connect('writer'));
  await zoo.settle(writer.ensurePath('/app/a'));
  const warnings: string[] = [];
  const log = { info: () => {}, warn: (text: string) => warnings.push(text), error: () => {} };
  const reader = await zoo.settle(zoo.connect('reader', { maxFrameBytes: 10_000, log }));
  const cache = await zoo.settle(openCache(reader, '/app'));
  const copy = new Subscriber(cache);
  await zoo.settle(writer.setData('/app/a', 'x'.repeat(10_000)));
  await zoo.simulation.runFor(60_000);
  const tooLong = /^ConnectionLoss for \/app\/a: the reply is 100\d\d bytes, but the client accepts at most 10000/;
  expect(copy.end).toMatch(tooLong);
  expect(() => cache.get('/app/a')).toThrow(tooLong);
  // Only one connection was lost, so the cache did not retry.
  expect(warnings).toEqual([expect.stringContaining('10088 bytes'), 'a cache stopped updating after an error']);
  await expect(zoo.settle(openCache(reader, '/app'))).rejects.toThrow(tooLong);
});

test('openCache rejects on a closed client', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('client'));
  await zoo.settle(client.close());
  await expect(zoo.settle(openCache(client, '/app'))).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
});

test('a slow subscriber receives coalesced changes', async () => {
  const { zoo, writer, cache } = await setUp({}, (client) => client.ensurePath('/app/a/b'));
  let resume = (): void => {};
  const pause = (): Promise<void> =>
    new Promise((resolve) => {
      resume = resolve;
    });
  const copy = new Subscriber(cache, pause);
  await zoo.simulation.runFor(100);
  await zoo.settle(writer.deleteRecursive('/app/a'));
  await zoo.settle(writer.ensurePath('/app/a/c'));
  await zoo.settle(writer.setData('/app', 'x'));
  // The last deletion takes the backlog past the threshold for compaction, however the changes are batched.
  const many = Array.from({ length: 502 }, (_, i) => `/app/a/${i}`);
  for (const operation of ['create', 'delete'] as const) {
    await zoo.settle(Promise.all(many.map((path) => writer[operation](path))));
    await zoo.simulation.runFor(100);
  }
  while (summarize(copy.nodes).join() !== summarize(cache).join()) {
    resume();
    await zoo.simulation.runFor(1);
  }
  expect(copy.received).toEqual([
    ...['added /app', 'added /app/a', 'added /app/a/b', 'initialized'],
    ...['removed /app/a/b', 'removed /app/a', 'changed /app', 'added /app/a', 'added /app/a/c'],
  ]);
});
