/** What the reports in the terminal and on the site have in common: their labels, and which failures they show. */
import {
  type CheckResult,
  type Failure,
  failedCheckOf,
  type GradeResult,
  isStep,
  type Layer,
} from '../grading/result.js';
import { stepNumberOf } from '../manifest.js';

export const LAYER_LABELS: Record<Layer, string> = {
  step: 'steps',
  types: 'types',
  unit: 'unit checks',
  simulation: 'simulated server',
  comparison: 'differential test',
  search: 'exhaustive search',
  budget: 'budget',
  benchmark: 'benchmark',
  corner: 'corner cases',
};

/** The heading of a failed check's recorded steps. */
export const TRACE_LABELS = {
  step: 'Shortest run',
  types: '',
  unit: 'Calls',
  simulation: 'Steps',
  comparison: 'Calls',
  search: 'Shortest run',
  budget: 'Steps',
  benchmark: 'Measured',
  corner: 'Calls',
} as const;

/** What a step's report adds to a violation whose run loses no write. */
export const NO_HARM_YET = 'No run has lost a write by it yet, but later steps rely on it';

/** A layer without points only has to pass for the budgets to run. */
export const formatLayerScore = (points: number, of: number): string =>
  of === 0 ? 'required, no points' : `${points} of ${of} points`;

/** A row without text is left out. */
export type Row = readonly [label: string, text: string | null];

export const resultRows = ({ subject, expected, got }: Failure): Row[] => [
  ['Checked', subject],
  ['Expected', expected],
  ['Got', got],
];

/** What follows a failed run. A step shows the harm before it names the invariant. */
export function failureRows(check: CheckResult, failure: Failure): Row[] {
  if (!isStep(check)) return resultRows(failure);
  return [
    ...resultRows({ ...failure, subject: null }),
    ['Invariant', failure.subject],
    [`Step ${stepNumberOf(check.gap)}'s rule`, check.invariant],
  ];
}

/** A shortest counterexample or a shrunk sequence, which probably shows the same bug without a server. */
export function minimalCase(result: Pick<GradeResult, 'checks'>, { layer }: CheckResult): Failure | null {
  const counterexample = failedCheckOf('search', result);
  if (layer === 'comparison') return counterexample?.failure ?? null;
  return layer === 'simulation' ? ((counterexample ?? failedCheckOf('comparison', result))?.failure ?? null) : null;
}

/** Keeps the first and last lines, and replaces the rest with a count. */
export function elideMiddle(lines: readonly string[], headCount: number, tailCount: number): string[] {
  const hidden = lines.length - headCount - tailCount;
  if (hidden <= 1) return [...lines];
  return [...lines.slice(0, headCount), `… ${hidden} more …`, ...lines.slice(-tailCount)];
}
