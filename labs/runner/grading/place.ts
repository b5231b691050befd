/** Where a learner is in a lab, for the terminal and the site: the capstone's step, and whose hints come next. */
import { stepId, stepNumberOf } from '../manifest.js';
import { type CheckResult, firstFailure, type GradeResult, isStep, suspectedGap } from './result.js';

type Checks = Pick<GradeResult, 'checks'>;

export interface Place {
  /** The furthest step that the learner has reached. It stays 1 in a lab without steps. */
  readonly step: number;
  /** The ID of the gap or step that `hint` defaults to. */
  readonly gap: string | null;
}

export const FIRST_PLACE: Place = { step: 1, gap: null };

/** The first step that a file does not pass, or else the last one; null if the result does not tell. */
export function stepReached({ checks }: Checks): number | null {
  const steps = checks.filter(isStep);
  const open = steps.find(({ state }) => state !== 'passed');
  if (steps.length === 0 || open?.state === 'not run') return null;
  return (open === undefined ? steps.length : steps.indexOf(open)) + 1;
}

/** A mistake that breaks an earlier step does not send the learner back. Only the starter does. */
export function placeAfter(result: Checks, previous: Place): Place {
  const failed = firstFailure(result);
  const reached = stepReached(result);
  const step = failed?.state === 'unwritten' ? 1 : Math.max(previous.step, reached ?? 1);
  const gap = stepId(step);
  // A single check does not show which step a file is on.
  const isOnStep = reached === null ? previous.gap === gap : result.checks.some((check) => check.gap === gap);
  if (isOnStep) return { step, gap };
  const suspect = suspectedGap(result)?.gap ?? null;
  // The last step has no hints of its own, so a regression leaves it those of the gap that was open.
  return { step, gap: failed !== null && isStep(failed) ? (previous.gap ?? suspect) : (suspect ?? previous.gap) };
}

/** Explains why the report of a step shows the check of an earlier one; null if it does not. */
export function describeRegression({ gap }: CheckResult, { step }: Place): string | null {
  const earlier = stepNumberOf(gap);
  if (earlier === null || earlier >= step) return null;
  return `Step ${earlier} passed before, and fails now. Look first at what you have changed since then.`;
}
