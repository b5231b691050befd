/** The recipes on a client that renews its session, and their limits while ZooKeeper is unreachable. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { parseSnowflake } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { type RecipeRun as Run, startRecipeRun as start } from '#tests/fixtures/recipe-run.js';
import { LOCKS, WAITERS } from '#tests/fixtures/waiting-recipes.js';
import { injectFaultAtEachStep } from '#tests/workloads/fault-at-each-step.js';

const PATH = '/app/recipe';

const renew = (run: Run) => run.renew();

describe('on a renewing client,', () => {
  test.each(WAITERS)('$name keeps waiting in the new session', async ({ block, wait }) => {
    const { zoo, alice, bob, renew } = await start();
    const unblock = await zoo.settle(block(bob, PATH));
    let isSettled = false;
    const waiting = wait(alice, PATH, {}).finally(() => {
      isSettled = true;
    });
    await zoo.simulation.runFor(100);
    await renew();
    await zoo.simulation.runFor(1000);
    expect(isSettled).toBe(false);
    await zoo.settle(Promise.all([unblock(), waiting.then((finish) => finish())]));
  });

  test.each(LOCKS)('$name that is held reports its loss', async ({ hold, acquire, tryAcquire }) => {
    const { zoo, alice, bob, renew } = await start();
    const lost = await zoo.settle(acquire(alice, PATH, {}));
    await renew();
    const next = await zoo.settle(hold(bob, PATH));
    await zoo.settle(lost.release());
    expect([lost.signal.aborted, next.signal.aborted, next.token > lost.token]).toEqual([true, false, true]);
    expect(await zoo.settle(tryAcquire(alice, PATH, {}))).toBeNull();
  });

  test('a lock of an earlier session cannot be reentered, and a taken item cannot be completed', async () => {
    const { zoo, alice, renew } = await start();
    const [mutex, queue] = [new Mutex(alice, '/lock'), new Queue(alice, '/jobs')];
    await zoo.settle(queue.put('x'));
    const [lock, item] = await zoo.settle(Promise.all([mutex.acquire(), queue.take()]));
    await renew();
    await expect(mutex.acquire({ within: lock })).rejects.toBe(lock.signal.reason);
    const redelivered = await zoo.settle(queue.take());
    await expect(zoo.settle(item.done())).rejects.toMatchObject({ code: ErrorCode.SessionExpired, outcome: 'notDone' });
    await zoo.settle(item.release());
    expect([item.signal.aborted, redelivered.signal.aborted]).toEqual([true, false]);
    await zoo.settle(redelivered.done());
  });

  test.each([{}, { maxItems: 5 }])('puts are applied once, whenever the session expires (%o)', async (options) => {
    const put = ({ alice }: Run) => {
      const queue = new Queue(alice, '/jobs', options);
      return Promise.all([queue.put('x'), queue.put('y')]);
    };
    const steps = await injectFaultAtEachStep(start, put, renew, async ({ zoo, children }) => {
      await zoo.simulation.runFor(1000);
      expect(children('/jobs/entries').map(({ data }) => String(data))).toEqual(['x', 'y']);
      expect(children('/jobs')).toHaveLength(2);
    });
    expect(steps).toBeGreaterThan(10);
  });

  test('additions are applied once, whenever the session expires', async () => {
    const add = ({ alice }: Run) => {
      const counter = new Counter(alice, '/a/count');
      return Promise.all([counter.add(1), counter.add(1)]);
    };
    const steps = await injectFaultAtEachStep(start, add, renew, async ({ zoo, bob, children }, values) => {
      await zoo.simulation.runFor(1000);
      const value = await zoo.settle(new Counter(bob, '/a/count').value());
      expect([values.toSorted(), value, children('/a/count')]).toEqual([[1, 2], 2, []]);
    });
    expect(steps).toBeGreaterThan(10);
  });

  test('a writer deletes the markers that a crashed client left more than a day ago', async () => {
    const { zoo, alice, bob, children } = await start();
    const marker = (digit: string) => `/count/_c_${digit.repeat(36)}`;
    await zoo.settle(new Counter(bob, '/count').add(1));
    await zoo.settle(bob.create(marker('1')));
    await zoo.settle(Promise.all([alice.close(), bob.close()]));
    await zoo.simulation.runFor(25 * 3600_000);
    const carol = await zoo.settle(zoo.connect('carol', { renewSession: true }));
    await zoo.settle(carol.ensurePath(marker('2')));
    await zoo.settle(new Counter(carol, '/count').add(1));
    await zoo.simulation.runFor(1000);
    expect(children('/count').map(({ path }) => path)).toEqual([marker('2')]);
  });

  test('a write whose marker may have been deleted during a long outage is not repeated', async () => {
    const { zoo, alice, bob, disconnect, children } = await start();
    await zoo.settle(bob.close());
    const added = new Counter(alice, '/count').add(1).catch((error: unknown) => error);
    await zoo.simulation.runUntil(() => children('/count').length > 0);
    disconnect();
    zoo.simulation.machine('alice').freeze(13 * 3600_000);
    await zoo.simulation.runFor(13 * 3600_000);
    zoo.simulation.network.heal();
    expect(await zoo.settle(added)).toMatchObject({ code: ErrorCode.RequestTimeout, outcome: 'unknown' });
  });

  test('a queue keeps its bound, priorities and ACL, whenever the session expires', async () => {
    const acl = [{ perms: 15, id: { scheme: 'world', id: 'anyone' } }];
    const queueOf = (client: ZooKeeper) => new Queue(client, '/jobs', { maxItems: 2, acl });
    const put = ({ alice, bob }: Run) =>
      Promise.allSettled(
        [alice, bob, bob].map((client, index) =>
          queueOf(client).put(String(9 - index), { priority: 9 - index, timeoutMs: client === alice ? 20_000 : 1 }),
        ),
      );
    await injectFaultAtEachStep(start, put, renew, async ({ zoo, alice, children }, results) => {
      const added = results.flatMap(({ status }, index) => (status === 'fulfilled' ? [String(9 - index)] : []));
      expect([added.length, children('/jobs/entries').length]).toEqual([2, 2]);
      const item = await zoo.settle(queueOf(alice).take());
      expect([String(item.data), (await zoo.settle(alice.getACL(item.path))).acl]).toEqual([added[1], acl]);
    });
  });

  test('ID generators carry on with increasing IDs, whenever the session expires', async () => {
    const generate = async ({ alice }: Run) => {
      const [sequence, ids] = [new Sequence(alice, '/orders', { blockSize: 1 }), new SnowflakeIds(alice, '/ids')];
      return [await sequence.next(), await sequence.next(), await ids.next(), await ids.next()] as const;
    };
    await injectFaultAtEachStep(start, generate, renew, async (_, [a, b, c, d]) => {
      expect([a < b, c < d]).toEqual([true, true]);
    });
  });

  test('a Snowflake generator leases a worker ID in the new session, and leaves its old one alone', async () => {
    const { zoo, alice, bob, renew, children } = await start();
    await zoo.settle(bob.ensurePath('/ids/workers'));
    const others = Array.from({ length: 1023 }, (_, number) => `/ids/workers/${number}`);
    await zoo.settle(bob.multi(others.map((path) => ({ op: 'create', path }))));
    const ids = new SnowflakeIds(alice, '/ids');
    // The second lease of the only free worker ID starts with timestamps that are ahead of the clock.
    await zoo.settle(ids.next().then(() => ids.release()));
    const generated = [await zoo.settle(ids.next())];
    await renew();
    await zoo.settle(
      bob.multi([
        { op: 'create', path: '/ids/workers/1023' },
        { op: 'delete', path: '/ids/workers/0' },
      ]),
    );
    for (let round = 0; round < 3; round++) {
      generated.push(await zoo.settle(ids.next()));
      await zoo.simulation.runFor(1000);
    }
    expect(generated.toSorted((a, b) => Number(a - b))).toEqual(generated);
    expect(parseSnowflake(generated.at(-1) ?? 0n).worker).toBe(0);
    await zoo.settle(ids.release());
    expect(children('/ids/workers').map(({ path }) => path)).toContain('/ids/workers/1023');
  });

  test('a member of a double barrier counts once, even while its old session is alive on the server', async () => {
    const { zoo, alice, children } = await start();
    let hasEntered = false;
    void new DoubleBarrier(alice, PATH, 2).enter().then(() => (hasEntered = true));
    await zoo.simulation.runFor(100);
    const { sessionId } = alice;
    // A restart gives the old session a new timeout, after the client has given it up.
    zoo.kill();
    await zoo.simulation.runUntil(() => alice.status === 'lost');
    await zoo.settle(zoo.restart());
    await zoo.simulation.runUntil(() => alice.sessionId !== sessionId);
    await zoo.simulation.runFor(500);
    expect([hasEntered, children(PATH).map(({ stat }) => stat.ephemeralOwner)]).toEqual([false, [alice.sessionId]]);
  });

  test('an observer sees the leader that was elected between two sessions', async () => {
    const { zoo, alice, bob, disconnect, renew } = await start();
    const leaders = new LeaderElection(alice, PATH).observe();
    expect((await zoo.settle(leaders.next())).value).toBeNull();
    const next = leaders.next();
    disconnect();
    await zoo.settle(new LeaderElection(bob, PATH, 'bob').lead());
    await renew();
    expect((await zoo.settle(next)).value).toBe('bob');
  });
});

test.each(WAITERS)('$name outlasts a connection loss, but not the only session', async ({ block, wait }) => {
  const { zoo, alice, bob, interrupt, disconnect } = await start({ renewSession: false });
  await zoo.settle(block(bob, PATH));
  const failure = wait(alice, PATH, {}).catch((error: unknown) => error);
  await zoo.simulation.runFor(200);
  const nodes = await zoo.settle(alice.getEphemerals());
  await interrupt();
  await zoo.simulation.runFor(3000);
  expect(await zoo.settle(alice.getEphemerals())).toEqual(nodes);
  disconnect();
  expect(await zoo.settle(failure)).toMatchObject({ code: ErrorCode.SessionExpired });
});

test('every kind of lock, and a queue item, has its signal aborted by a brief connection loss', async () => {
  const { zoo, alice, interrupt } = await start();
  const queue = new Queue(alice, '/jobs');
  await zoo.settle(queue.put('x'));
  const held = await zoo.settle(
    Promise.all([queue.take(), ...LOCKS.map(({ acquire }, index) => acquire(alice, `/${index}`, {}))]),
  );
  const signals = held.map(({ signal }) => signal);
  await interrupt();
  await zoo.simulation.runFor(100);
  expect(signals.map(({ reason }) => reason?.code)).toEqual(held.map(() => ErrorCode.ConnectionLoss));
});

test('a Snowflake generator that was idle has no IDs left for an outage', async () => {
  const { zoo, alice, disconnect } = await start();
  const ids = new SnowflakeIds(alice, PATH);
  await zoo.settle(ids.next());
  await zoo.simulation.runFor(45_000);
  disconnect();
  await expect(zoo.settle(ids.next({ timeoutMs: 100 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
});

test('a producer without maxItems waits at 10,000 items, also in its next session', async () => {
  const { zoo, alice, bob, renew } = await start();
  await zoo.settle(bob.ensurePath('/q/entries'));
  await zoo.settle(
    bob.multi(Array.from({ length: 9999 }, (_, name) => ({ op: 'create', path: `/q/entries/${name}` }))),
  );
  const queue = new Queue(alice, '/q');
  await zoo.settle(queue.put('last'));
  const failure = queue.put('one too many', { timeoutMs: 30_000 }).catch((error: unknown) => error);
  await renew();
  expect(await zoo.settle(failure)).toMatchObject({ code: ErrorCode.RequestTimeout, outcome: 'notDone' });
});

describe('while ZooKeeper is unreachable,', () => {
  type Limited = (limits: CallOptions) => Promise<unknown>;
  const takeItem = async (client: ZooKeeper) => {
    const queue = new Queue(client, PATH);
    await queue.put('x');
    return queue.take();
  };
  const operations: Record<string, (client: ZooKeeper) => Promise<Limited> | Limited> = {
    release: (client) => new Mutex(client, PATH).acquire().then((lock) => (limits) => lock.release(limits)),
    done: (client) => takeItem(client).then((item) => (limits) => item.done(limits)),
    'returning an item': (client) => takeItem(client).then((item) => (limits) => item.release(limits)),
    leave: (client) => new DoubleBarrier(client, PATH, 1).enter().then((member) => (limits) => member.leave(limits)),
    set: (client) => (limits) => new Barrier(client, PATH).set(limits),
    remove: (client) => (limits) => new Barrier(client, PATH).remove(limits),
    size: (client) => (limits) => new Queue(client, PATH).size(limits),
    contenders: (client) => (limits) => new Mutex(client, PATH).contenders(limits),
    leader: (client) => (limits) => new LeaderElection(client, PATH).leader(limits),
    add: (client) => (limits) => new Counter(client, PATH).add(1, limits),
    next: (client) => (limits) => new Sequence(client, PATH).next(limits),
    'releasing a worker ID': async (client) => {
      const ids = new SnowflakeIds(client, PATH);
      await ids.next();
      return (limits) => ids.release(limits);
    },
  };
  for (const { name, wait } of WAITERS) operations[name] = (client) => (limits) => wait(client, PATH, limits);

  test.each(Object.entries(operations))('%s honors a timeout and a signal', async (_, prepare) => {
    for (const limit of ['timeoutMs', 'signal']) {
      const { zoo, alice, disconnect } = await start();
      const operation = await zoo.settle(Promise.resolve(prepare(alice)));
      disconnect();
      const controller = new AbortController();
      zoo.simulation.schedule(500, () => controller.abort());
      const result = operation(limit === 'signal' ? { signal: controller.signal } : { timeoutMs: 500 });
      const code = limit === 'signal' ? 'ABORT_ERR' : ErrorCode.RequestTimeout;
      await expect(zoo.settle(result)).rejects.toMatchObject({ code });
    }
  });

  test('an attempt that must not wait fails at once, and a release that timed out is completed later', async () => {
    const { zoo, alice, bob, disconnect } = await start();
    const lock = await zoo.settle(new Mutex(alice, PATH).acquire());
    disconnect();
    const connectionLoss = { code: ErrorCode.ConnectionLoss };
    await expect(zoo.settle(new Mutex(alice, PATH).tryAcquire())).rejects.toMatchObject(connectionLoss);
    await expect(zoo.settle(new Queue(alice, '/jobs').tryTake())).rejects.toMatchObject(connectionLoss);
    await expect(zoo.settle(lock.release({ timeoutMs: 100 }))).rejects.toMatchObject({ outcome: 'unknown' });
    const { sessionId } = alice;
    zoo.simulation.network.heal();
    await zoo.settle(new Mutex(bob, PATH).acquire());
    expect([alice.status, alice.sessionId]).toEqual(['connected', sessionId]);
  });
});

test.each(WAITERS)('$name leaves no watch or node behind, whenever it is aborted', async ({ block, wait }) => {
  for (let step = 0; step < 30; step++) {
    const { zoo, alice, bob } = await start();
    const { simulation } = zoo;
    await zoo.settle(block(bob, PATH));
    await simulation.runFor(100);
    const countWatches = (): number => {
      const { data, children } = zoo.server?.watches ?? expect.fail('the server is not running');
      return data.watchCount + children.watchCount;
    };
    const before = countWatches();
    const controller = new AbortController();
    const results = Promise.allSettled([1, 2].map(() => wait(alice, PATH, { signal: controller.signal })));
    const abortAt = simulation.eventCount + step;
    await simulation.run({ until: () => simulation.eventCount >= abortAt, untilMs: simulation.nowMs + 500 });
    controller.abort();
    await zoo.settle(results);
    await simulation.runFor(500);
    expect([step, countWatches(), await zoo.settle(alice.getEphemerals())]).toEqual([step, before, []]);
  }
});

test("a release whose reply is lost does not delete the next consumer's claim", async () => {
  const startWithClaim = async () => {
    const run = await start();
    await run.zoo.settle(new Queue(run.bob, PATH).put('x'));
    const item = await run.zoo.settle(new Queue(run.alice, PATH).take());
    const next = new Queue(run.bob, PATH).take();
    await run.zoo.simulation.runFor(100);
    return { ...run, item, next };
  };
  await injectFaultAtEachStep(
    startWithClaim,
    ({ item }) => item.release(),
    (run) => run.interrupt(),
    async ({ zoo, next }) => {
      await zoo.simulation.runFor(1000);
      expect((await zoo.settle(next)).signal.aborted).toBe(false);
    },
  );
});
