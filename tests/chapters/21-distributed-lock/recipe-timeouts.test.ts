/** A timeout limits the wait for other clients, not the first attempt. All times are simulated. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { type RecipeRun, startRecipeRun } from '#tests/fixtures/recipe-run.js';
import { LOCKS, WAITERS } from '#tests/fixtures/waiting-recipes.js';

const PATH = '/a/b/c/recipe';
const TIMED_OUT = { code: ErrorCode.RequestTimeout };

async function startAtDistance(latencyMs: number): Promise<RecipeRun> {
  const run = await startRecipeRun();
  run.zoo.simulation.network.conditions.latencyMs = [latencyMs, latencyMs];
  return run;
}

describe.each([
  [10, 1],
  [10, 20],
  [10, 250],
  [100, 20],
])('with the server %i ms away and a timeout of %i ms,', (latencyMs, timeoutMs) => {
  const limits = { timeoutMs };

  test.each(LOCKS)('$name is acquired if it is free', async ({ acquire, tryAcquire }) => {
    const { zoo, alice, bob } = await startAtDistance(latencyMs);
    await zoo.settle(acquire(alice, PATH, limits).then((lock) => lock.release()));
    const lock = await zoo.settle(tryAcquire(bob, PATH, limits));
    await zoo.simulation.runFor(2000);
    expect(lock?.signal.aborted).toBe(false);
  });

  test.each(WAITERS)('$name times out if it is blocked', async ({ block, wait }) => {
    const { zoo, alice, bob } = await startAtDistance(latencyMs);
    await zoo.settle(block(bob, PATH));
    await expect(zoo.settle(wait(alice, PATH, limits))).rejects.toThrow('still waiting for another client');
    await zoo.simulation.runFor(2000);
    expect(await zoo.settle(alice.getEphemerals())).toEqual([]);
  });

  test.each(['curator', 'kazoo'] as const)('concurrent calls take exactly the free leases (%s)', async (format) => {
    const { zoo, alice } = await startAtDistance(latencyMs);
    const semaphore = new Semaphore(alice, PATH, 3, { format });
    const leases = await zoo.settle(Promise.all([1, 2, 3, 4, 5].map(() => semaphore.tryAcquire(limits))));
    expect(leases.filter(Boolean)).toHaveLength(3);
  });

  test('a writer gets the read lock', async () => {
    const { zoo, alice } = await startAtDistance(latencyMs);
    const lock = new ReadWriteLock(alice, PATH);
    const within = await zoo.settle(lock.write());
    expect((await zoo.settle(lock.tryRead({ within, timeoutMs })))?.token).toBe(within.token);
  });

  test('a queue accepts the items that fit, and delivers them', async () => {
    const { zoo, alice } = await startAtDistance(latencyMs);
    const queue = new Queue(alice, PATH, { maxItems: 2 });
    const puts = await zoo.settle(Promise.allSettled([...'xyz'].map((item) => queue.put(item, limits))));
    expect(puts).toMatchObject([
      { status: 'fulfilled' },
      { status: 'fulfilled' },
      { reason: { ...TIMED_OUT, outcome: 'notDone' } },
    ]);
    const items = await zoo.settle(Promise.all([queue.take(limits), queue.tryTake(limits)]));
    expect(items.map((item) => String(item?.data)).sort()).toEqual(['x', 'y']);
  });

  test('an open barrier is passed', async () => {
    const { zoo, alice } = await startAtDistance(latencyMs);
    await zoo.settle(new Barrier(alice, PATH).wait(limits));
    const member = await zoo.settle(new DoubleBarrier(alice, PATH, 1).enter(limits));
    await expect(zoo.settle(member.leave(limits))).resolves.toBeUndefined();
  });
});

test.each(WAITERS)('$name overruns its timeout only for a silent server', async ({ block, wait }) => {
  const { zoo, alice, bob } = await startRecipeRun();
  const { simulation } = zoo;
  const durationMs = async (): Promise<number> => {
    const startMs = simulation.nowMs;
    await expect(zoo.settle(wait(alice, PATH, { timeoutMs: 300 }))).rejects.toMatchObject(TIMED_OUT);
    return Math.round((simulation.nowMs - startMs) / 10) * 10;
  };
  await zoo.settle(block(bob, PATH));
  const blocked = await durationMs();
  simulation.network.partition('alice', 'server');
  const silent = await durationMs();
  await simulation.runUntil(() => alice.status === 'suspended');
  expect([blocked, silent, await durationMs()]).toEqual([300, 1400, 300]);
});

test('a put times out behind another one that waits for capacity', async () => {
  const { zoo, alice } = await startRecipeRun();
  const queue = new Queue(alice, PATH, { maxItems: 1 });
  await zoo.settle(queue.put('x'));
  void queue.put('y');
  await zoo.simulation.runFor(100);
  await expect(zoo.settle(queue.put('z', { timeoutMs: 20 }))).rejects.toThrow('still waiting for another client');
});

test('a first attempt whose requests keep timing out ends although the server replies', async () => {
  const { zoo } = await startAtDistance(20);
  const carol = await zoo.settle(zoo.connect('carol', { requestTimeoutMs: 10, sessionTimeoutMs: 4000 }));
  expect(await zoo.settle(new Mutex(carol, PATH).tryAcquire({ timeoutMs: 20 }))).toBeNull();
});

test('a timeout of 0 fails with ConnectionLoss if the server is silent, and between two sessions', async () => {
  const { zoo, alice } = await startRecipeRun();
  const attempt = () => zoo.settle(new Mutex(alice, PATH).tryAcquire());
  zoo.simulation.network.partition('alice', 'server');
  await expect(attempt()).rejects.toMatchObject({ code: ErrorCode.ConnectionLoss });
  await zoo.simulation.runUntil(() => alice.status === 'lost');
  await expect(attempt()).rejects.toMatchObject({ code: ErrorCode.ConnectionLoss });
});

test("waiters that time out in a full semaphore's queue create no leases", async () => {
  const { zoo, alice, bob } = await startRecipeRun();
  const semaphore = new Semaphore(bob, PATH, 1);
  await zoo.settle(semaphore.acquire());
  void semaphore.acquire();
  await zoo.simulation.runFor(1000);
  const before = await zoo.settle(bob.exists(`${PATH}/leases`));
  expect(await zoo.settle(new Semaphore(alice, PATH, 1).tryAcquire({ timeoutMs: 500 }))).toBeNull();
  expect(await zoo.settle(bob.exists(`${PATH}/leases`))).toEqual(before);
});

test('a barrier blocks a wait that is called while set is still in flight', async () => {
  const { zoo, alice } = await startRecipeRun();
  const barrier = new Barrier(alice, PATH);
  await zoo.settle(barrier.set());
  const calls = [barrier.remove(), barrier.set(), barrier.wait({ timeoutMs: 500 })];
  await expect(zoo.settle(Promise.all(calls))).rejects.toThrow('still waiting for another client');
});
