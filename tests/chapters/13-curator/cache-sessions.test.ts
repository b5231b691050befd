/** Tests of a cache's depth, events and limits, and of how it continues in a new session. */
import { afterEach, describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { WatchOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CacheChange } from '#13-curator/cache/cache-changes.js';
import { type CacheOptions, openCache } from '#13-curator/tree-cache.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const SESSION_TIMEOUT_MS = 4000;

const { addWatch } = OpCode;
afterEach(() => {
  Object.assign(OpCode, { addWatch });
});

async function setUp(cacheOptions: CacheOptions = {}, options: ConnectOptions = {}) {
  const zoo = new SimulatedServer({ seed: 1, config: { tickTimeMs: 1000 } });
  await zoo.settle(zoo.start());
  const writer = await zoo.settle(zoo.connect('writer', { renewSession: true }));
  for (const path of ['/app/same/deep', '/app/changed', '/app/removed', '/app/recreated']) {
    await zoo.settle(writer.ensurePath(path));
  }
  const reader = await zoo.settle(
    zoo.connect('reader', { sessionTimeoutMs: SESSION_TIMEOUT_MS, renewSession: true, ...options }),
  );
  const cache = await zoo.settle(openCache(reader, '/app', cacheOptions));
  const events: string[] = [];
  cache.on('change', ({ type, path }) => events.push(`${type} ${path}`));
  cache.on('error', ({ message }) => events.push(message)).on('close', () => events.push('close'));
  const run = async (action: () => Promise<unknown>): Promise<string[]> => {
    await zoo.settle(action());
    await zoo.simulation.runFor(3000);
    return events.splice(0);
  };
  const loseSession = async (): Promise<void> => {
    zoo.simulation.network.partition('reader', 'server');
    await zoo.settle(reader.until('lost'));
  };
  const heal = (): Promise<void> => {
    zoo.simulation.network.heal();
    return reader.until('connected');
  };
  const watchCount = (): number => {
    const { data, children } = (zoo.server as NonNullable<typeof zoo.server>).watches;
    return data.watchCount + children.watchCount;
  };
  return { zoo, writer, reader, cache, run, loseSession, heal, watchCount };
}

describe.each([
  ['a cache', addWatch],
  ['a cache on a server before 3.6', 1106],
])('%s', (_, opCode) => {
  const setUpFor: typeof setUp = (...args) => {
    Object.assign(OpCode, { addWatch: opCode });
    return setUp(...args);
  };

  test('reports exactly the differences in each new session', async () => {
    const { zoo, writer, run, loseSession, heal } = await setUpFor();
    await loseSession();
    await zoo.settle(writer.setData('/app/changed', 'x'));
    await zoo.settle(Promise.all([writer.delete('/app/removed'), writer.delete('/app/recreated')]));
    await zoo.settle(Promise.all([writer.create('/app/recreated'), writer.create('/app/same/deep/added')]));
    expect((await run(heal)).sort()).toEqual([
      ...['added /app/recreated', 'added /app/same/deep/added', 'changed /app/changed'],
      ...['removed /app/recreated', 'removed /app/removed'],
    ]);
    await loseSession();
    expect(await run(heal)).toEqual([]);
    expect(await run(() => writer.setData('/app/same/deep', 'x'))).toEqual(['changed /app/same/deep']);
  });

  test('holds only the nodes up to maxDepth', async () => {
    const { writer, cache, run } = await setUpFor({ maxDepth: 1 });
    expect(cache.children('/app')).toHaveLength(4);
    expect(cache.size).toBe(5);
    expect(await run(() => writer.setData('/app/same/deep', 'x'))).toEqual([]);
    expect(await run(() => writer.ensurePath('/app/new/deep'))).toEqual(['added /app/new']);
  });

  test.each(['connection', 'session'])(
    'catches up to maxDepth after a lost %s, and then emits refreshed',
    async (lost) => {
      const { zoo, writer, cache, run, loseSession, heal } = await setUpFor({ maxDepth: 1 });
      const events: string[] = [];
      for (const name of ['change', 'refreshed'] as const) cache.on(name, () => events.push(name));
      zoo.simulation.network.partition('reader', 'server');
      zoo.simulation.network.breakConnections('reader', 'server');
      if (lost === 'session') await loseSession();
      await zoo.settle(Promise.all([writer.ensurePath('/app/new/deep'), writer.setData('/app/same/deep', 'x')]));
      expect(await run(heal)).toEqual(['added /app/new']);
      expect(events.join(' ')).toContain('change refreshed');
      expect(await run(() => writer.ensurePath('/app/later/deep'))).toEqual(['added /app/later']);
    },
  );

  test('leaves no watch on the server when it is closed', async () => {
    const { cache, run, watchCount } = await setUpFor();
    expect(watchCount()).toBeGreaterThan(0);
    expect(await run(async () => cache.close())).toEqual(['close']);
    expect(watchCount()).toBe(0);
  });

  /** Runs `write` once, just before the cache's first `exists` or `getData` of `path`. */
  function interleave({ currentSession: session }: ZooKeeper, path: string, write: () => Promise<unknown>): void {
    let written: Promise<unknown> | null = null;
    for (const method of ['exists', 'getData'] as const) {
      const read = session[method].bind(session);
      const delayedRead = async (readPath: string, options?: WatchOptions): Promise<unknown> => {
        if (readPath === path) written ??= write();
        await written;
        return read(readPath, options);
      };
      Object.assign(session, { [method]: delayedRead });
    }
  }

  test('watches the children of a node that is created while it is being read', async () => {
    const { writer, reader, cache, run } = await setUpFor();
    await run(() => Promise.all(cache.children('/app').map((name) => writer.deleteRecursive(`/app/${name}`))));
    interleave(reader, '/app', () => writer.ensurePath('/app'));
    await run(() => writer.delete('/app'));
    await run(() => writer.ensurePath('/app'));
    expect(await run(() => writer.create('/app/child'))).toEqual(['added /app/child']);
  });

  test('never attaches a node to the predecessor of its re-created parent', async () => {
    const { writer, reader, run } = await setUpFor();
    interleave(reader, '/app/same/deep', async () => {
      // The first two writes use up the parent's one-shot watches.
      await writer.setData('/app/same', 'x');
      await writer.deleteRecursive('/app/same');
      await writer.ensurePath('/app/same/deep');
    });
    expect(await run(() => writer.setData('/app/same/deep', 'x'))).toEqual([
      ...['removed /app/same/deep', 'removed /app/same'],
      ...['added /app/same', 'added /app/same/deep'],
    ]);
  });
});

test('a node of another ensemble is a different node, even if it has the same zxids', async () => {
  const { zoo, reader, run } = await setUp();
  const { getData } = reader.currentSession;
  reader.currentSession.getData = async function (this: typeof reader, path, options) {
    const { data, stat } = await getData.call(this, path, options);
    return { data, stat: path === '/app/changed' ? { ...stat, ctime: stat.ctime + 1 } : stat };
  };
  const reconnect = async (): Promise<void> => zoo.simulation.network.breakConnections('reader', 'server');
  expect(await run(reconnect)).toEqual(['removed /app/changed', 'added /app/changed']);
});

test('each change is also emitted under its type, and each batch ends with refreshed', async () => {
  const { writer, cache, run } = await setUp();
  const events: string[] = [];
  for (const name of ['added', 'changed', 'removed'] as const) cache.on(name, ({ type }) => events.push(type));
  cache.on('refreshed', () => events.push('refreshed'));
  await run(() => writer.create('/app/a'));
  await run(() => writer.setData('/app/a', 'x'));
  await run(() => writer.delete('/app/a'));
  expect(events).toEqual(['added', 'refreshed', 'changed', 'refreshed', 'removed', 'refreshed']);
});

test('the end of the last session is an error, but closing the client is not', async () => {
  const expired = await setUp({}, { renewSession: false });
  await expired.loseSession();
  expect(await expired.run(async () => {})).toEqual([expect.stringContaining('SessionExpired'), 'close']);
  const closed = await setUp();
  await closed.loseSession();
  expect(await closed.run(() => closed.reader.close())).toEqual(['close']);
});

test('an openCache that times out or is aborted leaves no watch behind', async () => {
  const { zoo, reader, cache, run, loseSession, heal, watchCount } = await setUp();
  await run(async () => cache.close());
  const controller = new AbortController();
  const aborted = openCache(reader, '/app', { signal: controller.signal });
  controller.abort();
  await expect(zoo.settle(aborted)).rejects.toMatchObject({ name: 'AbortError' });
  await zoo.simulation.runFor(100);
  expect(watchCount()).toBe(0);
  await loseSession();
  const timedOut = zoo.settle(openCache(reader, '/app', { timeoutMs: 100 }));
  await expect(timedOut).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
  await run(heal);
  expect(watchCount()).toBe(0);
});

test('a signal or a timeout ends a changes loop', async () => {
  const { zoo, cache } = await setUp();
  const controller = new AbortController();
  const consume = async (changes: AsyncIterable<CacheChange>): Promise<void> => {
    for await (const _ of changes);
  };
  zoo.simulation.schedule(100, () => controller.abort());
  await expect(zoo.settle(consume(cache.changes({ signal: controller.signal })))).rejects.toMatchObject({
    name: 'AbortError',
  });
  await expect(zoo.settle(consume(cache.changes({ timeoutMs: 100 })))).rejects.toMatchObject({
    code: ErrorCode.RequestTimeout,
  });
});

test('the backlog of a subscriber that stops reading is bounded', async () => {
  const { zoo, writer, cache } = await setUp({ maxDepth: 1 });
  const changes = cache.changes();
  for (let i = 0; i <= cache.size; i++) await changes.next();
  for (let round = 0; round < 20; round++) {
    const paths = Array.from({ length: 100 }, (_, i) => `/app/${round}-${i}`);
    for (const operation of ['create', 'delete'] as const) {
      await zoo.settle(Promise.all(paths.map((path) => writer[operation](path))));
      await zoo.simulation.runFor(100);
    }
  }
  cache.close();
  let backlog = 0;
  for await (const _ of changes) backlog++;
  expect(backlog).toBeLessThan(1500);
});

test('an invalid depth is rejected', async () => {
  const { reader } = await setUp();
  for (const options of [{ maxDepth: -1 }, { maxDepth: 1.5 }, { maxDepth: 1, recursive: false }]) {
    await expect(openCache(reader, '/app', options)).rejects.toThrow(InvalidArgumentError);
  }
});
