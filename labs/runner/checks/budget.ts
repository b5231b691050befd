/** Budgets grade the cost of an answer in deterministic counts, such as messages or fsyncs, and never in wall time. */
import type { CheckResult, Cost } from '../grading/result.js';

/** Costs are compared as they are shown, so a report never seems to contradict itself. */
export const roundCost = (value: number): number => Math.round(value * 100) / 100;

export const formatCount = (value: number): string => value.toLocaleString('en-US');

export const isBetter = ({ isMinimum }: Cost, figure: number, other: number): boolean =>
  isMinimum ? figure > other : figure < other;

/** Such a check passes all the same. */
export const isMissedChallenge = ({ cost }: CheckResult): boolean =>
  cost?.isChallenge === true && isBetter(cost, cost.limit, cost.used);

export function formatCost({ unit, used, reference, limit, ideal }: Cost): string {
  const [yours, theirs] = [`${unit}: yours ${formatCount(used)}`, `reference ${formatCount(reference)}`];
  if (ideal === undefined) return `${yours}, ${theirs}, budget ${formatCount(limit)}`;
  return `${yours}, target ${formatCount(limit)};\n${theirs}, limit of the model ${formatCount(ideal)}`;
}
