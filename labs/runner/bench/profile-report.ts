/** Formats the result of `npm run lab 7 bench -- --profile`. */
import { formatTable } from '#runtime/table.js';
import { type Theme, truncate, wrap } from '../report/theme.js';

/** The parts of V8's format that are used here. The first node is the root of the call tree. */
export interface CpuProfile {
  readonly nodes: readonly ProfileNode[];
  /** The ID of the running node at each sample. */
  readonly samples: readonly number[];
}

interface ProfileNode {
  readonly id: number;
  readonly children?: readonly number[];
  /** Lines and columns count from 0. Native code has no URL. */
  readonly callFrame: { functionName: string; url: string; lineNumber: number; columnNumber: number };
}

export interface HotFunction {
  readonly name: string;
  readonly url: string;
  readonly line: number;
  /** The fraction of the samples in the function itself. */
  selfShare: number;
  /** The same, including the functions that it calls. */
  totalShare: number;
}

const HOTTEST = 12;
const HOTTEST_OF_LEARNER = 5;
const NAME_WIDTH = 28;
const PLACE_WIDTH = 32;

/** @returns the hottest first */
export function functionsOf({ nodes, samples }: CpuProfile): HotFunction[] {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const shares = new Map<number, number>();
  for (const id of samples) shares.set(id, (shares.get(id) ?? 0) + 1 / samples.length);
  const functions = new Map<string, HotFunction>();
  const visit = (id: number, callers: readonly HotFunction[]): void => {
    const { callFrame, children = [] } = byId.get(id) as ProfileNode;
    const identity = {
      name: callFrame.functionName || '(anonymous)',
      url: callFrame.url,
      line: callFrame.lineNumber + 1,
    };
    const key = JSON.stringify(identity);
    const current = functions.get(key) ?? { ...identity, selfShare: 0, totalShare: 0 };
    functions.set(key, current);
    // A recursive function counts once per sample.
    const stack = callers.includes(current) ? callers : [...callers, current];
    const share = shares.get(id) ?? 0;
    current.selfShare += share;
    for (const each of stack) each.totalShare += share;
    for (const child of children) visit(child, stack);
  };
  for (const id of nodes[0]?.children ?? []) visit(id, []);
  return [...functions.values()].sort((a, b) => b.selfShare - a.selfShare);
}

/** @param learnerUrlSuffix identifies the learner's file, whose hottest functions are listed even if others are hotter */
export function formatProfileReport(
  functions: readonly HotFunction[],
  learnerUrlSuffix: string,
  theme: Theme,
): string[] {
  const percent = (share: number): string => `${(100 * share).toFixed(1)}%`;
  const rowOf = ({ name, url, line, selfShare, totalShare }: HotFunction): string[] => [
    percent(selfShare),
    percent(totalShare),
    truncate(name, NAME_WIDTH),
    url && truncate(`${url.startsWith('file:') ? url.split('/').at(-1) : url}:${line}`, PLACE_WIDTH),
  ];
  const own = functions.filter(({ url }) => url.endsWith(learnerUrlSuffix)).sort((a, b) => b.totalShare - a.totalShare);
  const rows = [
    ['Self', 'Total', 'Function', 'Source'].map(theme.bold),
    ...functions.slice(0, HOTTEST).map(rowOf),
    [],
    ['', '', theme.bold(own.length > 0 ? 'In your file' : 'No samples in your file')],
    ...own.slice(0, HOTTEST_OF_LEARNER).map(rowOf),
  ];
  const legend =
    'Self is the time in a function itself, and Total includes what it calls. (idle) is time spent waiting for the disk or the network.';
  return [
    ...formatTable(rows, { align: ['right', 'right', 'left'], indent: '  ' }),
    '',
    ...wrap(legend, theme.terminal.width - 2).map((line) => theme.dim(`  ${line}`)),
  ];
}
