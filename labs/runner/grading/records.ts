/** Personal bests, for the terminal and the site's editor. */
import { formatCount, isBetter, isMissedChallenge } from '../checks/budget.js';
import type { CheckResult, Cost } from './result.js';

/** The best figure so far, by check ID. */
export type Bests = Readonly<Record<string, number>>;

type MeasuredCheck = CheckResult & { readonly cost: Cost };

/** An answer is ranked even if it misses a target, but only if it is correct: incorrect code can be arbitrarily fast. */
export function rankedChecks(checks: readonly CheckResult[]): MeasuredCheck[] {
  if (checks.some(({ state, cost }) => state !== 'passed' && cost === undefined)) return [];
  return checks.filter((check): check is MeasuredCheck => check.cost !== undefined);
}

/** Checks with the same name measure the same workload, and the first one stands for it. */
const workloadsOf = (checks: readonly CheckResult[]): MeasuredCheck[] =>
  rankedChecks(checks).filter(
    (check, _, all) => check.cost.ideal !== undefined && check === all.find(({ name }) => name === check.name),
  );

export function withNewBests(bests: Bests, checks: readonly CheckResult[]): Bests {
  const improved = workloadsOf(checks).filter(({ id, cost }) => !isAsGood(cost, bests[id]));
  return { ...bests, ...Object.fromEntries(improved.map(({ id, cost }) => [id, cost.used])) };
}

const isAsGood = (cost: Cost, best: number | undefined): boolean =>
  typeof best === 'number' && !isBetter(cost, cost.used, best);

/** @param bests those before this run */
export function describeRecords(bests: Bests, checks: readonly CheckResult[]): string[] {
  return workloadsOf(checks).flatMap((check) => {
    const { id, cost } = check;
    const best = bests[id];
    const remarks = [
      typeof best === 'number' &&
        (isAsGood(cost, best) ? `Your best is ${formatCount(best)}.` : `A new best, after ${formatCount(best)}.`),
      isBetter(cost, cost.used, cost.reference) && 'You beat the reference.',
      cost.isChallenge && !isMissedChallenge(check) && 'You have met the challenge.',
    ].filter(Boolean);
    return remarks.length === 0 ? [] : [`${id}: ${formatCount(cost.used)}. ${remarks.join(' ')}`];
  });
}
