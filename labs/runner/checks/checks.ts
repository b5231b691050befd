/**
 * The API for a lab's checks, in `labs/NN-name/grade.test.ts`. Checks import the chapter's module by its specifier,
 * which resolves to the learner's file under the lab's import condition.
 *
 *     unit({ gap: '11.1', name: '…', invariant: '…' }, (attempt) => {
 *       const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
 *       attempt.equal(queue.bucketAfter(1500), 2000);
 *     });
 *
 *     simulated({ gap: '11.4', name: '…', invariant: '…', seeds: 10 }, async (attempt) => {
 *       const zoo = attempt.server({ config: { tickTimeMs: 1000 } });
 *       …
 *     });
 *
 * Unit checks follow the order of the gaps, and none depends on a later gap. The other layers follow in the order of
 * this file's functions. They run only if all unit checks pass, except when a class is graded. A check of any kind
 * with the option `cornerCase` runs last, once the others have passed.
 */

import { toFailure } from '../grading/failure.js';
import {
  type CheckInfo,
  type CheckResult,
  type Cost,
  isCornerCase,
  isGapCorrect,
  isStep,
  type Timeline,
  type Trace,
} from '../grading/result.js';
import { stepId } from '../manifest.js';
import { Attempt, Mismatch } from './attempt.js';
import { formatCost, formatCount, isBetter, roundCost } from './budget.js';
import { Comparison, type ComparisonSpec } from './comparison.js';
import { begin, currentTrace } from './current-attempt.js';
import { host } from './host.js';
import { Search, type SearchSpec } from './search.js';
import { consecutiveSeeds, isDerivedSeed, SEEDS_PER_CHECK, withDerivedSeeds } from './seeds.js';
import type { SimulatedAttempt } from './simulated-attempt.js';
import { countSituations } from './situations.js';
import { preferUnsafeRun } from './unsafe-run.js';

export type CheckOptions = Omit<CheckInfo, 'points'> & {
  /** Default: 1. */
  readonly points?: number;
  /** The situations that the check must reach with the reference solution. It counts them with `reach`. */
  readonly situations?: readonly string[];
};

export type SimulatedOptions = CheckOptions & {
  /** The number of public seeds. They are offset by the check's number, so that no two checks share a run. */
  readonly seeds: number;
};

/** `labs:verify` checks that the reference solution costs exactly `reference`. */
export type BudgetOptions = CheckOptions & Omit<Cost, 'used'>;

export type Measured = number | { readonly used: number; readonly timeline: Timeline; readonly note?: string };

/** A check registered by a grade file. */
export interface Check {
  /** Its layer, unless it is a corner case. */
  readonly kind: Kind;
  readonly text: Omit<CheckResult, 'state' | 'failure'>;
  /** Runs attempts until one fails. */
  run(): Promise<CheckOutcome>;
}

export const checks: Check[] = [];

/** The hint for a corner case that many labs have. */
export const USE_BIGINTS =
  'A number is exact only up to 2^53. Compare and store 64-bit values as bigints, without `Number`.';

/** Registers a check of the learner's code in isolation. */
export function unit(options: CheckOptions, run: (attempt: Attempt) => void | Promise<void>): void {
  register('unit', options, async () => {
    const attempt = await startAttempt();
    const error = await captureError(async () => run(attempt));
    if (error !== null) attempt.log.markFailure(error.thrown instanceof Mismatch ? error.thrown.callTick : null);
    return { error };
  });
}

/** Registers a check of the learner's code inside a simulated server. It stops at the first failing seed. */
export function simulated(options: SimulatedOptions, run: (attempt: SimulatedAttempt) => Promise<void>): void {
  register('simulation', options, async (id) => {
    let outcome: CheckOutcome | null = null;
    const seeds = seedsOf(options, id);
    for (const [index, seed] of seeds.entries()) {
      outcome = await runSimulation(seed, run);
      if (outcome.error === null) continue;
      const laterSeeds = host().selection.keepGoing ? seeds.slice(index + 1) : [];
      const reported = await preferUnsafeRun({ seed, outcome }, laterSeeds, (later) => runSimulation(later, run));
      return { ...reported.outcome, details: secrecyOf(reported.seed) };
    }
    if (outcome === null) throw new Error(`check ${id} has no seeds`);
    return outcome;
  });
}

/**
 * Registers a differential test: random sequences of steps must give the same results as with the reference. It runs
 * even after a failed simulation, because it identifies the faulty gap.
 * @typeParam Module the exports of both the learner's file and the reference
 */
