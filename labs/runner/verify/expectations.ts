/** What has to be so for a lab to be in order: each a file of a learner, and what the grader has to say to it. */
import { firstFailure, type GradeResult, suspectedGap } from '../grading/result.js';

export interface VerifyCase {
  /** `wrong touch-only-later`. */
  readonly name: string;
  /** The learner's file. */
  readonly text: string;
  readonly expectation: Expectation;
}

export type Expectation =
  /** Nothing is written, and every check says so. */
  | { readonly kind: 'starter' }
  /** Everything up to a gap is written: its checks pass, and the next gap is asked for. */
  | { readonly kind: 'on the way'; readonly upTo: string }
  | { readonly kind: 'full marks' }
  | { readonly kind: 'caught'; readonly by: string; readonly message: string; readonly gap: string };

/**
 * The simulated checks that a case needs; null for all. A wrong answer needs only the one that is said to catch it, but
 * must pass all of them to reach the benchmark.
 */
export function simulationsFor(expectation: Expectation): readonly string[] | null {
  if (expectation.kind !== 'caught' || expectation.by.startsWith('b')) return null;
  return expectation.by.startsWith('s') ? [expectation.by] : [];
}

/** @returns what is not so; null when all is */
export function checkExpectation(expectation: Expectation, result: GradeResult): string | null {
  if (result.obstacle !== null) return `${result.obstacle.title}: ${result.obstacle.details.join(' ')}`;
  switch (expectation.kind) {
    case 'starter':
      return checkStarter(result);
    case 'on the way':
      return checkPartialAnswer(expectation.upTo, result);
    case 'full marks':
      return checkFullMarks(result);
    case 'caught':
      return checkCaught(expectation, result);
  }
}

function checkStarter({ state, checks }: GradeResult): string | null {
  if (state !== 'expected start') return `the result is "${state}"`;
  const executed = checks.filter((check) => check.state !== 'not run');
  const unexpected = executed.find(({ state }) => state !== 'unwritten');
  return unexpected ? `check ${unexpected.id} does not say that its gap is not written` : null;
}

function checkPartialAnswer(upTo: string, { checks }: GradeResult): string | null {
  const units = checks.filter(({ layer }) => layer === 'unit');
  for (const { id, gap, state } of units) {
    const isWritten = gapNumber(gap) <= gapNumber(upTo);
    if (isWritten && state !== 'passed') return `check ${id} of gap ${gap} does not pass, so it needs a later gap`;
    if (!isWritten && state !== 'unwritten') return `check ${id} does not notice that gap ${gap} is not written`;
  }
  return null;
}

const gapNumber = (gap: string): number => Number(gap.slice(3));

function checkFullMarks(result: GradeResult): string | null {
  const failed = firstFailure(result);
  if (failed?.failure) return `check ${failed.id} fails: ${failed.failure.summary}`;
  const sum = result.checks.reduce((total, { points }) => total + points, 0);
  if (sum !== result.of) return `the checks have ${sum} points, lab.ts says ${result.of}`;
  return result.points === result.of && result.state === 'passed' ? null : `${result.points} of ${result.of} points`;
}

function checkCaught({ by, message, gap }: Expectation & { kind: 'caught' }, result: GradeResult): string | null {
  const failed = firstFailure(result);
  if (failed?.failure == null) return `${by} does not catch it`;
  if (failed.id !== by) return `caught by ${failed.id} (${failed.failure.summary}), and not by ${by}`;
  if (!failed.failure.summary.includes(message))
    return `${by} catches it, but says "${failed.failure.summary}" and not "${message}"`;
  const suspect = suspectedGap(result);
  return suspect === null || suspect.isGuess || suspect.gap === gap
    ? null
    : `the learner is sent to gap ${suspect.gap}, and the mistake is in ${gap}`;
}
