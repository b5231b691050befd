/** The cases that verify a lab: each is a learner's file with the result that the grader must give. */
import { stepReached } from '../grading/place.js';
import {
  type CheckResult,
  failedCheckOf,
  firstFailure,
  type GradeResult,
  isStep,
  suspectedGap,
  totalPoints,
} from '../grading/result.js';
import { NO_HARM_YET } from '../report/outline.js';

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
  /** These gaps have their slow bodies: each misses a budget of its own, and all other checks pass. */
  | { readonly kind: 'slow'; readonly openGaps: readonly string[] }
  /** It passes this step of the capstone and those before it, and the next one shows what harm it does. */
  | { readonly kind: 'step'; readonly number: number }
  /** A wrong answer of the capstone, which fails no step before this one. The last step and `none` have no check. */
  | { readonly kind: 'stopped'; readonly step: string }
  | { readonly kind: 'full marks' }
  /** A right answer that faces only some of the slow checks. */
  | { readonly kind: 'no failure' }
  /** Full marks, and the checks describe the reference correctly. */
  | { readonly kind: 'reference' }
  | {
      readonly kind: 'caught';
      readonly by: string;
      readonly message: string;
      readonly gap: string;
      readonly violates: string | null;
    };

/** @returns how the result differs from the expectation; null if it matches */
export function checkExpectation(expectation: Expectation, result: GradeResult): string | null {
  if (result.obstacle !== null) return `${result.obstacle.title}: ${result.obstacle.details.join(' ')}`;
  switch (expectation.kind) {
    case 'starter':
      return checkStarter(result);
    case 'on the way':
      return checkPartialAnswer(expectation.upTo, result);
    case 'slow':
      return checkSlowAnswer(expectation.openGaps, result);
    case 'step':
      return checkStepAnswer(expectation.number, result);
    case 'stopped':
      return checkStopped(expectation.step, result);
    case 'full marks':
      return checkFullMarks(result);
    case 'no failure':
      return checkNoFailure(result);
    case 'reference':
      return checkFullMarks(result) ?? result.checks.map(checkReferenceFigures).find(Boolean) ?? null;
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

function checkPartialAnswer(upTo: string, { checks, violated }: GradeResult): string | null {
  if (violated) return `an unwritten gap counts as a violation of ${violated.join(', ')}`;
  const units = checks.filter(({ layer }) => layer === 'unit');
  for (const { id, gap, state } of units) {
    const isWritten = gapNumber(gap) <= gapNumber(upTo);
    if (isWritten && state !== 'passed') return `check ${id} of gap ${gap} does not pass, so it needs a later gap`;
    if (!isWritten && state !== 'unwritten') return `check ${id} does not detect that gap ${gap} is unwritten`;
  }
  return null;
}

function checkSlowAnswer(openGaps: readonly string[], { checks }: GradeResult): string | null {
  const failed = checks.filter(({ failure }) => failure !== null);
  const unexpected = failed.find(({ cost, gap }) => cost === undefined || !openGaps.includes(gap));
  if (unexpected) return `check ${unexpected.id} fails: ${unexpected.failure?.summary}`;
  const unnoticed = openGaps.find((gap) => !failed.some((check) => check.gap === gap));
  return unnoticed === undefined ? null : `the slow body of gap ${unnoticed} meets all its budgets`;
}

function checkStepAnswer(number: number, result: GradeResult): string | null {
  const failed = firstFailure(result);
  if (failed?.failure == null) return 'it passes the next step too';
  const passedCount = result.checks.filter(({ layer, state }) => layer === 'step' && state === 'passed').length;
  if (passedCount !== number)
    return `it passes ${passedCount} steps, and then fails ${failed.id}: ${failed.failure.summary}`;
  return failed.failure.subject?.includes(NO_HARM_YET)
    ? `${failed.id} finds no run that loses a write or stalls`
    : null;
}

function checkStopped(step: string, result: GradeResult): string | null {
  const reached = stepReached(result);
  const expected = step === 'none' ? result.checks.filter(isStep).length + 1 : Number(step);
  return reached === expected ? null : `it gets as far as step ${reached}, but its header says "Step: ${step}"`;
}

const gapNumber = (gap: string): number => Number(gap.slice(3));

function checkNoFailure(result: GradeResult): string | null {
  const failed = firstFailure(result);
  if (failed?.failure) return `check ${failed.id} fails: ${failed.failure.summary}`;
  return result.checks.some(({ state }) => state === 'passed') ? null : 'no check ran';
}

function checkFullMarks(result: GradeResult): string | null {
  const problem = checkNoFailure(result);
  if (problem !== null) return problem;
  const sum = totalPoints(result.checks);
  if (sum !== result.of) return `the checks total ${sum} points, but lab.ts says ${result.of}`;
  return result.points === result.of && result.state === 'passed' ? null : `${result.points} of ${result.of} points`;
}

function checkReferenceFigures({ id, layer, cost, reached, isTruncated }: CheckResult): string | null {
  if (cost && cost.used !== cost.reference)
    return `${id} says that the reference costs ${cost.reference}, not ${cost.used}. Update \`reference\` in grade.test.ts`;
  if (isTruncated) return `${id} reaches maxStates before maxSteps. Raise maxStates, or search a smaller system`;
  if (layer === 'comparison' && reached === undefined)
    return `${id} lists no situations. List them in its options, and count them with reach()`;
  const missed = Object.entries(reached ?? {}).filter(([, count]) => count === 0);
  return missed.length === 0
    ? null
    : `${id} never reaches: ${missed.map(([situation]) => situation).join('; ')}. Make its generator produce them`;
}

function checkCaught(
  { by, message, gap, violates }: Expectation & { kind: 'caught' },
  result: GradeResult,
): string | null {
  // The differential test comes before a search, and usually finds the same bug.
  const failed = (by.startsWith('e') ? failedCheckOf('search', result) : null) ?? firstFailure(result);
  if (failed?.failure == null) return `${by} does not catch it`;
  if (failed.id !== by) return `caught by ${failed.id} (${failed.failure.summary}) instead of ${by}`;
  if (failed.isSecretSeed) return `${by} catches it only with a teacher's seeds. Make the public runs reach the bug`;
  if (!failed.failure.summary.includes(message))
    return `${by} catches it, but with "${failed.failure.summary}" instead of "${message}"`;
  const violated = failed.failure.violated ?? null;
  if (violated !== violates)
    return violated === null
      ? `${by} catches it, but not as a violation of ${violates}`
      : `${by} reports a violation of ${violated}. If the answer is unsafe, put "Violates: ${violated}" in its header`;
  const suspect = suspectedGap(result);
  return suspect === null || suspect.isGuess || suspect.gap === gap
    ? null
    : `the report points to gap ${suspect.gap}, but the bug is in ${gap}`;
}
