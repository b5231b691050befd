/**
 * Runs a plan: lets everything go wrong that is in it, mends it all, and asks whether the servers that can reach each
 * other come to an end. A plan that fails is made smaller until nothing more can be left out of it.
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
 * What has to hold besides what `ElectionChecker` looks at: `everybody-decides-in-bounded-time`, and where nothing goes
 * wrong and all begin together, `the-greatest-of-all-wins-when-all-is-quiet`.
 *
 * So many ticks after everything is mended, all have decided and are in step with one leader. Most of it is silence: the
 * pause between two notifications has doubled up to here, and a leader without followers waits for five ticks.
 */
const DECISION_LIMIT_TICKS = 20;

/** A run that broke an invariant, or did not come to an end. */
export interface FailedRun {
  readonly plan: ElectionPlan;
  /** The name of the invariant. */
  readonly invariant: string;
  /** What was so instead, in a sentence. */
  readonly details: string;
  readonly zoo: SimulatedElection;
}

export interface ElectionRunResult {
  readonly zoo: SimulatedElection;
  /** How long it took after everything was mended. */
  readonly decisionMs: number;
  readonly failure: FailedRun | null;
}

/** @param onCreated is shown the ensemble before anything happens */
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
    zoo.checker.details = `${(decisionMs / 1000).toFixed(0)} s after all was mended: ${zoo.stateSummary}`;
    invariant('everybody-decides-in-bounded-time', zoo.isSettled(plan.permanentlyDown));
    zoo.checker.details = `server ${zoo.leader?.id} leads`;
    if (isFaultFree(plan)) invariant('the-greatest-of-all-wins-when-all-is-quiet', greatestLeads(plan, zoo));
    return { zoo, decisionMs, failure: null };
  } catch (error) {
    const name = violatedInvariant(error);
    if (name === null) throw error;
    return { zoo, decisionMs: Number.NaN, failure: { plan, zoo, invariant: name, details: zoo.checker.details } };
  }
}

/** Makes the plan of a failed run smaller, as long as the same invariant fails. */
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

/** What a person needs to understand a failed run. */
export function formatFailure({ plan, invariant, details, zoo }: FailedRun): string {
  return `${invariant} does not hold: ${details}.\n\n${formatPlan(plan)}\n${zoo.transcript.text()}`;
}

/** The name of what is wrong; null for an error that is something else. */
function violatedInvariant(error: unknown): string | null {
  if (error instanceof InvariantViolation) return error.invariant;
  return error instanceof SimulationError ? 'the-run-comes-to-an-end' : null;
}

function planEndMs({ faults, servers }: ElectionPlan): number {
  const ends = [...faults.map(({ atMs, forMs }) => atMs + forMs), ...servers.map(({ startMs }) => startMs)];
  return Math.min(Math.max(1000, ...ends), FAULTS_UNTIL_MS);
}

function greatestLeads({ servers }: ElectionPlan, zoo: SimulatedElection): boolean {
  const greatest = [...servers].sort(compareCandidates).findLast(({ role }) => role === 'participant') as PlannedServer;
  return zoo.leader === zoo.server(greatest.id);
}
