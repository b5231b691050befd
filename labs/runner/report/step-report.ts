/** The report for a learner who is on a step of the capstone: the ladder, the shortest run, and only then the invariant. */
import { describeRegression } from '../grading/place.js';
import { type CheckResult, type Failure, firstFailure, type GradeResult } from '../grading/result.js';
import { type BuildStep, stepNumberOf } from '../manifest.js';
import { formatLabeled, formatRule } from './labeled.js';
import {
  formatGradeCommand,
  formatHeading,
  formatNextSteps,
  formatReport,
  formatScore,
  formatWhatFailed,
  joinLines,
  type ReportContext,
} from './report.js';
import type { Theme } from './theme.js';

export const isOnStep = (result: GradeResult): boolean =>
  result.obstacle === null && result.state !== 'partial run' && firstFailure(result)?.layer === 'step';

/** The report of the step that fails, or else the ordinary one. */
export function formatFinalReport(result: GradeResult, context: ReportContext, theme: Theme): string {
  if (!isOnStep(result)) return formatReport(result, context, theme);
  const check = firstFailure(result) as CheckResult;
  const grade = context.hidesPoints
    ? [formatGradeCommand(context, theme)]
    : [formatRule('Grade', theme), '', ...formatScore(result, context, theme)];
  const lines = [...formatFailure(result, check, context, theme), '', ...grade];
  return formatHeading(context, theme) + formatLadder(check, context, theme) + joinLines(lines);
}

/** All steps, and the page of the one that the learner is on. */
export function formatLadder(failed: CheckResult, { number, steps = [], place }: ReportContext, theme: Theme): string {
  const failing = stepNumberOf(failed.gap) ?? steps.length;
  const { title, page } = steps[place.step - 1] as BuildStep;
  const regression = describeRegression(failed, place);
  const isFirstSuccess = failing === 2 && regression === null;
  return joinLines([
    '',
    ...steps.map((step, index) => formatRung(step, index + 1, failing, place.step, theme)),
    ...(isFirstSuccess ? ['', `  Your Zab replicates. To see it run: npm run lab ${number} picture`] : []),
    '',
    formatRule(`Step ${place.step}: ${title}`, theme),
    '',
    ...formatLabeled('Read', [page], theme),
    ...(regression === null ? [] : formatLabeled('Regression', [regression], theme, theme.warn)),
  ]);
}

function formatRung({ title }: BuildStep, number: number, failing: number, current: number, theme: Theme): string {
  const text = `${String(number).padStart(2)}  ${title}`;
  const { passed, failed, open } = theme.symbols;
  const symbol = number === failing ? theme.bad(failed) : number < failing ? theme.good(passed) : theme.dim(open);
  if (number === current) return `  ${symbol} ${theme.bold(text)}  (you are here)`;
  return `  ${symbol} ${number < current ? text : theme.dim(text)}`;
}

function formatFailure(result: GradeResult, check: CheckResult, context: ReportContext, theme: Theme): string[] {
  const failure = check.failure as Failure;
  if (failure.unwritten === undefined) {
    return [
      ...formatWhatFailed(check, failure, 'summary', context, theme),
      ...formatNextSteps(result, check, failure, context, theme),
    ];
  }
  return [
    ...formatLabeled('Goal', [`${check.name} (${check.id})`], theme),
    ...formatLabeled('Next', [`Write ${failure.unwritten.symbol} in ${context.path}.`], theme),
    ...formatLabeled('Grade on save', [`npm run lab ${context.number} watch`], theme),
  ];
}
