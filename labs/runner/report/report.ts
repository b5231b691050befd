/**
 * A graded run as a learner reads it: where they stand, then the first thing that is wrong, so that it can be mended:
 * what must hold, what was done, what should have come, what came, the run as a picture, how to run it again.
 */

import {
  type CheckResult,
  type Failure,
  failedComparison,
  firstFailure,
  type GradeResult,
  LAYERS,
  type Layer,
  suspectedGap,
  type Trace,
} from '../grading/result.js';
import type { UnwrittenGap } from '../grading/unwritten.js';
import { selectEntries } from './diagram-selection.js';
import { elideMiddle } from './format-value.js';
import { formatSequenceDiagram } from './sequence-diagram.js';
import { type Theme, truncate, wrap } from './theme.js';

export interface ReportContext {
  /** `Session buckets`. */
  readonly title: string;
  /** `11`: what is typed. */
  readonly number: string;
  /** `labs/11-session-buckets/expiry-queue.ts`. */
  readonly path: string;
  /** The learner's file, for the lines around a place. */
  readonly source: string;
  /** No server has the file in it. */
  readonly isClientSide?: boolean | undefined;
  /** Real servers can show what the file does. */
  readonly hasDemo?: boolean;
  /** Titles of the gaps, by their ids. */
  readonly gapTitles: ReadonlyMap<string, string>;
  /** Hints for the gap of the first failure: how many were shown, and how many there are. */
  readonly hints: { readonly shown: number; readonly total: number };
  /** Seeds are the teacher's. */
  readonly hidesSeeds?: boolean;
  /** Nobody is to mend it: what to do next is left out. */
  readonly isDemonstration?: boolean;
  /** A run that was asked for is shown from beginning to end, however long it is. */
  readonly showsFullRun?: boolean;
}

const INDENT = 13;

/** So much of a run is shown with a failure, */
const SHORT_DIAGRAM_LIMITS = { first: 3, last: 4, relevant: 10 };
/** and so much when it was asked for. */
const LONG_DIAGRAM_LIMITS = { first: 40, last: 60, relevant: 100 };

export function formatReport(result: GradeResult, context: ReportContext, theme: Theme): string {
  return joinLines([
    '',
    heading(context, theme),
    '',
    ...formatTable(result, theme),
    ...(result.state === 'partial run' ? [] : ['', ...formatVerdict(result, context, theme)]),
    ...formatProblem(result, context, theme),
  ]);
}

/** How the report begins, when the unit checks have passed and the simulation begins. */
export function formatReportHead(result: GradeResult, context: ReportContext, theme: Theme): string {
  return joinLines([
    '',
    heading(context, theme),
    '',
    ...formatLayer('unit', result, theme),
    ...formatLayer('types', result, theme),
  ]);
}

/** What follows a report that was shown before the types were known. */
export function formatTypesReport(result: GradeResult, context: ReportContext, theme: Theme): string {
  const isObstacle = result.layers.types === 'failed';
  return joinLines([
    '',
    ...formatLayer('types', result, theme),
    ...(isObstacle ? formatProblem(result, context, theme) : []),
  ]);
}

