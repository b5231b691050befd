/** Formats a trace for the terminal: each step of Apache ZooKeeper, with Zoowalk's below it. */
import { type Theme, truncate, wrap } from '../../labs/runner/report/theme.js';
import type { JavaFrame } from '../java-frame.js';
import type { ApacheStep, Trace, TraceStep, ZoowalkStep } from '../trace.js';
import type { Values } from '../values.js';

export interface FormatOptions {
  readonly theme: Theme;
  /** Whether to include the detail steps and the call stacks. */
  readonly hasDetail: boolean;
  /** The number of Java lines before and after a step's own. */
  readonly contextLines: number;
  readJavaSource(frame: JavaFrame): readonly string[] | null;
  /** The line of Zoowalk's probe in a step. */
  zoowalkLineOf(stepIndex: number): number;
}

const INDENT = '    ';
const LABEL_WIDTH = 9;

export function formatTrace({ title, setting, steps }: Trace, options: FormatOptions): string {
  const { theme, hasDetail } = options;
  const shown = [...steps.entries()].filter(([, step]) => hasDetail || !step.isDetail);
  const hiddenCount = steps.length - shown.length;
  const more =
    hiddenCount > 0 ? `${hiddenCount} more step${hiddenCount === 1 ? '' : 's'} and the call stacks` : 'the call stacks';
  return [
    [theme.bold(title), ...wrap(withoutBackticks(setting), theme.terminal.width)],
    ...shown.map(([index, step]) => formatStep(step, index, options)),
    ...(hasDetail ? [] : [[theme.dim(`Add -- --detail to see ${more}.`)]]),
  ]
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}

function formatStep(step: TraceStep, index: number, options: FormatOptions): string[] {
  const { number, on, caption, apache, ours, difference } = step;
  const { theme } = options;
  const textWidth = theme.terminal.width - INDENT.length;
  const none = [theme.dim('no such step')];
  const body = [
    ...wrap(withoutBackticks(caption), textWidth),
    ...labeled('Apache', apache ? formatApache(apache, options) : none, theme),
    ...labeled('Zoowalk', ours ? formatZoowalk(ours, options.zoowalkLineOf(index), options) : none, theme),
    ...(difference ? labeled('Why', wrap(withoutBackticks(difference), textWidth - LABEL_WIDTH), theme) : []),
  ];
  const heading = theme.bold(`${number.padStart(2)}  ${on}${apache ? `, thread ${apache.thread}` : ''}`);
  return [`${heading}${theme.dim(formatHandoff(apache))}`, ...body.map((line) => `${INDENT}${line}`.trimEnd())];
}

function formatHandoff(apache: ApacheStep | null): string {
  const via = apache?.via;
  if (!via) return '';
  return via.kind === 'queue' ? `  (from the queue ${via.name})` : `  (${via.name} from ${via.fromProcess})`;
}

function formatApache({ stack: [frame, ...callers], values }: ApacheStep, options: FormatOptions): string[] {
  const { theme, hasDetail } = options;
  return [
    theme.name(`${frame.name}:${frame.line}`),
    ...(hasDetail ? callers.map(({ name, line }) => theme.dim(`called by ${name}:${line}`)) : []),
    ...formatValues(values, theme),
    ...formatSource(frame, options),
  ];
}

function formatZoowalk({ symbol, path, stack, values }: ZoowalkStep, line: number, options: FormatOptions): string[] {
  const { theme, hasDetail } = options;
  const place = `${path}:${line}`;
  const fits = symbol.length + 2 + place.length <= columnWidth(theme);
  return [
    ...(fits ? [`${theme.name(symbol)}  ${theme.dim(place)}`] : [theme.name(symbol), theme.dim(place)]),
    ...(hasDetail ? stack.slice(1).map((name) => theme.dim(`called by ${name}`)) : []),
    ...formatValues(values, theme),
  ];
}

const NBSP = '\u00a0';

/** Breaks lines only between values. */
function formatValues(values: Values, theme: Theme): string[] {
  const pairs = Object.entries(values).map(([label, value]) =>
    `${label} = ${value === '' ? '""' : value}`.replaceAll(' ', NBSP),
  );
  if (pairs.length === 0) return [];
  return wrap(pairs.join(', '), columnWidth(theme)).map((line) => theme.warn(line.replaceAll(NBSP, ' ')));
}

function formatSource(frame: JavaFrame, { theme, contextLines, readJavaSource }: FormatOptions): string[] {
  const first = Math.max(1, frame.line - contextLines);
  const lines = readJavaSource(frame)?.slice(first - 1, frame.line + contextLines) ?? [];
  const margin = Math.min(...lines.map((line) => line.search(/\S/)).filter((column) => column >= 0));
  return lines.map((line, offset) => {
    const isOwn = first + offset === frame.line;
    const text = `${isOwn ? '>' : ' '}${String(first + offset).padStart(5)} ${theme.symbols.lane} ${line.slice(margin)}`;
    return (isOwn ? theme.bold : theme.dim)(truncate(text, columnWidth(theme)));
  });
}

function labeled(label: string, lines: readonly string[], theme: Theme): string[] {
  return lines.map((line, index) => `${theme.dim((index === 0 ? label : '').padEnd(LABEL_WIDTH))}${line}`);
}

const columnWidth = (theme: Theme): number => theme.terminal.width - INDENT.length - LABEL_WIDTH;

export const withoutBackticks = (text: string): string => text.replaceAll('`', '');