export function compared<Module, State, Step, Config = undefined>(
  options: CheckOptions,
  spec: ComparisonSpec<Module, State, Step, Config>,
): void {
  register('comparison', options, async (id) => {
    const attempt = await startAttempt();
    const { learnerModule, referenceModule } = await host().loadBothModules<Module>();
    const comparison = new Comparison(learnerModule, referenceModule, spec, {
      extendSeeds: (seeds) => withDerivedSeeds(seeds, host().selection.teacherSeeds, id),
      onSequence: sendHeartbeat,
    });
    const error = await captureError(() => comparison.run(attempt));
    const { gap, failedSeed } = comparison;
    return { error, details: { gap: gap ?? options.gap, ...secrecyOf(failedSeed) } };
  });
}

/** Registers a bounded exhaustive search over the schedules of a small system that runs the learner's code. */
export function explored<System, Step, Config = undefined>(
  options: CheckOptions,
  spec: SearchSpec<System, Step, Config>,
): void {
  register('search', options, async () => {
    const attempt = await startAttempt();
    attempt.keepsAllCalls = true;
    let details: CheckOutcome['details'] = {};
    const error = await captureError(async () => {
      const { states, steps, isComplete } = await new Search(spec, sendHeartbeat).run(attempt);
      const measured = `${formatCount(states)} states: every schedule of up to ${steps} steps`;
      details = isComplete ? { measured } : { measured, isTruncated: true };
    });
    return { error, details };
  });
}

/**
 * Registers a budget. It has one fixed seed, for teachers too, and runs only if the code is correct.
 * @param measure runs a workload, asserts that the work was done, and returns its cost
 */
export function budget(
  options: BudgetOptions,
  measure: (attempt: SimulatedAttempt) => Measured | Promise<Measured>,
): void {
  const { gap, name, invariant, points, situations, ...terms } = options;
  const { unit, limit, isMinimum, isChallenge } = terms;
  register('budget', options, async () => {
    let details: CheckOutcome['details'] = {};
    const outcome = await runSimulation(BUDGET_SEED, async (attempt) => {
      const measured = await measure(attempt);
      const { used, note, ...extras } = typeof measured === 'number' ? { used: measured, note: undefined } : measured;
      const cost = { ...terms, used: roundCost(used) };
      const withNote = (figures: string): string => (note === undefined ? figures : `${figures};\n${note}`);
      if (host().selection.fsyncMs !== undefined) {
        // The target and the reference's figure hold only for the usual costs.
        details = { points: 0, measured: withNote(`${unit}: ${formatCount(cost.used)}`), ...extras };
        return;
      }
      details = { cost, measured: withNote(formatCost(cost)), ...extras };
      if (isChallenge || !isBetter(cost, limit, cost.used)) return;
      const expected = `at ${isMinimum ? 'least' : 'most'} ${formatCount(limit)}`;
      throw new Mismatch(unit, undefined, expected, formatCount(cost.used));
    });
    return { ...outcome, details };
  });
}

/**
 * Registers the check of the capstone's next step. It has no points, but a violation in it caps the grade.
 * @param run calls `onProgress` regularly, so that a long search is not taken for a hang
 */
export function buildStep(
  options: Pick<CheckOptions, 'name' | 'invariant'>,
  run: (attempt: Attempt, onProgress: () => void) => Promise<void>,
): void {
  const gap = stepId(checks.filter(({ text }) => isStep(text)).length + 1);
  register('step', { ...options, gap, points: 0 }, async () => {
    const attempt = await startAttempt();
    return { error: await captureError(() => run(attempt, sendHeartbeat)) };
  });
}

type Kind = keyof typeof ID_PREFIXES;
const ID_PREFIXES = { step: 't', unit: 'u', simulation: 's', comparison: 'c', search: 'e', budget: 'm' } as const;

/** The outcome of a check's last attempt. */
export interface CheckOutcome {
  /** Null if the attempt passed. */
  readonly error: { readonly thrown: unknown } | null;
  /** What the check adds to its result. */
  readonly details?: Partial<CheckResult>;
}

function startAttempt(): Promise<Attempt> {
  const attempt = new Attempt((call) => host().emit({ event: 'sent', call }));
  attempt.log.isReplay = host().selection.isReplay;
  return begin(attempt);
}

