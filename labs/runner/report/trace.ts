/** Formats what happened in a check: a sequence diagram or a list of calls, with the learner's prints among them. */

import { formatSequenceDiagram } from '#simulator/diagram/sequence-diagram.js';
import { formatCount } from '../checks/budget.js';
import type { Layer, Trace } from '../grading/result.js';
import { selectEntries } from './diagram-selection.js';
import { formatLabeled } from './labeled.js';
import { TRACE_LABELS } from './outline.js';
import { Theme, wrap } from './theme.js';

export interface TraceOptions {
  /** A replay shows more than a summary, and numbers the steps. */
  readonly extent: 'summary' | 'replay' | 'whole';
  /** Selects the steps to show; null if the check has passed. */
  readonly failureText: string | null;
  /** The file that holds the whole replay. */
  readonly replayFile?: string | undefined;
}

const LIMITS = {
  summary: { first: 3, last: 4, relevant: 10, prints: 8 },
  replay: { first: 40, last: 60, relevant: 100, prints: 200 },
};

const STEP_NUMBER_WIDTH = 5;

/** @returns no lines if nothing was recorded, and otherwise starts with an empty line */
export function formatTrace(layer: Layer, trace: Trace, options: TraceOptions, theme: Theme): string[] {
  if (trace.diagram.length > 0) return formatDiagram(trace, options, theme);
  if (trace.sent.length === 0) return [];
  if (options.extent === 'summary') return ['', ...formatLabeled(TRACE_LABELS[layer], trace.sent, theme)];
  return formatNumberedCalls(TRACE_LABELS[layer], trace.sent, options, theme);
}

function formatDiagram({ diagram, seed }: Trace, options: TraceOptions, theme: Theme): string[] {
  const { extent, failureText } = options;
  const indexes = extent === 'whole' ? [...diagram.keys()] : selectEntries(diagram, failureText, LIMITS[extent]);
  const title = ['', `  ${theme.bold(seed === null ? 'The run' : `The run with seed ${seed}`)}`, ''];
  if (extent === 'summary') {
    const printCount = diagram.filter(({ kind }) => kind === 'print').length;
    const shownCount = indexes.filter((index) => diagram[index]?.kind === 'print').length;
    const note = `  Showing ${shownCount} of your ${formatCount(printCount)} prints. A replay has them all: see Reproduce.`;
    const notes = shownCount < printCount ? ['', ...wrap(note, theme.terminal.width)] : [];
    return [...title, ...formatSequenceDiagram(diagram, theme, indexes), ...notes];
  }
  const narrower = new Theme({ ...theme.terminal, width: theme.terminal.width - STEP_NUMBER_WIDTH });
  const lines = formatSequenceDiagram(diagram, narrower, indexes, (label) => formatStepNumber(label, theme));
  return [...title, ...lines, ...formatOmission(indexes.length, diagram.length, options, theme)];
}

function formatNumberedCalls(title: string, calls: readonly string[], options: TraceOptions, theme: Theme): string[] {
  const { first, last, relevant } = LIMITS.replay;
  const hiddenCount = options.extent === 'whole' ? 0 : Math.max(0, calls.length - first - last - relevant);
  const lines = calls.flatMap((call, index) => {
    if (index === first && hiddenCount > 0)
      return [theme.dim(`${' '.repeat(STEP_NUMBER_WIDTH)}  … ${hiddenCount} more …`)];
    if (index > first && index < first + hiddenCount) return [];
    return wrap(call, theme.terminal.width - STEP_NUMBER_WIDTH - 2).map(
      (line, row) => `${formatStepNumber(row === 0 ? String(index + 1) : '', theme)}  ${line}`,
    );
  });
  const heading = theme.bold(`${'step'.padStart(STEP_NUMBER_WIDTH)}  ${title}`);
  return ['', heading, ...lines, ...formatOmission(calls.length - hiddenCount, calls.length, options, theme)];
}

const formatStepNumber = (label: string, theme: Theme): string => theme.dim(label.padStart(STEP_NUMBER_WIDTH));

function formatOmission(shownCount: number, count: number, { replayFile }: TraceOptions, theme: Theme): string[] {
  if (shownCount === count) return [];
  const alternative = replayFile === undefined ? '.' : `, with every print, or open ${replayFile}`;
  const note = `  Showing ${shownCount} of ${formatCount(count)} steps. Add --whole to see them all${alternative}`;
  return ['', ...wrap(note, theme.terminal.width, false)];
}
