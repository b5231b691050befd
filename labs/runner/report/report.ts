/**
 * Formats the report that a learner reads: the score, then the first failure with its invariant, the calls made, the
 * expected and actual results, a sequence diagram, and the command to reproduce it.
 */

import { formatCount, isMissedChallenge } from '../checks/budget.js';
import { describeViolations } from '../grading/cap.js';
import type { Place } from '../grading/place.js';
import { type Bests, describeRecords } from '../grading/records.js';
import {
  type CheckResult,
  earnedPoints,
  type Failure,
  firstFailure,
  type GradeResult,
  isStep,
  LAYERS,
  type Layer,
  publicSeedOf,
  suspectedGap,
  type Trace,
  totalPoints,
} from '../grading/result.js';
import type { UnwrittenGap } from '../grading/unwritten.js';
import { type BuildStep, topicName } from '../manifest.js';
import { formatLabeled, formatRule, labeledWidth } from './labeled.js';
import { failureRows, formatLayerScore, LAYER_LABELS, minimalCase, type Row, resultRows } from './outline.js';
import { type Theme, truncate, wrap } from './theme.js';
import { formatTrace, type TraceOptions } from './trace.js';

export interface ReportContext {
  /** `Session buckets`. */
  readonly title: string;
  /** `11`, as typed on the command line. */
  readonly number: string;
  /** `labs/11-session-buckets/expiry-queue.ts`. */
  readonly path: string;
  /** The text of the learner's file, for excerpts. */
  readonly source: string;
  /** Whether the file belongs to the client, so that no server runs it. */
  readonly isClientSide?: boolean | undefined;
  /** False if no server runs the file. */
  readonly hasServer?: boolean;
  /** Whether the lab has a demo with real servers. */
  readonly hasDemo?: boolean;
  /** Whether real processes can run the file, so that it can be benchmarked. */
  readonly hasBench?: boolean;
  /** The capstone's, each with the path of its page. */
  readonly steps?: readonly BuildStep[] | undefined;
  /** Keyed by gap ID. */
  readonly gapTitles: ReadonlyMap<string, string>;
  /** The learner's, after this run. */
  readonly place: Place;
  /** The hints of that place. */
  readonly hints: { readonly shown: number; readonly total: number };
  /** The learner's, before this run. */
  readonly bests?: Bests | undefined;
  /** The cost of an fsync in an experiment. */
  readonly fsyncMs?: number | undefined;
  /** Omits the points of a failed run of the capstone, which stops early, and so may be far from the grade. */
  readonly hidesPoints?: boolean;
  /** Omits the next steps, because the reader is not working on this lab. */
  readonly isDemonstration?: boolean;
  /** Shows a requested run in full, however long it is. */
  readonly showsFullRun?: boolean;
  /** The file to which a requested run is written in full. */
  readonly replayFile?: string;
}

export function formatReport(result: GradeResult, context: ReportContext, theme: Theme): string {
  return joinLines([
    '',
    heading(context, theme),
    '',
    ...formatScore(result, context, theme),
    ...formatProblem(result, context, theme),
  ]);
}

export const formatScore = (result: GradeResult, context: ReportContext, theme: Theme): string[] => [
  ...formatTable(result, theme),
  ...formatRecords(result, context, theme),
  ...(result.state === 'partial run' ? [] : ['', ...formatVerdict(result, context, theme)]),
  ...formatViolations(result, theme),
];

export const formatHeading = (context: ReportContext, theme: Theme): string => joinLines(['', heading(context, theme)]);

/** The start of the report, printed when the unit checks have passed and the simulation starts. */
export function formatReportHead(result: GradeResult, context: ReportContext, theme: Theme): string {
  return joinLines([
    '',
    heading(context, theme),
    '',
    ...formatLayer('step', result, theme),
    ...formatLayer('unit', result, theme),
    ...formatLayer('types', result, theme),
  ]);
}

/**
 * A failure in a slow layer, printed while the later checks still run. They may name another gap, so this names none.
 */
