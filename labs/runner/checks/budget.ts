/** Budgets grade the cost of an answer in deterministic counts, such as messages or fsyncs, and never in wall time. */
import type { Cost } from '../grading/result.js';

/** Costs are compared as they are shown, so a report never seems to contradict itself. */
export const roundCost = (value: number): number => Math.round(value * 100) / 100;

export const formatCount = (value: number): string => value.toLocaleString('en-US');

export function formatCost({ unit, used, reference, limit, ideal }: Cost): string {
  const [yours, theirs] = [`${unit}: yours ${formatCount(used)}`, `reference ${formatCount(reference)}`];
  if (ideal === undefined) return `${yours}, ${theirs}, budget ${formatCount(limit)}`;
  return `${yours}, target ${formatCount(limit)};\n${theirs}, limit of the model ${formatCount(ideal)}`;
}
