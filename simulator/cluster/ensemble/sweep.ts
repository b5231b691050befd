/**
 * The sweep: short schedules around a leader change, each repeated with one more fault at every I/O step. Such a
 * change takes milliseconds, so the random search seldom hits the same one twice.
 */
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { shuffled } from '#runtime/shuffled.js';
import { EnsembleFaultRun } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { EnsembleFault, EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { IO_STEP, occurrenceOfIo } from '#simulator/cluster/ensemble/protocol-events.js';
import { SWEEP_SCHEDULES, type SweepSchedule } from '#simulator/cluster/ensemble/sweep-schedules.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

/** A fault with a `server` is redirected to the one that takes the step. */
const extraFaults = (atMs: number, firstLeader: number): EnsembleFault[] => [
  { kind: 'crash', server: 1, atMs, forMs: 50 },
  { kind: 'crash the leader', atMs, forMs: 500 },
  { kind: 'freeze', server: 1, atMs, forMs: 30 },
  { kind: 'wrong leader', server: 1, rival: firstLeader, atMs, forMs: 0 },
];

export const basePlanOf = ({ name: _, windowMs: [, endMs], ...plan }: SweepSchedule): EnsemblePlan => ({
  seed: 1,
  participants: 3,
  observers: 0,
  observerSource: 'leader',
  clients: 1,
  network: 'normal',
  disks: 'fast',
  files: 'few',
  reconfig: plan.reconfigs !== undefined,
  features: [],
  faults: [],
  durationMs: endMs + 20,
  isShort: true,
  ...plan,
});

/** All runs of the sweep, in a fixed random order, so that any part of it samples every schedule. */
export async function createSweepPlans(): Promise<EnsemblePlan[]> {
  const bases = SWEEP_SCHEDULES.map(basePlanOf);
  const plans: EnsemblePlan[] = [];
  for (const schedule of SWEEP_SCHEDULES) {
    const base = basePlanOf(schedule);
    for (let step = await countSteps(schedule); step > 0; step--) {
      const trigger = { event: IO_STEP, every: step, times: 1, delayMs: 0 } as const;
      for (const fault of extraFaults(schedule.windowMs[0], base.participants))
        plans.push({ ...base, faults: [...base.faults, { ...fault, trigger }] });
    }
  }
  return [...bases, ...shuffled(plans, new SeededRandom(1))];
}

async function countSteps(schedule: SweepSchedule): Promise<number> {
  const [startMs, endMs] = schedule.windowMs;
  const run = new EnsembleFaultRun(basePlanOf(schedule), createServerRoles);
  let count = 0;
  run.zoo.simulation.onEvent((event) => {
    if (event.atMs >= startMs && event.atMs < endMs && occurrenceOfIo(event)) count++;
  });
  // The sweep repeats this run, and reports its failure.
  await run.run().catch(() => {});
  return count;
}
