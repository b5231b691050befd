/** Tests the session timeout at which a lock's signal comes before the next holder. */

import { expect, test } from 'vitest';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

/**
 * Partitions the holder's follower from the other servers, at several points of the holder's ping interval.
 * @returns the longest time for which two clients held the lock, both with a signal that was not aborted
 */
async function longestOverlapMs(syncLimitTicks: number, sessionTimeoutMs: number): Promise<number> {
  const overlapsMs: number[] = [];
  for (let phase = 0; phase < 6; phase++) {
    const zoo = new SimulatedEnsemble({ seed: phase, server: { tickTimeMs: 2000 }, peer: { syncLimitTicks } });
    const { simulation } = zoo;
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    const leader = Number(zoo.leader?.id);
    const follower = (leader % 3) + 1;
    const alice = await zoo.settle(zoo.connect('alice', { to: follower, sessionTimeoutMs }));
    const bob = await zoo.settle(zoo.connect('bob', { to: leader }));
    const first = await zoo.settle(new Mutex(alice, '/lock').acquire());
    const abortedAt = new Promise<number>((resolve) =>
      first.signal.addEventListener('abort', () => resolve(simulation.nowMs)),
    );
    const waiting = new Mutex(bob, '/lock').acquire();
    await simulation.runFor((sessionTimeoutMs / 3) * (1 + phase / 5) + 10);
    for (const id of [1, 2, 3]) if (id !== follower) simulation.network.partition(`zoo${follower}`, `zoo${id}`);
    expect((await zoo.settle(waiting)).token).toBeGreaterThan(first.token);
    const acquiredAtMs = simulation.nowMs;
    overlapsMs.push((await zoo.settle(abortedAt)) - acquiredAtMs);
  }
  return Math.max(0, ...overlapsMs);
}

test('a partitioned follower causes two holders, even if the session timeout slightly exceeds syncLimit', async () => {
  expect(await longestOverlapMs(5, 4000)).toBeGreaterThan(4000);
  expect(await longestOverlapMs(5, 11_000)).toBeGreaterThan(0);
});

test.each([2, 5, 10])('a timeout of 1.5 × (syncLimit + 1) ticks prevents that (syncLimit=%i)', async (syncLimit) => {
  expect(await longestOverlapMs(syncLimit, 1.5 * (syncLimit + 1) * 2000)).toBe(0);
});
