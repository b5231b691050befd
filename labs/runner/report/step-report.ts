/** The report for a learner who is on a step of the capstone: the ladder, the shortest run, and only then the invariant. */
import { type CheckResult, type Failure, firstFailure, type GradeResult } from '../grading/result.js';
import { type BuildStep, stepNumberOf } from '../manifest.js';
import { formatLabeled, formatRule } from './labeled.js';
import {
  formatExpectedAndGot,
  formatHeading,
  formatLocation,
  formatNextSteps,
  joinLines,
  type ReportContext,
} from './report.js';
import { type Theme, wrap } from './theme.js';
import { formatTrace } from './trace.js';

export const isOnStep = (result: GradeResult): boolean =>
  result.obstacle === null && result.state !== 'partial run' && firstFailure(result)?.layer === 'step';

/** It needs only the steps' results, so it can be printed while the graded checks run. */
export function formatStepReportHead(result: GradeResult, context: ReportContext, theme: Theme): string {
  const check = firstFailure(result) as CheckResult;
  const failure = check.failure as Failure;
  const lines = [
    ...formatLabeled('Goal', [`${check.name} (${check.id})`], theme),
    ...(failure.unwritten
      ? [
          ...formatLabeled('Next', [`Write ${failure.unwritten.symbol} in ${context.path}.`], theme),
          ...formatLabeled('Grade on save', [`npm run lab ${context.number} watch`], theme),
        ]
      : [...formatFailure(check, failure, context, theme), ...formatNextSteps(result, check, failure, context, theme)]),
  ];
  return formatHeading(context, theme) + formatLadder(check, context, theme) + joinLines(lines);
}

export function formatStepReport(result: GradeResult, context: ReportContext, theme: Theme): string {
  const command = `npm run lab ${context.number} -- --all`;
  const points = `The last step has the graded checks, which give ${result.points} of ${result.of} points so far. To see them: ${command}`;
  const note = wrap(points, theme.terminal.width - 2).map((line) => theme.dim(`  ${line}`));
  return formatStepReportHead(result, context, theme) + joinLines(['', ...note]);
}

/** All steps, and the page of the one that the failed check belongs to. */
export function formatLadder({ gap }: CheckResult, { number, steps = [] }: ReportContext, theme: Theme): string {
  const current = stepNumberOf(gap) ?? steps.length;
  const { title, page } = steps[current - 1] as BuildStep;
  return joinLines([
    '',
    ...steps.map((step, index) => formatRung(step, index + 1, current, theme)),
    ...(current === 2 ? ['', `  Your Zab replicates. To see it run: npm run lab ${number} picture`] : []),
    '',
    formatRule(`Step ${current}: ${title}`, theme),
    '',
    ...formatLabeled('Read', [page], theme),
  ]);
}

function formatRung({ title }: BuildStep, number: number, current: number, theme: Theme): string {
  const text = `${String(number).padStart(2)}  ${title}`;
  if (number < current) return `  ${theme.good(theme.symbols.passed)} ${text}`;
  if (number === current) return `  ${theme.bad(theme.symbols.failed)} ${theme.bold(text)}`;
  return theme.dim(`  ${theme.symbols.open} ${text}`);
}

function formatFailure(check: CheckResult, failure: Failure, context: ReportContext, theme: Theme): string[] {
  return [
    ...formatTrace(check.layer, failure, { extent: 'summary', failureText: null }, theme),
    ...formatExpectedAndGot({ ...failure, subject: null }, theme),
    '',
    ...(failure.subject === null ? [] : formatLabeled('Invariant', [failure.subject], theme)),
    ...formatLabeled('This step', [check.invariant], theme),
    ...formatLocation(failure, context, theme),
  ];
}
