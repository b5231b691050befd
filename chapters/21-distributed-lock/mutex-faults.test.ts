/** Fault injection tests: clients contend for a mutex while servers and connections fail. */
import { expect, test } from 'vitest';
import { LockWorkload } from '#21-distributed-lock/simulation/lock-workload.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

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
