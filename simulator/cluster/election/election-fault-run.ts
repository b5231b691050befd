/**
 * Runs an election plan: injects its faults, heals them all, and checks that the remaining servers agree on a leader. A
 * failing plan can be shrunk to a minimal one.
 *
 * Invariants, in addition to those of `ElectionChecker`:
 *
 * - `election-terminates`: soon after the faults are healed, all running servers are synchronized with one leader.
 * - `best-candidate-wins-without-faults`, provided that the servers start at about the same time.
 * - `run-terminates`: the simulation stays within its limits.
 */
import { InvariantViolation, invariant } from '#00-introduction/invariant.js';
import {
  compareCandidates,
  type ElectionPlan,
  FAULTS_UNTIL_MS,
  formatPlan,
  isFaultFree,
  type PlannedServer,
  shrinkCandidates,
} from '#simulator/cluster/election/election-plan.js';
import { TICK_MS } from '#simulator/cluster/election/fake-zab.js';
import { FaultInjector } from '#simulator/cluster/election/fault-injector.js';
import { SimulatedElection, type SimulatedElectionOptions } from '#simulator/cluster/election/simulated-election.js';
import { shrinkPlan } from '#simulator/world/shrink-plan.js';
import { SimulationError } from '#simulator/world/simulation.js';

/**
 * How long `election-terminates` allows after healing. Most of it is idle time: the notification backoff may have grown
 * this far, and a leader without followers waits five ticks before it steps down.
 */
const DECISION_LIMIT_TICKS = 20;

/** A run that violated an invariant or did not terminate. */
export interface FailedRun {
  readonly plan: ElectionPlan;
  /** The name of the invariant. */
  readonly invariant: string;
  /** One sentence on what happened instead. */
  readonly details: string;
  readonly zoo: SimulatedElection;
}

export interface ElectionRunResult {
  readonly zoo: SimulatedElection;
  readonly failure: FailedRun | null;
}

/** @param onCreated called before the simulation starts */
export async function runElectionPlan(
  plan: ElectionPlan,
  options: SimulatedElectionOptions = {},
  onCreated: (zoo: SimulatedElection) => void = () => {},
): Promise<ElectionRunResult> {
  const zoo = new SimulatedElection(plan, options);
  onCreated(zoo);
  const faults = new FaultInjector(zoo);
  for (const fault of plan.faults) zoo.simulation.schedule(fault.atMs, () => faults.inject(fault));
  try {
    await zoo.simulation.runFor(planEndMs(plan));
    faults.healAll(plan.permanentlyDown);
    const healedMs = zoo.simulation.nowMs;
    await zoo.simulation.run({
      until: () => zoo.isSettled(plan.permanentlyDown),
      untilMs: healedMs + DECISION_LIMIT_TICKS * TICK_MS,
    });
    const decisionMs = zoo.simulation.nowMs - healedMs;
    zoo.checker.details = `${(decisionMs / 1000).toFixed(0)} s after all faults were healed: ${zoo.stateSummary}`;
    invariant('election-terminates', zoo.isSettled(plan.permanentlyDown));
    zoo.checker.details = `server ${zoo.leader?.id} leads`;
    if (isFaultFree(plan)) invariant('best-candidate-wins-without-faults', bestCandidateLeads(plan, zoo));
    return { zoo, failure: null };
  } catch (error) {
    const name = violatedInvariant(error);
    if (name === null) throw error;
    return { zoo, failure: { plan, zoo, invariant: name, details: zoo.checker.details } };
  }
}

/** Shrinks the plan of a failed run for as long as it violates the same invariant. */
export async function shrinkElectionPlan(
  failure: FailedRun,
  options: SimulatedElectionOptions = {},
  maxRuns?: number,
): Promise<FailedRun> {
  const fails = async (plan: ElectionPlan): Promise<FailedRun | null> => {
    const { failure: smaller } = await runElectionPlan(plan, options);
    return smaller?.invariant === failure.invariant ? smaller : null;
  };
  return shrinkPlan(failure, shrinkCandidates, fails, maxRuns);
}

/** The violation, the plan and the transcript of a failed run. */
export function formatFailure({ plan, invariant, details, zoo }: FailedRun): string {
  return `Invariant ${invariant} violated: ${details}.\n\n${formatPlan(plan)}\n${zoo.transcript.text()}`;
}

/** Returns null for an error that is not a violation. */
function violatedInvariant(error: unknown): string | null {
  if (error instanceof InvariantViolation) return error.invariant;
  return error instanceof SimulationError ? 'run-terminates' : null;
}

function planEndMs({ faults, servers }: ElectionPlan): number {
  const ends = [...faults.map(({ atMs, forMs }) => atMs + forMs), ...servers.map(({ startMs }) => startMs)];
  return Math.min(Math.max(1000, ...ends), FAULTS_UNTIL_MS);
}

function bestCandidateLeads({ servers }: ElectionPlan, zoo: SimulatedElection): boolean {
  const best = [...servers].sort(compareCandidates).findLast(({ role }) => role === 'participant') as PlannedServer;
  return zoo.leader === zoo.server(best.id);
}
