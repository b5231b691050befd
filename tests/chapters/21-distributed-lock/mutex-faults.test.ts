/** Fault injection tests: clients contend for a mutex while servers and connections fail. */

import { expect, test } from 'vitest';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { LockWorkload } from '#simulator/workloads/lock-workload.js';

const CLIENTS = ['alice', 'bob', 'carol'];
const SESSION_TIMEOUT_MS = 4000;
const SEEDS = Array.from({ length: 4 }, (_, index) => index + 1);

async function runWorkload(seed: number, withFreezes: boolean): Promise<LockWorkload> {
  const zoo = new SimulatedEnsemble({ seed, server: { tickTimeMs: 500 } });
  const connect = (name: string) => zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
  const workload = new LockWorkload({ path: '/locks/account', connect });
  const { simulation } = zoo;
  const plan = createEnsemblePlan(seed, { participants: 3, observers: 0 });
  const faults = new EnsembleFaultInjector(zoo, plan.disks, CLIENTS, () => false);
  await zoo.settle(zoo.startAll());
  for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
  for (let atMs = 1000; withFreezes && atMs < plan.durationMs; atMs += 3000) {
    const name = CLIENTS[simulation.random.integer(CLIENTS.length)] as string;
    simulation.schedule(atMs, () => simulation.machine(name).freeze(2 * SESSION_TIMEOUT_MS));
  }
  const work = Promise.all(CLIENTS.map((name) => workload.runClient(name)));
  await simulation.runFor(plan.durationMs);
  faults.healAll();
  // With all faults healed, give every client time to acquire the lock again.
  await simulation.runFor(plan.disks === 'slow' ? 60_000 : 20_000);
  workload.stop();
  await zoo.settle(work);
  return workload;
}

test('preserves mutual exclusion under server and network faults', async () => {
  for (const seed of SEEDS) {
    const { writerSequence, overlaps, rejectedWrites } = await runWorkload(seed, false);
    expect({ seed, overlaps, rejected: rejectedWrites }).toEqual({ seed, overlaps: 0, rejected: 0 });
    expect(writerSequence.length).toBeGreaterThan(20);
  }
});

test('fencing tokens reject writes from a holder that paused for longer than its session timeout', async () => {
  let rejected = 0;
  for (const seed of SEEDS) {
    const workload = await runWorkload(seed, true);
    rejected += workload.rejectedWrites;
    expect(workload.staleHolderCount).toBe(0);
    // Once a later holder has written, no write from an earlier holder is accepted.
    expect(workload.writerSequence).toHaveLength(new Set(workload.acceptedWrites).size);
    expect(workload.writerSequence.length).toBeGreaterThan(20);
  }
  expect(rejected).toBeGreaterThan(0);
});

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