const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line.trimEnd()}\n`).join('');

const heading = ({ number, title }: ReportContext, theme: Theme): string => theme.bold(`Lab ${number}  ${title}`);

// -------------------------------------------------------------------------------------------------- table

const LAYER_LABELS: Record<Layer, string> = {
  types: 'types',
  unit: 'unit checks',
  simulation: 'simulated server',
  comparison: 'beside our answer',
  benchmark: 'benchmark',
};

/** A layer that passed is one line; what fails, and what was measured, is shown check by check. */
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
  const sum = (results: readonly CheckResult[]): number => results.reduce((total, { points }) => total + points, 0);
  const score = `${sum(checks.filter((check) => check.state === 'passed'))} of ${sum(checks)} points`;
  const isExpanded = state !== 'passed' || layer === 'benchmark' || isPartial;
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
  }[state];
  const score = `${state === 'passed' ? points : 0}/${points}`;
  const left = `      ${symbol} ${theme.dim(id.padEnd(3))} ${gap}  `;
  const availableWidth = terminal.width - 6 - symbols.open.length - 12 - score.length - 1;
  const lines = wrap(name, availableWidth);
  const first = `${left}${(lines[0] ?? '').padEnd(availableWidth)} ${state === 'passed' ? score : theme.dim(score)}`;
  const rest = [...lines.slice(1), ...(measured ? wrap(measured, availableWidth) : []).map(theme.dim)];
  return [first, ...rest.map((line) => `${' '.repeat(18)}${line}`)];
}

// ------------------------------------------------------------------------------------------------ verdict

function formatVerdict(result: GradeResult, context: ReportContext, theme: Theme): string[] {
  const sum = `${result.points} of ${result.of} points`;
  const { path } = context;
  switch (result.state) {
    case 'passed':
      return [
        `  ${theme.good(theme.bold(sum))}. All of it ran on ${path}.`,
        ...(context.isDemonstration ? [] : ['', ...formatLabeled('Next', nextStepsAfterPass(context), theme)]),
      ];
    case 'expected start': {
      const gaps = new Set(result.checks.map(({ gap }) => gap)).size;
      return [
        `  ${theme.bold(sum)}, the expected start: ${gaps} ${gaps === 1 ? 'gap is' : 'gaps are'} waiting for you in`,
        `  ${theme.name(path)}`,
      ];
    }
    case 'refused':
      return [`  ${theme.bad(theme.bold('0 points'))}: the file was refused.`];
    case 'partial run':
      return [];
    default:
      return [`  ${theme.bold(sum)}`];
  }
}

const nextStepsAfterPass = ({ number, isClientSide, hasDemo }: ReportContext): string[] => [
  `npm run lab ${number} solution   how we did it, and why`,
  ...(isClientSide ? [] : [`npm run lab ${number} serve      a real server on your file`]),
  ...(isClientSide && hasDemo ? [`npm run lab ${number} picture    your client with a real server`] : []),
  `npm run lab ${'finale'.padEnd(number.length + ' solution'.length)}   three servers on all your files`,
  `npm run lab ${' '.repeat(number.length + ' solution'.length)}   the next lab`,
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
  if (check?.failure?.unwritten) return unwritten(check, check.failure.unwritten, result, context, theme);
  if (check?.failure) return formatFailure(result, check, check.failure, context, theme);
  const traced = result.checks.find(({ trace }) => trace !== undefined);
  return traced?.trace ? shown(traced, traced.trace, context, theme) : [];
}

/** A line of a source is cut rather than broken, so that a sign under it stays under its place. */
const formatDetail = (line: string, { terminal }: Theme): string[] =>
  line.startsWith(' ') ? [truncate(line, terminal.width - 2)] : wrap(line, terminal.width - 2);

/** By the function that was reached: of a gap with several, some may be written. */
function unwritten(
  { name, id }: CheckResult,
  { id: gap, symbol }: UnwrittenGap,
  { state }: GradeResult,
  context: ReportContext,
  theme: Theme,
): string[] {
  const { number, path, gapTitles } = context;
  const description = `Gap ${gap}, ${(gapTitles.get(gap) ?? '').toLowerCase()}: ${symbol} is not written yet.`;
  const directions = `Search for "${gap}" in ${path}; the comment above it says what it has to do.`;
  const label = state === 'expected start' ? 'Begin with' : 'Next';
  return [
    '',
    ...formatLabeled(label, [`${description} ${directions}`], theme),
    ...formatLabeled('It passes', [`when ${name} (${id})`], theme),
    ...formatLabeled('On every save', [`npm run lab ${number} watch`], theme),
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
  const { id, layer, name, invariant } = check;
  const { subject, expected, got, printed } = failure;
  // The run was asked for.
  const isReplay = result.state === 'partial run';
  const suspect = suspectedGap(result);
  return [
    '',
    formatRule(`${id}  ${suspect?.isGuess ? 'perhaps ' : ''}gap ${suspect?.gap}`, theme),
    '',
    ...formatLabeled('Check', [name], theme),
    ...formatLabeled('Must hold', [invariant], theme),
    ...(failure.diagram.length === 0 && failure.sent.length > 0 ? ['', ...formatCalls(check, failure, theme)] : []),
    ...(failure.diagram.length > 0
      ? ['', ...formatRun(failure, [subject, expected, got].join(' '), context, theme, isReplay)]
      : []),
    ...formatExpectedAndGot(failure, theme),
    ...(layer === 'simulation' ? formatMinimalRepro(result, theme) : []),
    ...place(failure, context, theme),
    ...(printed === ''
      ? []
      : ['', ...formatLabeled('Printed', elideMiddle(printed.trimEnd().split('\n'), 6, 4), theme)]),
    ...(context.isDemonstration
      ? []
      : ['', ...formatLabeled('Run it again', [replayCommand(check, failure, context)], theme)]),
    ...(context.isDemonstration ? [] : formatHints(context, theme)),
  ];
}

function formatExpectedAndGot({ subject, expected, got }: Failure, theme: Theme): string[] {
  return [
    ...(subject === null ? [] : ['', ...formatLabeled('Looked at', [subject], theme)]),
    ...(expected === null
      ? []
      : [...(subject === null ? [''] : []), ...formatLabeled('Expected', [expected], theme, theme.good)]),
    ...(got === null ? [] : [...(expected === null ? [''] : []), ...formatLabeled('Got', [got], theme, theme.bad)]),
  ];
}

/** The calls by which the same mistake shows, most likely, without a server around it. */
function formatMinimalRepro(result: GradeResult, theme: Theme): string[] {
  const compared = failedComparison(result);
  if (compared?.failure == null) return [];
  const { failure } = compared;
  return ['', ...formatLabeled('In short', failure.sent, theme), ...formatExpectedAndGot(failure, theme)];
}

const TRACE_LABELS = {
  types: '',
  unit: 'Called',
  simulation: 'Done',
  comparison: 'Called',
  benchmark: 'Measured',
} as const;

const formatCalls = ({ layer }: CheckResult, { sent }: Trace, theme: Theme): string[] =>
  formatLabeled(TRACE_LABELS[layer], sent, theme);

/** A check that passed, and that somebody wants to see. */
function shown(check: CheckResult, trace: Trace, context: ReportContext, theme: Theme): string[] {
  return [
    '',
    formatRule(`${check.id}  gap ${check.gap}`, theme),
    '',
    ...formatLabeled('Check', [check.name], theme),
    ...formatLabeled('Must hold', [check.invariant], theme),
    ...(trace.diagram.length > 0
      ? ['', ...formatRun(trace, null, context, theme, true)]
      : ['', ...formatCalls(check, trace, theme)]),
    ...(trace.printed === '' ? [] : ['', ...formatLabeled('Printed', trace.printed.trimEnd().split('\n'), theme)]),
    '',
    `  ${theme.good('It passes.')}`,
  ];
}

/** @param failureText what is said about the failure; null when there is none */
function formatRun(
  { diagram, seed }: Trace,
  failureText: string | null,
  { hidesSeeds, showsFullRun }: ReportContext,
  theme: Theme,
  isReplay: boolean,
): string[] {
  const title = hidesSeeds || seed === null ? 'The run' : `The run with seed ${seed}`;
  const limits = isReplay ? LONG_DIAGRAM_LIMITS : SHORT_DIAGRAM_LIMITS;
  const indexes = showsFullRun ? [...diagram.keys()] : selectEntries(diagram, failureText, limits);
  const note =
    isReplay && indexes.length < diagram.length
      ? ['', `  ${indexes.length} of ${diagram.length} lines of the run are shown; all of them with --whole.`]
      : [];
  return [`  ${theme.bold(title)}`, '', ...formatSequenceDiagram(diagram, theme, indexes), ...note];
}

function place({ place }: Failure, { source, path }: ReportContext, theme: Theme): string[] {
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

function replayCommand({ id }: CheckResult, { seed }: Failure, { number, hidesSeeds }: ReportContext): string {
  const flags = seed === null || hidesSeeds ? `--check ${id}` : `--check ${id} --seed ${seed}`;
  return `npm run lab ${number} -- ${flags}`;
}

function formatHints({ number, hints }: ReportContext, theme: Theme): string[] {
  const { shown, total } = hints;
  if (total === 0) return [];
  const next =
    shown < total
      ? `npm run lab ${number} hint   (hint ${shown + 1} of ${total} for this gap)`
      : `you have seen all ${total} hints for this gap`;
  return formatLabeled('Next hint', [next], theme);
}

function formatLabeled(
  label: string,
  texts: readonly string[],
  theme: Theme,
  style: (text: string) => string = (text) => text,
): string[] {
  const width = theme.terminal.width - INDENT - 3;
  const lines = texts.flatMap((text) => wrap(text, width));
  return lines.map(
    (line, index) => `  ${index === 0 ? theme.bold(label.padEnd(INDENT)) : ' '.repeat(INDENT)} ${style(line)}`,
  );
}

function formatRule(title: string, theme: Theme): string {
  const { symbols, terminal } = theme;
  const text = ` ${truncate(title, terminal.width - 8)} `;
  return `${symbols.rule.repeat(2)}${theme.bold(text)}${symbols.rule.repeat(Math.max(2, terminal.width - text.length - 2))}`;
}
