/** The cases that verify a lab: each is a learner's file with the result that the grader must give. */
import { firstFailure, type GradeResult, suspectedGap } from '../grading/result.js';

export interface VerifyCase {
  /** `wrong touch-only-later`. */
  readonly name: string;
  /** The learner's file. */
  readonly text: string;
  readonly expectation: Expectation;
}

export type Expectation =
  /** No gap is written, and every check reports that. */
  | { readonly kind: 'starter' }
  /** The gaps up to `upTo` are written: their checks pass, and the others report an unwritten gap. */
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

/** @returns how the result differs from the expectation; null if it matches */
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
  return unexpected ? `check ${unexpected.id} does not report its gap as unwritten` : null;
}

function checkPartialAnswer(upTo: string, { checks }: GradeResult): string | null {
  const units = checks.filter(({ layer }) => layer === 'unit');
  for (const { id, gap, state } of units) {
    const isWritten = gapNumber(gap) <= gapNumber(upTo);
    if (isWritten && state !== 'passed') return `check ${id} of gap ${gap} does not pass, so it needs a later gap`;
    if (!isWritten && state !== 'unwritten') return `check ${id} does not detect that gap ${gap} is unwritten`;
  }
  return null;
}

const gapNumber = (gap: string): number => Number(gap.slice(3));

function checkFullMarks(result: GradeResult): string | null {
  const failed = firstFailure(result);
  if (failed?.failure) return `check ${failed.id} fails: ${failed.failure.summary}`;
  const sum = result.checks.reduce((total, { points }) => total + points, 0);
  if (sum !== result.of) return `the checks total ${sum} points, but lab.ts says ${result.of}`;
  return result.points === result.of && result.state === 'passed' ? null : `${result.points} of ${result.of} points`;
}

function checkCaught({ by, message, gap }: Expectation & { kind: 'caught' }, result: GradeResult): string | null {
  const failed = firstFailure(result);
  if (failed?.failure == null) return `${by} does not catch it`;
  if (failed.id !== by) return `caught by ${failed.id} (${failed.failure.summary})instead of ${by}`;
  if (!failed.failure.summary.includes(message))
    return `${by} catches it, but with "${failed.failure.summary}" instead of "${message}"`;
  const suspect = suspectedGap(result);
  return suspect === null || suspect.isGuess || suspect.gap === gap
    ? null
    : `the report points to gap ${suspect.gap}, but the bug is in ${gap}`;
}
