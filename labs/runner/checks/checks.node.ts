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

import { failureOf } from '../grading/failure.js';
import type { CheckResult, CheckText, Trace } from '../grading/result.js';
import { printed, request, tell, watched } from '../sandbox/events.node.js';
import { bothModules } from '../sandbox/reference.node.js';
import { Attempt } from './attempt.js';
import { Comparison, type Game } from './comparison.js';
import type { SimulatedAttempt } from './simulated-attempt.js';

export type CheckOptions = Omit<CheckText, 'points'> & {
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
  run(): Promise<Outcome>;
}

export const checks: Check[] = [];

/** A check of the learner's code by itself. */
export function unit(options: CheckOptions, run: (attempt: Attempt) => void | Promise<void>): void {
  register('unit', options, async () => {
    watched(() => []);
    const attempt = new Attempt((call) => tell({ event: 'sent', call }));
    return { attempt, error: await errorOf(async () => run(attempt)) };
  });
}

/** A check of a whole server in which the learner's code runs, over many seeds. The first that fails ends it. */
export function simulated(options: SimulatedOptions, run: (attempt: SimulatedAttempt) => Promise<void>): void {
  register('simulation', options, async (id) => {
    // Only now: a whole server takes longer to load than all unit checks to run.
    const { SimulatedAttempt } = await import('./simulated-attempt.js');
    let outcome: Outcome | null = null;
    for (const seed of seedsOf(options, id)) {
      tell({ event: 'seed', seed });
      const attempt = new SimulatedAttempt(seed, request?.isReplay ?? false);
      watched(() => attempt.trace().diagram);
      const error = await errorOf(async () => {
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
export function compared<Module, Table, Step>(options: CheckOptions, game: Game<Module, Table, Step>): void {
  register('comparison', options, async () => {
    watched(() => []);
    const attempt = new Attempt((call) => tell({ event: 'sent', call }));
    const { learners, ours } = await bothModules<Module>();
    const comparison = new Comparison(learners, ours, game, () => tell({ event: 'sequence' }));
    return { attempt, error: await errorOf(() => comparison.run(attempt)), gap: comparison.gap };
  });
}

type Layer = keyof typeof LETTERS;
/** With which the ids of the checks begin. */
const LETTERS = { unit: 'u', simulation: 's', comparison: 'c' } as const;

/** How the last attempt of a check went. */
export interface Outcome {
  readonly attempt: Attempt;
  /** What was thrown; null when all went well. */
  readonly error: { readonly thrown: unknown } | null;
  /** In which the mistake is, if the check has found that out. */
  readonly gap?: string | null;
}

async function errorOf(run: () => Promise<void>): Promise<Outcome['error']> {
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

function register(layer: Layer, options: CheckOptions, run: (id: string) => Promise<Outcome>): void {
  const number = checks.filter(({ text }) => text.layer === layer).length + 1;
  const id = `${LETTERS[layer]}${number}`;
  const { gap, name, invariant, points = 1 } = options;
  checks.push({ text: { id, layer, gap, name, invariant, points }, run: () => run(id) });
}

/** The checks without the simulations that the request leaves out. */
export const selectedChecks = (): Check[] =>
  checks.filter(({ text }) => text.layer !== 'simulation' || (request?.simulations?.includes(text.id) ?? true));

/** Runs what the request asks for, and tells of it. */
export async function runChecks(): Promise<void> {
  for (const { text } of checks) tell({ event: 'check', check: { ...text, state: 'not run', failure: null } });
  let hasFailed = false;
  for (const check of selectedChecks()) {
    const { id, layer } = check.text;
    const comesTooEarly = layer !== 'unit' && hasFailed && !request?.goesOn;
    if (request?.only ? !request.only.includes(id) : comesTooEarly) continue;
    const result = await resultOf(check);
    tell({ event: 'end', check: result });
    if (result.state !== 'passed' && layer === 'unit') hasFailed = true;
  }
}

async function resultOf({ text, run }: Check): Promise<CheckResult> {
  printed?.take();
  tell({ event: 'start', id: text.id });
  const { attempt, error, gap } = await run();
  if (error === null && !request?.isReplay) return { ...text, state: 'passed', failure: null };
  const trace: Trace = { ...attempt.trace(), printed: printed?.take() ?? '' };
  if (error === null) return { ...text, state: 'passed', failure: null, trace };
  const failure = failureOf(error.thrown, trace, request?.learnerFile ?? null);
  const state = failure.kind === 'unwritten' ? 'unwritten' : 'failed';
  return { ...text, gap: gap ?? text.gap, state, failure };
}