export const formatEarlyFailure = (check: CheckResult, context: ReportContext, theme: Theme): string =>
  joinLines([
    '',
    formatRule(`${check.id} fails`, theme),
    '',
    ...formatWhatFailed(check, check.failure as Failure, 'summary', context, theme),
    '',
    theme.dim('  The remaining checks are running, and may find a smaller case.'),
  ]);

/** The rest of the report after `formatEarlyFailure`. */
export function formatReportTail(result: GradeResult, context: ReportContext, theme: Theme): string {
  const check = firstFailure(result);
  return joinLines([
    '',
    formatRule('Result', theme),
    '',
    ...formatTable(result, theme),
    '',
    ...formatVerdict(result, context, theme),
    ...formatViolations(result, theme),
    ...(result.obstacle === null && check?.failure
      ? ['', formatFailureRule(result, check, theme), ...formatNextSteps(result, check, check.failure, context, theme)]
      : formatProblem(result, context, theme)),
  ]);
}

/** The type check's result, appended to a report that was printed before it finished. */
export function formatTypesReport(result: GradeResult, context: ReportContext, theme: Theme): string {
  const isObstacle = result.layers.types === 'failed';
  return joinLines([
    '',
    ...formatLayer('types', result, theme),
    ...(isObstacle ? formatProblem(result, context, theme) : []),
  ]);
}

