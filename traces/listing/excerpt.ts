/**
 * Chooses the lines that a step shows, and folds the others.
 *
 * The executed line and the marked lines are always shown, with the conditions and loops around them and the signatures
 * of their methods. Their neighbors fill the remaining room, the nearest first.
 */
import type { Listing, Span, Variable } from './listing.js';
import { isComment, isLabel, outline, type Statement } from './outline.js';

export interface Excerpt {
  /** The whole file, with the indentation that suits a narrow column. */
  readonly lines: readonly string[];
  readonly rows: readonly (Line | Fold)[];
}

export interface Line {
  readonly line: number;
  readonly isMarked: boolean;
  readonly values: readonly Variable[];
  /** Of the marks that end here. */
  readonly notes: readonly string[];
}

export interface Fold {
  readonly from: number;
  readonly to: number;
  /** `logging`, or `12 lines`. */
  readonly label: string;
}

/** In characters and lines of code. */
export interface Room {
  readonly columns: number;
  readonly rows: number;
}

/** What fits the screen of a laptop, 1366 by 768 pixels, below the map and a step's caption. */
export const JAVA_ROOM: Room = { columns: 74, rows: 26 };
export const OUR_ROOM: Room = { columns: 54, rows: 26 };

const NOISE: Readonly<Record<string, RegExp>> = {
  logging: /^(if \()?(LOG|ZooTrace)\.|^(this\.)?[\w.]*\blog(ger)?\.(trace|debug|info|warn|error|is\w+Enabled)\(/,
  metrics: /^ServerMetrics\.|^[\w.]*(\.logLatency\(|[sS]tats\.[\w.]+\()/,
  invariant: /^invariant\(/,
};
const TYPE = /^(@\S+ )*(\w+ )*(class|interface|enum) /;
/** A longer body or comment is a subject of its own. */
const MAX_SHORT_LINES = 3;

export function excerptOf(text: string, listing: Listing, room: Room): Excerpt {
  const source = text.trimEnd().split('\n');
  const statements = outline(source);
  const keys = statements.filter((statement) => isKey(statement, listing));
  const methods = new Set(keys.map(methodOf));
  const scope = statements.filter((statement) => methods.has(methodOf(statement)));
  const lines = reindent(source, Math.min(...Array.from(methods, ({ indent }) => indent)), listing.path);
  const isWanted = (statement: Statement): boolean =>
    pathTo(statement).every((each) => noiseOf(each) === null && !listing.folds.some((fold) => overlap(each, fold)));
  const wanted = scope.filter(isWanted);
  const rowsOf = (shown: readonly Statement[]): (Line | Fold)[] =>
    toRows(scope, new Set([...shown, ...loneLines(scope, shown).filter(isWanted)]), lines, listing);
  const fits = (shown: readonly Statement[]): boolean => heightOf(rowsOf(shown), lines, room.columns) <= room.rows;

  let shown = keys.flatMap(withContext);
  if (fits([...shown, ...wanted])) return { lines, rows: rowsOf([...shown, ...wanted]) };

  const enclosing = new Set(keys.flatMap(pathTo));
  const distance = ({ from, to }: Statement): number =>
    Math.min(...keys.map((key) => Math.max(key.from - to, from - key.to)));
  const neighbors = wanted
    .filter((each) => each.parent && enclosing.has(each.parent) && each.parts[0] === each && !isLabel(each))
    .sort((a, b) => distance(a) - distance(b));
  for (const neighbor of neighbors.filter((each) => !isComment(each))) {
    const bodies = neighbor.parts.flatMap(({ body }) => body).filter((each) => isWanted(each) && !isComment(each));
    const isShort = lineCount(bodies) <= MAX_SHORT_LINES && bodies.every(({ body }) => body.length === 0);
    const more = [...shown, ...neighbor.parts, ...(isShort ? bodies : [])];
    if (!fits(more)) break;
    shown = more;
  }
  for (const comment of neighbors.filter((each) => isComment(each) && lineCount([each]) <= MAX_SHORT_LINES)) {
    const subject = scope[scope.indexOf(comment) + 1];
    if (subject && shown.includes(subject) && fits([...shown, comment])) shown.push(comment);
  }
  return { lines, rows: rowsOf(shown) };
}

/** Estimates the height in lines of code, where long lines wrap. Notes and folds have smaller type. */
export function heightOf(rows: Excerpt['rows'], lines: readonly string[], columns: number): number {
  const heights = rows.map((row) => {
    if ('label' in row) return 0.9;
    const text = lines[row.line - 1] ?? '';
    const values = row.values.map(({ name, value }) => ` ${name} = ${value} `).join('');
    const hang = Math.min(text.search(/\S|$/) + 2, columns / 2);
    const notes = row.notes.reduce((sum, note) => sum + 0.4 + Math.ceil(note.length / (1.15 * columns)), 0);
    return Math.max(1, Math.ceil((text.length + values.length - hang) / (columns - hang))) + notes;
  });
  return heights.reduce((sum, height) => sum + height, 0);
}

type Range = Pick<Span, 'from' | 'to'>;

const overlap = (a: Range, b: Range): boolean => a.from <= b.to && b.from <= a.to;
const linesOf = ({ from, to }: Range): number[] => Array.from({ length: to - from + 1 }, (_, index) => from + index);
const lineCount = (ranges: readonly Range[]): number => ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
const noiseOf = ({ parts: [opener] }: Statement): string | null =>
  Object.keys(NOISE).find((kind) => NOISE[kind]?.test(opener?.text ?? '')) ?? null;
const isKey = (statement: Statement, { line, marks }: Listing): boolean =>
  [{ from: line, to: line }, ...marks].some((span) => overlap(statement, span));

/** The statement and those that enclose it, up to a member of a class. */
function pathTo(statement: Statement): Statement[] {
  const { parent } = statement;
  return parent === null || TYPE.test(parent.text) ? [statement] : [statement, ...pathTo(parent)];
}

const methodOf = (statement: Statement): Statement => pathTo(statement).at(-1)?.parts[0] as Statement;

/** What a statement cannot be understood without. A later `catch` is not among it. */
function withContext(statement: Statement): Statement[] {
  return pathTo(statement).flatMap((each) =>
    each.parts.filter(({ from, text }) => from <= each.from || !/^\} (catch|finally)/.test(text)),
  );
}

/** A fold of one line would save no room. */
function loneLines(scope: readonly Statement[], shown: readonly Statement[]): Statement[] {
  const isShown = (index: number): boolean => shown.includes(scope[index] as Statement);
  return scope.filter(({ from, to }, index) => from === to && isShown(index - 1) && isShown(index + 1));
}

/** Java gets two spaces for each level, like our code. */
function reindent(lines: readonly string[], margin: number, path: string): string[] {
  const scale = path.endsWith('.java') ? 0.5 : 1;
  return lines.map((line) => line.replace(/^ +/, ({ length }) => ' '.repeat(Math.max(0, length - margin) * scale)));
}

/** Where the rest of a method is folded, its closing braces say nothing. */
function withoutTails(scope: readonly Statement[], shown: ReadonlySet<Statement>, listing: Listing): Statement[] {
  const isCloser = (each: Statement): boolean => each.text.startsWith('}') && !isKey(each, listing);
  const isInTail = (closer: Statement): boolean => {
    const method = scope.filter((each) => methodOf(each) === methodOf(closer));
    const last = method.findLastIndex((each) => shown.has(each) && !isCloser(each));
    const skipped = method.slice(last + 1, method.indexOf(closer)).filter((each) => !shown.has(each));
    return lineCount(skipped) > MAX_SHORT_LINES;
  };
  return scope.filter((each) => shown.has(each) && !(isCloser(each) && isInTail(each)));
}

function toRows(
  scope: readonly Statement[],
  shown: ReadonlySet<Statement>,
  lines: readonly string[],
  listing: Listing,
): (Line | Fold)[] {
  const visible = withoutTails(scope, shown, listing);
  const numbers = visible.flatMap(linesOf);
  const fold = (from: number, to: number): Fold[] => {
    if (lines.slice(from - 1, to).every((line) => line.trim() === '')) return [];
    const hidden = scope.filter((each) => overlap(each, { from, to }) && !isComment(each));
    const kinds = new Set(hidden.map((each) => pathTo(each).flatMap((outer) => noiseOf(outer) ?? [])[0]));
    const isNoise = kinds.size > 0 && !kinds.has(undefined);
    return [{ from, to, label: isNoise ? [...kinds].join(', ') : `${to - from + 1} line${to > from ? 's' : ''}` }];
  };
  const valueLines = listing.values.map((value) => value.line ?? lastUse(value, visible, lines, listing.line));
  const rows = numbers.flatMap((line, index) => [
    ...fold((numbers[index - 1] ?? line - 1) + 1, line - 1),
    {
      line,
      isMarked: listing.marks.some((mark) => overlap(mark, { from: line, to: line })),
      values: listing.values.filter((_, position) => valueLines[position] === line),
      notes: listing.marks.flatMap(
        ({ to, note }) => (line <= to && to < (numbers[index + 1] ?? Infinity) && note) || [],
      ),
    },
  ]);
  return [...rows, ...fold((numbers.at(-1) ?? 0) + 1, scope.at(-1)?.to ?? 0)];
}

/** A value goes beside the last use of its variable, as in a debugger, but never into a branch that may not have run. */
function lastUse({ root }: Variable, visible: readonly Statement[], lines: readonly string[], stop: number): number {
  const enclosing = visible.filter((each) => overlap(each, { from: stop, to: stop })).flatMap(pathTo);
  const passed = visible.filter(
    (each) =>
      enclosing.some(({ parts }) => parts.includes(each)) ||
      (each.parent && enclosing.includes(each.parent) && each.parts[0] === each && !isComment(each)),
  );
  const isUse = (line: number): boolean => root !== null && (lines[line - 1] ?? '').split(/\W+/).includes(root);
  return passed.flatMap(linesOf).findLast((line) => line <= stop && isUse(line)) ?? stop;
}
