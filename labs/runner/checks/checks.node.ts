/**
 * What the checks of a lab are written with, in `labs/NN-name/grade.test.ts`. They import the chapter's module by its
 * name, which is the learner's file under the lab's condition.
 *
 *     unit({ gap: '11.1', name: '…', invariant: '…' }, (attempt) => {
 *       const queue = attempt.make('queue', ExpiryQueue<string>, 1000, 0);
 *       attempt.equal(queue.bucketAfter(1500), 2000);
 *     });
 *
 *     simulated({ gap: '11.4', name: '…', invariant: '…', seeds: 10 }, async (attempt) => {
 *       const zoo = attempt.server({ config: { tickTimeMs: 1000 } });
 *       …
 *     });
 *
 * Unit checks go by the order of the text, and each needs only gaps that come before it. Simulated checks run when all
 * unit checks pass, unless a whole class is graded; then comes `compared`, in which random calls have to come out as with
 * our answer.
 */

import { toFailure } from '../grading/failure.js';
import type { CheckInfo, CheckResult, Trace } from '../grading/result.js';
import { emitEvent, printed, request, setDiagramSource } from '../sandbox/events.node.js';
import { loadBothModules } from '../sandbox/reference.node.js';
import { Attempt } from './attempt.js';
import { Comparison, type ComparisonSpec } from './comparison.js';
import type { SimulatedAttempt } from './simulated-attempt.js';

export type CheckOptions = Omit<CheckInfo, 'points'> & {
  /** Default: 1. */
  readonly points?: number;
};

export type SimulatedOptions = CheckOptions & {
  /** How many seeds, from 1 on; the number of the check goes into them, so that no two checks have the same runs. */
  readonly seeds: number;
};

/** A check that a grade file has, in the order of the file. */
export interface Check {
  readonly text: Omit<CheckResult, 'state' | 'failure'>;
  /** Makes attempts, until one fails. */
  run(): Promise<CheckOutcome>;
}

export const checks: Check[] = [];

/** A check of the learner's code by itself. */
export function unit(options: CheckOptions, run: (attempt: Attempt) => void | Promise<void>): void {
  register('unit', options, async () => {
    setDiagramSource(() => []);
    const attempt = new Attempt((call) => emitEvent({ event: 'sent', call }));
    return { attempt, error: await captureError(async () => run(attempt)) };
  });
}

/** A check of a whole server in which the learner's code runs, over many seeds. The first that fails ends it. */
export function simulated(options: SimulatedOptions, run: (attempt: SimulatedAttempt) => Promise<void>): void {
  register('simulation', options, async (id) => {
    // Only now: a whole server takes longer to load than all unit checks to run.
    const { SimulatedAttempt } = await import('./simulated-attempt.js');
    let outcome: CheckOutcome | null = null;
    for (const seed of seedsOf(options, id)) {
      emitEvent({ event: 'seed', seed });
      const attempt = new SimulatedAttempt(seed, request?.isReplay ?? false);
      setDiagramSource(() => attempt.trace().diagram);
      const error = await captureError(async () => {
        await run(attempt);
        attempt.checkServers();
      });
      outcome = { attempt, error };
      if (error !== null) break;
    }
    if (outcome === null) throw new Error(`check ${id} has no seeds`);
    return outcome;
  });
}

/**
 * The last check of a lab: random sequences of steps come out as with our answer. It runs after a simulation that failed,
 * too, since it says in which gap the mistake is.
 * @typeParam Module of the learner's file and of ours
 */
export function compared<Module, State, Step>(options: CheckOptions, spec: ComparisonSpec<Module, State, Step>): void {
  register('comparison', options, async () => {
    setDiagramSource(() => []);
    const attempt = new Attempt((call) => emitEvent({ event: 'sent', call }));
    const { learnerModule, referenceModule } = await loadBothModules<Module>();
    const comparison = new Comparison(learnerModule, referenceModule, spec, () => emitEvent({ event: 'sequence' }));
    return { attempt, error: await captureError(() => comparison.run(attempt)), gap: comparison.gap };
  });
}

type Layer = keyof typeof ID_PREFIXES;
/** With which the ids of the checks begin. */
const ID_PREFIXES = { unit: 'u', simulation: 's', comparison: 'c' } as const;

/** How the last attempt of a check went. */
export interface CheckOutcome {
  readonly attempt: Attempt;
  /** What was thrown; null when all went well. */
  readonly error: { readonly thrown: unknown } | null;
  /** In which the mistake is, if the check has found that out. */
  readonly gap?: string | null;
}

async function captureError(run: () => Promise<void>): Promise<CheckOutcome['error']> {
  try {
    await run();
    return null;
  } catch (thrown) {
    return { thrown };
  }
}

/** Far apart for different checks. */
const SEEDS_PER_CHECK = 1000;

function seedsOf({ seeds }: SimulatedOptions, id: string): readonly number[] {
  const first = Number(id.slice(1)) * SEEDS_PER_CHECK;
  return request?.seeds ?? Array.from({ length: seeds }, (_, index) => first + index + 1);
}

function register(layer: Layer, options: CheckOptions, run: (id: string) => Promise<CheckOutcome>): void {
  const number = checks.filter(({ text }) => text.layer === layer).length + 1;
  const id = `${ID_PREFIXES[layer]}${number}`;
  const { gap, name, invariant, points = 1 } = options;
  checks.push({ text: { id, layer, gap, name, invariant, points }, run: () => run(id) });
}

/** The checks without the simulations that the request leaves out. */
export const selectedChecks = (): Check[] =>
  checks.filter(({ text }) => text.layer !== 'simulation' || (request?.simulations?.includes(text.id) ?? true));

/** Runs what the request asks for, and tells of it. */
export async function runChecks(): Promise<void> {
  for (const { text } of checks) emitEvent({ event: 'check', check: { ...text, state: 'not run', failure: null } });
  let hasFailed = false;
  for (const check of selectedChecks()) {
    const { id, layer } = check.text;
    const isBlocked = layer !== 'unit' && hasFailed && !request?.keepGoing;
    if (request?.only ? !request.only.includes(id) : isBlocked) continue;
    const result = await runCheck(check);
    emitEvent({ event: 'end', check: result });
    if (result.state !== 'passed' && layer === 'unit') hasFailed = true;
  }
}

async function runCheck({ text, run }: Check): Promise<CheckResult> {
  printed?.drain();
  emitEvent({ event: 'start', id: text.id });
  const { attempt, error, gap } = await run();
  if (error === null && !request?.isReplay) return { ...text, state: 'passed', failure: null };
  const trace: Trace = { ...attempt.trace(), printed: printed?.drain() ?? '' };
  if (error === null) return { ...text, state: 'passed', failure: null, trace };
  const failure = toFailure(error.thrown, trace, request?.learnerFile ?? null);
  const state = failure.kind === 'unwritten' ? 'unwritten' : 'failed';
  return { ...text, gap: gap ?? text.gap, state, failure };
}