export const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line.trimEnd()}\n`).join('');

const heading = ({ number, title }: ReportContext, theme: Theme): string => theme.bold(`Lab ${number}  ${title}`);

// -------------------------------------------------------------------------------------------------- table

/** A passing layer takes one line. Failing layers and layers that measure something list each check. */
const formatTable = (result: GradeResult, theme: Theme): string[] =>
  LAYERS.flatMap((layer) => formatLayer(layer, result, theme));

function formatLayer(layer: Layer, result: GradeResult, theme: Theme): string[] {
  const state = result.layers[layer];
  const isPartial = result.state === 'partial run';
  const checks = result.checks.filter((check) => check.layer === layer && !(isPartial && check.state === 'not run'));
  const isOptional = isPartial || layer === 'comparison';
  if (state === 'none' || (isOptional && checks.length === 0) || (layer === 'types' && state === 'not run')) return [];
  const symbol = {
    passed: theme.good(theme.symbols.passed),
    failed: theme.bad(theme.symbols.failed),
    'not run': theme.dim(theme.symbols.open),
  }[state];
  const heading = `  ${symbol} ${LAYER_LABELS[layer].padEnd(18)}`;
  if (checks.length === 0 || checks.every((check) => check.state === 'not run')) {
    return [layer === 'types' ? heading : `${heading}${theme.dim('not run yet')}`];
  }
  const total = totalPoints(checks);
  const score = layer === 'budget' && total === 0 ? 'no points' : formatLayerScore(earnedPoints(checks), total);
  const isExpanded = state !== 'passed' || checks.some(({ measured }) => measured !== undefined) || isPartial;
  return [`${heading}${score}`, ...(isExpanded ? checks.flatMap((check) => formatCheck(check, theme)) : [])];
}

function formatCheck(check: CheckResult, theme: Theme): string[] {
  const { id, gap, name, points, state, measured } = check;
  const { symbols, terminal } = theme;
  const symbol = {
    passed: theme.good(symbols.passed),
    failed: theme.bad(symbols.failed),
    unwritten: theme.warn(symbols.open),
    'not run': theme.dim(symbols.open),
  }[isMissedChallenge(check) ? 'not run' : state];
  const score = points === 0 ? '' : `${state === 'passed' ? points : 0}/${points}`;
  const left = `      ${symbol} ${theme.dim(id.padEnd(3))} ${gap}  `;
  const availableWidth = terminal.width - 6 - symbols.open.length - 8 - gap.length - score.length - 1;
  const lines = wrap(name, availableWidth);
  const first = `${left}${(lines[0] ?? '').padEnd(availableWidth)} ${state === 'passed' ? score : theme.dim(score)}`;
  const rest = [...lines.slice(1), ...(measured ? wrap(measured, availableWidth) : []).map(theme.dim)];
  return [first, ...rest.map((line) => `${' '.repeat(18)}${line}`)];
}

// ------------------------------------------------------------------------------------------------ verdict

function formatRecords(result: GradeResult, context: ReportContext, theme: Theme): string[] {
  if (context.isDemonstration || result.state === 'partial run' || result.obstacle !== null) return [];
  const lines = describeRecords(context.bests ?? {}, result.checks);
  return lines.length === 0 ? [] : ['', ...formatLabeled('Records', lines, theme)];
}

function formatVerdict(result: GradeResult, context: ReportContext, theme: Theme): string[] {
  const sum = `${result.points} of ${result.of} points`;
  const { path } = context;
  switch (result.state) {
    case 'passed': {
      const fits = `  ${sum}. Graded file: ${path}.`.length <= theme.terminal.width;
      return [
        `  ${theme.good(theme.bold(sum))}. Graded file:${fits ? ' ' : '\n  '}${path}.`,
        ...(context.isDemonstration ? [] : ['', ...formatLabeled('Next', nextStepsAfterPass(context), theme)]),
      ];
    }
    case 'expected start': {
      const gaps = new Set(result.checks.map(({ gap }) => gap)).size;
      const isSlow = result.layers.budget === 'failed';
      const task = isSlow ? 'It is correct, but slow. Edit' : `Fill the ${gaps === 1 ? 'gap' : `${gaps} gaps`} in`;
      return [`  ${theme.bold(sum)}, as expected for the starter. ${task}`, `  ${theme.name(path)}`];
    }
    case 'refused':
      return [`  ${theme.bad(theme.bold('0 points'))}: the file was rejected.`];
    case 'partial run':
      return [];
    default:
      return [context.hidesPoints ? formatGradeCommand(context, theme) : `  ${theme.bold(sum)}`];
  }
}

export const formatGradeCommand = ({ number }: ReportContext, theme: Theme): string =>
  theme.dim(`  To run all graded checks, and see your points: npm run lab ${number} -- --all`);

function formatViolations(result: GradeResult, theme: Theme): string[] {
  const { violated, pointsBeforeCap } = result;
  if (violated === undefined) return [];
  const cap = `An unsafe answer earns at most half of the points, although its checks add up to ${pointsBeforeCap}.`;
  const isCapShown = pointsBeforeCap !== undefined && result.state !== 'partial run';
  return ['', ...formatLabeled('Unsafe', [...describeViolations(result), ...(isCapShown ? [cap] : [])], theme)];
}

const nextStepsAfterPass = ({
  number,
  isClientSide,
  hasServer = !isClientSide,
  hasDemo,
  hasBench,
}: ReportContext): string[] => [
  `npm run lab ${number} solution   read the explained solution`,
  ...(hasServer ? [`npm run lab ${number} serve      run a real server with your file`] : []),
  ...(hasBench ? [`npm run lab ${number} bench      compare its speed with the reference's`] : []),
  ...(isClientSide && hasDemo ? [`npm run lab ${number} picture    run your client with a real server`] : []),
  `npm run lab ${'finale'.padEnd(number.length + ' solution'.length)}   run an ensemble with all your files`,
  `npm run lab ${' '.repeat(number.length + ' solution'.length)}   choose the next lab`,
];

// ------------------------------------------------------------------------------------------------ problem

function formatProblem(result: GradeResult, context: ReportContext, theme: Theme): string[] {
  const { obstacle } = result;
  if (obstacle !== null) {
    return [
      '',
      formatRule(obstacle.title, theme),
      '',
      ...obstacle.details.flatMap((line) => formatDetail(line, theme)).map((line) => `  ${line}`),
    ];
  }
  const check = firstFailure(result);
  if (check?.failure?.unwritten) return formatUnwritten(check, check.failure.unwritten, result, context, theme);
  if (check?.failure) return formatFailure(result, check, check.failure, context, theme);
  const traced = result.checks.find(({ trace }) => trace !== undefined);
  return traced?.trace ? formatPassingCheck(traced, traced.trace, context, theme) : [];
}