async function runSimulation(seed: number, run: (attempt: SimulatedAttempt) => Promise<void>): Promise<CheckOutcome> {
  host().emit({ event: 'seed', seed, ...secrecyOf(seed) });
  // Imported lazily, and under a run's longer time limit: loading the server takes longer than all unit checks.
  const { SimulatedAttempt } = await import('./simulated-attempt.js');
  const attempt = await begin(new SimulatedAttempt(seed, host().selection.isReplay));
  const error = await captureError(async () => {
    await run(attempt);
    attempt.checkServers();
  });
  return { error };
}

async function captureError(run: () => Promise<void>): Promise<CheckOutcome['error']> {
  try {
    await run();
    return null;
  } catch (thrown) {
    return { thrown };
  }
}

const sendHeartbeat = (): void => host().emit({ event: 'heartbeat' });

const BUDGET_SEED = 1;

function seedsOf({ seeds }: SimulatedOptions, id: string): readonly number[] {
  const publicSeeds = consecutiveSeeds(Number(id.slice(1)) * SEEDS_PER_CHECK + 1, seeds);
  return host().selection.seeds ?? withDerivedSeeds(publicSeeds, host().selection.teacherSeeds, id);
}

const secrecyOf = (failedSeed: number | null): Pick<CheckResult, 'isSecretSeed'> =>
  host().selection.teacherSeeds && failedSeed !== null && isDerivedSeed(failedSeed) ? { isSecretSeed: true } : {};

function register(kind: Kind, options: CheckOptions, run: (id: string) => Promise<CheckOutcome>): void {
  const number = checks.filter((check) => check.kind === kind).length + 1;
  const id = `${ID_PREFIXES[kind]}${number}`;
  const { gap, name, invariant, points = 1, situations, cornerCase } = options;
  const runAndCount = async (): Promise<CheckOutcome> => {
    const { result, reached } = await countSituations(situations ?? [], () => run(id));
    return situations === undefined ? result : { ...result, details: { ...result.details, reached } };
  };
  const text = { id, layer: kind, gap, name, invariant, points };
  checks.push({ kind, text: cornerCase ? { ...text, layer: 'corner', cornerCase } : text, run: runAndCount });
}

/** The checks in the order in which they run, without the slow ones that the request leaves out. */
export function selectedChecks(): Check[] {
  const { slowChecks } = host().selection;
  if (slowChecks === null) return orderedChecks();
  const names = ['unit', ...slowChecks];
  return orderedChecks().filter(({ kind, text }) => names.includes(kind) || names.includes(text.id));
}

function orderedChecks(): Check[] {
  const rankOf = ({ text }: Check): number => (isStep(text) ? -1 : Number(isCornerCase(text)));
  return checks.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Runs the requested checks and emits their results as events. */
export async function runChecks(): Promise<void> {
  for (const { text } of orderedChecks())
    host().emit({ event: 'check', check: { ...text, state: 'not run', failure: null } });
  const results: CheckResult[] = [];
  for (const check of selectedChecks()) {
    if (!shouldRun(check, results)) continue;
    const result = await runCheck(check);
    host().emit({ event: 'end', check: result });
    results.push(result);
  }
}

function shouldRun({ text: { id, layer, gap } }: Check, results: readonly CheckResult[]): boolean {
  const { only, keepGoing } = host().selection;
  if (only) return only.includes(id);
  const failed = results.filter(({ state }) => state !== 'passed');
  // A step that only stalls must not hide a later one that is unsafe.
  if (keepGoing && layer === 'step') return failed.every(({ failure }) => failure?.violated === undefined);
  if (keepGoing) return layer !== 'budget' || isGapCorrect(gap, results);
  if (failed.some(isStep)) return false;
  if (layer === 'budget' || layer === 'corner') return failed.every((result) => result.layer === layer);
  return layer === 'unit' || !failed.some((result) => result.layer === 'unit');
}

async function runCheck({ text, run }: Check): Promise<CheckResult> {
  host().emit({ event: 'start', id: text.id });
  const { error, details } = await run();
  const passed: CheckResult = { ...text, ...details, state: 'passed', failure: null };
  if (error === null && !host().selection.isReplay) return passed;
  const trace = currentTrace() as Trace;
  if (error === null) return { ...passed, trace };
  const failure = toFailure(error.thrown, trace, host().learnerFile);
  return { ...passed, state: failure.kind === 'unwritten' ? 'unwritten' : 'failed', failure };
}
