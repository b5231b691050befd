/** What all waiting recipes have in common, on Apache's server and on ours: requeueing, limits, watches and ACLs. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import { connect, type NodeConnectOptions } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { readMetric } from '#tests/clients/four-letter-word.node.js';
import { LOCKS, WAITERS } from '#tests/fixtures/waiting-recipes.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

const POLL = { interval: 5, timeout: HANG_TIMEOUT_MS };
const AUTH = { auth: [{ scheme: 'digest', auth: 'app:secret' }] };

/** The node and all of its descendants, parents first. */
async function subtree(client: ZooKeeper, path: string): Promise<string[]> {
  const { children } = await client.getChildren(path);
  return [path, ...(await Promise.all(children.map((name) => subtree(client, `${path}/${name}`)))).flat()];
}

describeServers('the recipes', (server) => {
  const running = useSharedServer(server);
  const open = (options: NodeConnectOptions = {}, chroot = '') =>
    connect(`127.0.0.1:${running.port}${chroot}`, options);
  const watchCount = () => readMetric(running.port, 'zk_watch_count');
  let rootCount = 0;
  const newRoot = (): string => `/test-${rootCount++}`;

  test.each(['take', 'tryTake'] as const)('concurrent calls to %s on one Queue each get an item', async (method) => {
    await using client = await open();
    const queue = new Queue(client, newRoot());
    const jobs = [...'0123456789'];
    await Promise.all(jobs.map((job) => queue.put(job)));
    const items = await Promise.all(jobs.map(() => queue[method]()));
    expect(items.map((item) => String(item?.data)).sort()).toEqual(jobs);
  });

  test.each(['SIGTERM', null, { code: 1 }])('cleanup methods that are used as callbacks ignore %o', async (value) => {
    await using client = await open();
    const [root, argument] = [newRoot(), value as never];
    const [barrier, queue] = [new Barrier(client, `${root}/barrier`), new Queue(client, `${root}/queue`)];
    const ids = new SnowflakeIds(client, `${root}/ids`);
    await Promise.all([barrier.set(argument), queue.put('x'), ids.next()]);
    const [lock, item] = await Promise.all([new Mutex(client, `${root}/mutex`).acquire(), queue.take()]);
    await Promise.all([lock.release(argument), item.done(argument), ids.release(argument), barrier.remove(argument)]);
    expect([await client.getEphemerals(), await client.exists(`${root}/barrier`)]).toEqual([[], null]);
  });

  describe.each(WAITERS)('$name', ({ block, wait }) => {
    test('leaves no watch and no node after a timeout, an abort or success', async () => {
      await using blocker = await open();
      await using client = await open();
      const path = `${newRoot()}/recipe`;
      const unblock = await block(blocker, path);
      // Let the blocker's background requests finish.
      await blocker.sync();
      const before = await watchCount();
      await expect(wait(client, path, { timeoutMs: 30 })).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
      const controller = new AbortController();
      const aborted = Promise.allSettled([1, 2, 3].map(() => wait(client, path, { signal: controller.signal })));
      await expect.poll(watchCount, POLL).toBeGreaterThan(before);
      controller.abort();
      expect(await aborted).toMatchObject(Array(3).fill({ reason: { name: 'AbortError' } }));
      await expect.poll(watchCount, POLL).toBe(before);
      await expect.poll(() => client.getEphemerals(), POLL).toEqual([]);
      const waiting = wait(client, path, {});
      await expect.poll(watchCount, POLL).toBeGreaterThan(before);
      await Promise.all([unblock(), waiting.then((finish) => finish())]);
      await blocker.close();
      await expect.poll(watchCount, POLL).toBe(0);
    });

    test.each([
      ['its directory', '/a/recipe'],
      ['an ancestor', ''],
    ])('carries on when %s is deleted', async (_, deleted) => {
      await using blocker = await open();
      await using client = await open();
      const root = newRoot();
      const path = `${root}/a/recipe`;
      const unblock = await block(blocker, path);
      // Let the blocker's background requests finish.
      await blocker.sync();
      const before = await watchCount();
      const waiting = wait(client, path, {});
      await expect.poll(watchCount, POLL).toBeGreaterThan(before);
      // In one transaction, so that the waiter cannot get its turn in between.
      const deleteAll = async () => {
        const paths = await subtree(blocker, root + deleted);
        return blocker.multi(paths.reverse().map((node) => ({ op: 'delete', path: node })));
      };
      await expect.poll(deleteAll, POLL).toBeDefined();
      await Promise.all([unblock(), waiting.then((finish) => finish())]);
      await blocker.close();
      await expect.poll(watchCount, POLL).toBe(0);
    });
  });

  describe.each(LOCKS)('$name', ({ hold, acquire, tryAcquire }) => {
    test('can be acquired without waiting', async () => {
      await using alice = await open();
      await using bob = await open();
      const path = `${newRoot()}/lock`;
      const held = await hold(alice, path);
      expect(await tryAcquire(bob, path, {})).toBeNull();
      expect(await bob.getEphemerals()).toEqual([]);
      expect(await tryAcquire(bob, path, { timeoutMs: 20 })).toBeNull();
      await expect(acquire(bob, path, { timeoutMs: 0 })).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
      await held.release();
      const lock = await tryAcquire(bob, path, {});
      expect([lock?.signal.aborted, (lock?.token ?? 0n) > held.token]).toEqual([false, true]);
      // Only the holder's own node is watched.
      await expect.poll(watchCount, POLL).toBe(1);
    });

    test('has increasing tokens when its directory is created again', async () => {
      await using client = await open();
      const root = newRoot();
      const first = await hold(client, `${root}/lock`);
      await client.deleteRecursive(root);
      const second = await acquire(client, `${root}/lock`, {});
      expect([first.signal.aborted, second.token > first.token]).toEqual([true, true]);
      await first.release();
      expect(await client.exists(second.path)).not.toBeNull();
      await expect.poll(watchCount, POLL).toBe(1);
    });

    test('creates a missing chroot', async () => {
      await using client = await open({}, `${newRoot()}/chroot`);
      expect((await acquire(client, '/lock', {})).signal.aborted).toBe(false);
    });
  });

  test('concurrent attempts that do not wait take exactly the free leases', async () => {
    await using client = await open();
    for (const format of ['curator', 'kazoo'] as const) {
      const semaphore = new Semaphore(client, newRoot(), 3, { format, holder: 'alice' });
      const leases = await Promise.all(Array.from({ length: 8 }, () => semaphore.tryAcquire()));
      expect(leases.filter(Boolean)).toHaveLength(3);
      expect(await semaphore.holders()).toEqual(['alice', 'alice', 'alice']);
    }
  });

  test.each(['option', 'default'])('every node that they create has the ACL (%s)', async (source) => {
    const acl = CREATOR_ALL_ACL;
    await using client = await open(source === 'default' ? { ...AUTH, defaultAcl: acl } : AUTH);
    await using anonymous = await open();
    const root = newRoot();
    const options = source === 'default' ? {} : { acl };
    const kazoo = { ...options, format: 'kazoo' } as const;
    const lock = await new Mutex(client, `${root}/a/mutex`, options).acquire();
    await new Mutex(client, `${root}/b/mutex`, kazoo).acquire();
    const readWrite = new ReadWriteLock(client, `${root}/c/lock`, options);
    await readWrite.read({ within: await readWrite.write() });
    await new Semaphore(client, `${root}/d/semaphore`, 2, options).acquire();
    await new Semaphore(client, `${root}/e/semaphore`, 2, kazoo).acquire();
    await new LeaderElection(client, `${root}/f/election`, options).lead();
    await new Barrier(client, `${root}/g/barrier`, options).set();
    await new DoubleBarrier(client, `${root}/h/barrier`, 1, options).enter();
    await new Counter(client, `${root}/i/counter`, options).add(1);
    const queue = new Queue(client, `${root}/j/queue`, { ...options, maxItems: 2 });
    await queue.put('x');
    await queue.take();
    await new Sequence(client, `${root}/k/sequence`, options).next();
    await new SnowflakeIds(client, `${root}/l/ids`, options).next();
    const paths = await subtree(client, root);
    expect(paths.length).toBeGreaterThan(40);
    for (const path of paths) {
      const schemes = (await client.getACL(path)).acl.map(({ id }) => id.scheme);
      expect([path, schemes]).toEqual([path, ['digest']]);
    }
    await expect(anonymous.delete(lock.path)).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    await expect(anonymous.setData(`${root}/k/sequence`, '')).rejects.toMatchObject({ code: ErrorCode.NoAuth });
  });

  test('within accepts only a handle of the same lock and client', async () => {
    await using client = await open();
    const root = newRoot();
    await client.ensurePath(`${root}/chroot`);
    await using other = await open();
    await using chrooted = await open({}, `${root}/chroot`);
    const path = `${root}/lock`;
    const released = await new Mutex(client, `${root}/elsewhere`).acquire();
    await released.release();
    const queue = new Queue(client, path);
    await queue.put('x');
    const handles = [
      () => new Mutex(client, `${path}/nested`).acquire(),
      () => new ReadWriteLock(client, `${path}/nested-rw`).write(),
      () => new Mutex(other, path).acquire(),
      () => new ReadWriteLock(other, path).write(),
      () => new Mutex(chrooted, path).acquire(),
      () => new ReadWriteLock(chrooted, path).write(),
      () => new Semaphore(client, path, 1).acquire(),
      () => new LeaderElection(client, path).lead(),
      () => queue.take(),
      async () => released,
    ];
    const [mutex, readWrite] = [new Mutex(client, path), new ReadWriteLock(client, path)];
    const invalid = { name: 'InvalidArgumentError' };
    for (const acquire of handles) {
      await using within = await acquire();
      await expect(mutex.acquire({ within })).rejects.toMatchObject(invalid);
      await expect(mutex.tryAcquire({ within })).rejects.toMatchObject(invalid);
      await expect(readWrite.read({ within })).rejects.toMatchObject(invalid);
      await expect(readWrite.write({ within })).rejects.toMatchObject(invalid);
    }
    const [exclusive, writing] = [await mutex.acquire(), await readWrite.write()];
    await expect(mutex.acquire({ within: writing })).rejects.toMatchObject(invalid);
    await expect(readWrite.read({ within: exclusive })).rejects.toMatchObject(invalid);
    expect((await new Mutex(client, path).tryAcquire({ within: exclusive }))?.path).toBe(exclusive.path);
    expect((await readWrite.tryRead({ within: writing }))?.token).toBe(writing.token);
    await expect(mutex.acquire({ within: exclusive, signal: AbortSignal.abort() })).rejects.toThrow('was aborted');
    await client.deleteRecursive(path);
    await expect(mutex.acquire({ within: exclusive })).rejects.toBe(exclusive.signal.reason);
    await expect(readWrite.read({ within: writing })).rejects.toBe(writing.signal.reason);
    await expect(readWrite.write({ within: writing })).rejects.toBe(writing.signal.reason);
  });

  test.each([1, 20])('a queue never exceeds maxItems with 100 concurrent puts from %i clients', async (count) => {
    await using consumer = await open();
    const clients = await Promise.all(Array.from({ length: count }, () => open()));
    try {
      const path = newRoot();
      await consumer.ensurePath(`${path}/entries`);
      let [size, maxSize] = [0, 0];
      const watch = ({ type }: { type: string }): void => {
        size += Number(type === 'NodeCreated') - Number(type === 'NodeDeleted');
        maxSize = Math.max(maxSize, size);
      };
      await consumer.addWatch(`${path}/entries`, { recursive: true, watch });
      const queues = clients.map((client) => new Queue(client, path, { maxItems: 10 }));
      const items = Array.from({ length: 100 }, (_, index) => index);
      const puts = Promise.all(items.map((item) => queues[item % count]?.put(String(item))));
      await expect.poll(() => maxSize, POLL).toBeGreaterThanOrEqual(10);
      const queue = new Queue(consumer, path);
      const taken: number[] = [];
      for (const _ of items) {
        const item = await queue.take();
        taken.push(Number(item.data));
        await item.done();
      }
      await puts;
      expect(maxSize).toBe(10);
      // Each producer's items keep their order.
      const byProducer = (a: number, b: number): number => (a % count) - (b % count);
      expect(taken.toSorted(byProducer)).toEqual(items.toSorted(byProducer));
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  });

  test('the next take returns an item of higher priority that was added or returned since the last one', async () => {
    await using alice = await open();
    await using bob = await open();
    const path = newRoot();
    const [ours, theirs] = [new Queue(alice, path), new Queue(bob, path)];
    await Promise.all(Array.from({ length: 1000 }, (_, index) => theirs.put(String(index))));
    const takeNext = async (): Promise<string> => {
      const item = await ours.take();
      await item.done();
      return String(item.data);
    };
    expect(await takeNext()).toBe('0');
    await theirs.put('urgent', { priority: 1 });
    expect(await takeNext()).toBe('urgent');
    await theirs.put('returned', { priority: 1 });
    const returned = await theirs.take();
    expect([await takeNext(), await takeNext()]).toEqual(['1', '2']);
    await returned.release();
    expect([await takeNext(), await takeNext()]).toEqual(['returned', '3']);
  });

  test('a lost queue item cannot remove a later item or claim with the same name', async () => {
    await using client = await open();
    const path = newRoot();
    const queue = new Queue(client, path);
    expect(await queue.tryTake()).toBeNull();
    await queue.put('old');
    const old = await queue.take();
    await client.deleteRecursive(path);
    await queue.put('new');
    const current = await queue.tryTake();
    expect([String(current?.data), current?.path]).toEqual(['new', old.path]);
    await expect(old.done()).rejects.toMatchObject({ code: ErrorCode.NoNode, outcome: 'notDone' });
    await old.release();
    expect([await queue.tryTake(), await queue.size(), current?.signal.aborted]).toEqual([null, 1, false]);
  });

  test('locks list their contenders, and an observer follows the leader', async () => {
    await using client = await open();
    const root = newRoot();
    const pending: Promise<unknown>[] = [];
    const mutex = (holder: string) => new Mutex(client, `${root}/mutex`, holder);
    const readWrite = (holder: string) => new ReadWriteLock(client, `${root}/rw`, { holder });
    const semaphore = (holder: string) => new Semaphore(client, `${root}/semaphore`, 2, holder);
    expect(await mutex('').contenders()).toEqual([]);
    await Promise.all([mutex('a').acquire(), readWrite('a').read(), semaphore('a').acquire()]);
    await Promise.all([readWrite('b').read(), semaphore('b').acquire()]);
    for (const holder of ['c', 'd'])
      pending.push(mutex(holder).acquire(), readWrite(holder).write(), semaphore(holder).acquire());
    const settled = Promise.allSettled(pending);
    const lists = () => Promise.all([mutex(''), readWrite(''), semaphore('')].map((lock) => lock.contenders()));
    await expect.poll(lists, POLL).toEqual([[...'acd'], [...'abcd'], [...'abcd']]);
    expect([await readWrite('').holders(), await semaphore('').holders()]).toEqual([[...'ab'], [...'ab']]);

    const election = (name: string) => new LeaderElection(client, `${root}/election`, { name });
    const leaders = election('observer').observe();
    expect((await leaders.next()).value).toBeNull();
    const first = await election('a').lead();
    expect([(await leaders.next()).value, await election('').leader()]).toEqual(['a', 'a']);
    const second = election('b').lead();
    const change = leaders.next();
    await expect.poll(() => election('').candidates(), POLL).toEqual(['a', 'b']);
    await first.release();
    expect((await change).value).toBe('b');
    await (await second).release();
    expect([(await leaders.next()).value, await election('').leader()]).toEqual([null, null]);
    const end = leaders.next();
    await client.close();
    expect((await end).done).toBe(true);
    await settled;
  });
});