/** Source lines are truncated instead of wrapped, so that the carets under them line up. */
const formatDetail = (line: string, { terminal }: Theme): string[] =>
  line.startsWith(' ') ? [truncate(line, terminal.width - 2)] : wrap(line, terminal.width - 2);

/** Names the function that was reached, because a gap with several functions may be partly written. */
function formatUnwritten(
  { name, id }: CheckResult,
  { id: gap, symbol }: UnwrittenGap,
  { state }: GradeResult,
  context: ReportContext,
  theme: Theme,
): string[] {
  const { number, path, gapTitles } = context;
  const description = `Gap ${gap} (${gapTitles.get(gap) ?? ''}): ${symbol} is not written yet.`;
  const directions = `Search for "${gap}" in ${path}. The doc comment there specifies what to implement.`;
  const label = state === 'expected start' ? 'Start with' : 'Next';
  return [
    '',
    ...formatLabeled(label, [`${description} ${directions}`], theme),
    ...formatLabeled('Goal', [`${name} (${id})`], theme),
    ...formatLabeled('Grade on save', [`npm run lab ${number} watch`], theme),
    ...formatHints(context, theme),
  ];
}

function formatFailure(
  result: GradeResult,
  check: CheckResult,
  failure: Failure,
  context: ReportContext,
  theme: Theme,
): string[] {
  // A partial run means that the check was requested with --check.
  const extent = result.state === 'partial run' ? replayExtent(context) : 'summary';
  return [
    '',
    formatFailureRule(result, check, theme),
    '',
    ...formatWhatFailed(check, failure, extent, context, theme),
    ...formatNextSteps(result, check, failure, context, theme),
  ];
}

const replayExtent = ({ showsFullRun }: ReportContext): TraceOptions['extent'] => (showsFullRun ? 'whole' : 'replay');

function formatFailureRule(result: GradeResult, { id }: CheckResult, theme: Theme): string {
  const suspect = suspectedGap(result);
  return formatRule(`${id}  ${suspect?.isGuess ? 'possibly ' : ''}${topicName(suspect?.gap ?? '')}`, theme);
}

export function formatWhatFailed(
  check: CheckResult,
  failure: Failure,
  extent: TraceOptions['extent'],
  context: ReportContext,
  theme: Theme,
): string[] {
  const failureText = [failure.subject, failure.expected, failure.got].join(' ');
  const options = { extent, failureText, replayFile: context.replayFile };
  const goal: Row[] = isStep(check)
    ? [['Goal', `${check.name} (${check.id})`]]
    : [
        ['Check', check.name],
        ['Invariant', check.invariant],
      ];
  return [
    ...formatRows(goal, theme),
    ...formatTrace(check.layer, { ...failure, seed: publicSeedOf(check) }, options, theme),
    '',
    ...formatRows(failureRows(check, failure), theme),
    ...formatTimeline(check, theme),
    ...formatLocation(failure, context, theme),
  ];
}

function formatTimeline({ timeline }: CheckResult, theme: Theme): string[] {
  if (timeline === undefined) return [];
  const lanes = timeline.lanes.flatMap(({ name, levels, note }) => {
    const bars = levels.slice(0, labeledWidth(theme)).replace(/\d/g, (level) => theme.symbols.levels.charAt(+level));
    return [...formatLabeled(name, [bars], theme, theme.name), ...formatLabeled('', [note], theme)];
  });
  return ['', ...formatLabeled('Timeline', [timeline.caption], theme), '', ...lanes];
}

