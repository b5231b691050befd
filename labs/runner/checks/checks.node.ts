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
 * Unit checks follow the order of the gaps, and none depends on a later gap. Simulated checks run only if all unit
 * checks pass, except when a class is graded. Last comes `compared`, a differential test against the reference.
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
  /** The number of seeds. They are offset by the check's number, so that no two checks share a run. */
  readonly seeds: number;
};

/** A check registered by a grade file. */
export interface Check {
  readonly text: Omit<CheckResult, 'state' | 'failure'>;
  /** Runs attempts until one fails. */
  run(): Promise<CheckOutcome>;
}

export const checks: Check[] = [];

/** Registers a check of the learner's code in isolation. */
export function unit(options: CheckOptions, run: (attempt: Attempt) => void | Promise<void>): void {
  register('unit', options, async () => {
    setDiagramSource(() => []);
    const attempt = new Attempt((call) => emitEvent({ event: 'sent', call }));
    return { attempt, error: await captureError(async () => run(attempt)) };
  });
}

/** Registers a check of the learner's code inside a simulated server. It stops at the first failing seed. */
export function simulated(options: SimulatedOptions, run: (attempt: SimulatedAttempt) => Promise<void>): void {
  register('simulation', options, async (id) => {
    // Imported lazily: loading the server takes longer than running all unit checks.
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
 * Registers a lab's last check, a differential test: random sequences of steps must give the same results as with the
 * reference. It runs even after a failed simulation, because it identifies the faulty gap.
 * @typeParam Module the exports of both the learner's file and the reference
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
const ID_PREFIXES = { unit: 'u', simulation: 's', comparison: 'c' } as const;

/** The outcome of a check's last attempt. */
export interface CheckOutcome {
  readonly attempt: Attempt;
  /** Null if the attempt passed. */
  readonly error: { readonly thrown: unknown } | null;
  /** The faulty gap, if the check identified it. */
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

/** The distance between the seed ranges of consecutive checks. */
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

/** Runs the requested checks and emits their results as events. */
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
