/** What a step shows of one file. It holds line numbers, names and values, and no source code. */
import { sourcePath } from '../java-frame.js';
import type { ApacheProbe, Mark, ZoowalkProbe } from '../tour.js';
import type { ApacheStep } from '../trace.js';
import type { Values } from '../values.js';

export interface Listing {
  /** In a sources jar, or from the project's root. */
  readonly path: string;
  /** Where the thread stopped. All line numbers count from one. */
  readonly line: number;
  readonly marks: readonly Span[];
  readonly folds: readonly Span[];
  readonly values: readonly Variable[];
}

export interface Span {
  readonly from: number;
  readonly to: number;
  readonly note: string | null;
}

export interface Variable {
  /** The expression if it is a short path, and otherwise its label. */
  readonly name: string;
  /** The first identifier of that path. */
  readonly root: string | null;
  readonly value: string;
  /** The line of the mark that claims it, if one does. */
  readonly line: number | null;
}

/** One identifier is enough to notice that a line has moved, and quotes none of Apache's code. */
const JAVA_ANCHOR = /^([1-9]\d*) (\w+)$/;
const SHORT_PATH = /^(?=.{1,32}$)(?:this\.)?(\w+)[\w.]*$/;

/** @param lineOfAnchor finds the line that a mark's `at` names */
export function listingOf(
  { marks = [], folds = [], show = {} }: ApacheProbe | ZoowalkProbe,
  { path, line, values }: { readonly path: string; readonly line: number; readonly values: Values },
  lineOfAnchor: (at: string) => number,
): Listing {
  const spanOf = ({ at, lines = 1, note }: Mark): Span => {
    const from = lineOfAnchor(at);
    return { from, to: from + lines - 1, note: note ?? null };
  };
  const claims = new Map(marks.flatMap(({ at, values = [] }) => values.map((label) => [label, lineOfAnchor(at)])));
  const unknown = [...claims.keys()].find((label) => !(label in show));
  if (unknown !== undefined) throw new Error(`a mark names the value "${unknown}", which is not in show`);
  const variables = Object.entries(show).map(([label, expression]) => ({
    name: SHORT_PATH.test(expression) ? expression : label,
    root: SHORT_PATH.exec(expression)?.[1] ?? null,
    value: values[label] || '""',
    line: claims.get(label) ?? null,
  }));
  return { path, line, marks: marks.map(spanOf), folds: folds.map(spanOf), values: variables };
}

export function javaListing(probe: ApacheProbe, { stack: [frame], values }: ApacheStep): Listing {
  return listingOf(probe, { path: sourcePath(frame), line: frame.line, values }, (at) => parseAnchor(at).line);
}

/**
 * @param text the file of the step's frame
 * @returns one sentence for each mark or fold whose lines are not there
 */
export function checkJavaAnchors({ marks = [], folds = [] }: ApacheProbe, text: string): string[] {
  const lines = text.trimEnd().split('\n');
  return [...marks, ...folds].flatMap(({ at, lines: count = 1 }) => {
    const { line, name } = parseAnchor(at);
    const found = lines.flatMap((each, index) => (each.split(/\W+/).includes(name) ? index + 1 : []));
    if (found.includes(line)) return line + count - 1 > lines.length ? `"${at}" runs past the end of the file` : [];
    const [nearest] = found.toSorted((a, b) => Math.abs(a - line) - Math.abs(b - line));
    return `line ${line} has no "${name}"; ${nearest === undefined ? 'nor has any other' : `line ${nearest} has`}`;
  });
}

function parseAnchor(at: string): { readonly line: number; readonly name: string } {
  const [, line, name] = JAVA_ANCHOR.exec(at) ?? [];
  if (name === undefined) throw new Error(`"${at}" must be a line number and one identifier, such as "1092 addAck"`);
  return { line: Number(line), name };
}