export function formatNextSteps(
  result: GradeResult,
  check: CheckResult,
  failure: Failure,
  context: ReportContext,
  theme: Theme,
): string[] {
  const minimal = formatMinimalCase(minimalCase(result, check), theme);
  if (context.isDemonstration) return minimal;
  const command = `npm run lab ${context.number}`;
  const fsyncFlag = context.fsyncMs === undefined ? '' : ` --fsync-ms ${context.fsyncMs}`;
  const stepFlag = failure.stopTicks === undefined ? '' : '   (to stop at a step, add -- --step N)';
  return [
    ...minimal,
    '',
    ...formatLabeled('Reproduce', [`${formatReplayCommand(context.number, check)}${fsyncFlag}`], theme),
    ...(failure.isPlayable ? formatLabeled('Watch it', [`${command} view`], theme) : []),
    ...(check.layer === 'benchmark' ? [] : formatLabeled('Debug it', [`${command} debug${stepFlag}`], theme)),
    ...(check.cornerCase ? formatLabeled('Hint', [check.cornerCase], theme) : formatHints(context, theme)),
  ];
}

export function formatReplayCommand(labNumber: string, check: CheckResult): string {
  const seed = publicSeedOf(check);
  return `npm run lab ${labNumber} -- --check ${check.id}${seed === null ? '' : ` --seed ${seed}`}`;
}

function formatRows(rows: readonly Row[], theme: Theme): string[] {
  const styles: Record<string, (text: string) => string> = { Expected: theme.good, Got: theme.bad };
  return rows.flatMap(([label, text]) => (text === null ? [] : formatLabeled(label, [text], theme, styles[label])));
}

function formatMinimalCase(failure: Failure | null, theme: Theme): string[] {
  if (!failure) return [];
  return ['', ...formatLabeled('Minimal case', failure.sent, theme), '', ...formatRows(resultRows(failure), theme)];
}

/** Formats a passing check whose trace was requested. */
function formatPassingCheck(check: CheckResult, trace: Trace, context: ReportContext, theme: Theme): string[] {
  return [
    '',
    formatRule(`${check.id}  ${topicName(check.gap)}`, theme),
    '',
    ...formatLabeled('Check', [check.name], theme),
    ...formatLabeled('Invariant', [check.invariant], theme),
    ...formatTrace(
      check.layer,
      trace,
      { extent: replayExtent(context), failureText: null, replayFile: context.replayFile },
      theme,
    ),
    ...formatTimeline(check, theme),
    ...formatReached(check, theme),
    '',
    `  ${isMissedChallenge(check) ? 'The challenge is still open. It has no points.' : theme.good('The check passes.')}`,
  ];
}

function formatReached({ reached = {} }: CheckResult, theme: Theme): string[] {
  const lines = Object.entries(reached).map(([situation, count]) => `${situation}: ${formatCount(count)}`);
  return lines.length === 0 ? [] : ['', ...formatLabeled('Reached', lines, theme)];
}

function formatLocation({ place }: Failure, { source, path }: ReportContext, theme: Theme): string[] {
  if (place === null) return [];
  const all = source.split('\n');
  const from = Math.max(0, place.line - 3);
  const lines = all.slice(from, place.line + 2).map((text, index) => {
    const number = from + index + 1;
    const line = truncate(
      `${number === place.line ? '>' : ' '} ${String(number).padStart(4)} | ${text}`,
      theme.terminal.width - 4,
    );
    return number === place.line ? theme.bold(line) : theme.dim(line);
  });
  return [
    '',
    ...formatLabeled('In your file', [`${path}:${place.line}`], theme),
    '',
    ...lines.map((line) => `    ${line}`),
  ];
}

function formatHints({ number, place, hints: { shown, total } }: ReportContext, theme: Theme): string[] {
  const topic = topicName(place.gap ?? '');
  if (total === 0) return [];
  const next =
    shown < total
      ? `npm run lab ${number} hint   (hint ${shown + 1} of ${total} for ${topic})`
      : `you have seen all ${total} hints for ${topic}`;
  return formatLabeled('Next hint', [next], theme);
}
