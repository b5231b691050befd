/** Prepares the buggy file for the learner, and grades guesses at the faulty line. */
import { structuredPatch } from 'diff';
import ts from 'typescript';
import { commentsOf, parse, splice } from '../generate/declarations.js';

/** One-based and inclusive. */
type LineRange = readonly [first: number, last: number];

/** A guess this many lines away still counts as correct. */
const LINE_TOLERANCE = 2;

/** The verdict on a guess. `name` is the function that encloses the guessed line, or null if there is none. */
export type LineVerdict =
  | { readonly kind: 'right' }
  | { readonly kind: 'same function'; readonly name: string | null; readonly isBelow: boolean }
  | { readonly kind: 'elsewhere'; readonly name: string | null };

/**
 * Removes all comments but the header's first sentence. They say what the code must do, so next to the bug they would
 * spell out the fix. Removing only those would reveal where to look.
 */
export const withoutComments = (text: string): string =>
  commentsOf(parse('case.ts', text))
    .reduceRight((result, { pos, end }) => {
      if (pos === 0) return splice(result, pos, end, text.slice(pos, end).replace(/\.\s.*/s, '.\n */'));
      return splice(result, text.slice(0, pos).search(/\n? *$/), end);
    }, text)
    .replaceAll(/\n{3,}/g, '\n\n');

/** Removes unused imports. An editor grays them out, which would reveal what is missing. */
export const withoutUnusedImports = (text: string): string =>
  text.replace(
    /^(import (?:type )?\{\s+)([^}]*?)(,?\s+\} from .*\n)/gm,
    (match, start: string, list: string, end: string) => {
      const names = list.split(/,\s+/);
      const used = names.filter((name) => text.split(new RegExp(`\\b${name.split(' ').at(-1)}\\b`)).length > 2);
      if (used.length === names.length) return match;
      return used.length === 0 ? '' : `${start}${used.join(list.includes('\n') ? ',\n  ' : ', ')}${end}`;
    },
  );

/**
 * @param wrong the file as the learner received it; like `reference`, without comments
 * @param line a line of `wrong`
 */
export function gradeLineGuess(reference: string, wrong: string, line: number): LineVerdict {
  const source = parse('wrong.ts', wrong);
  const buggyLines = changedLines(reference, wrong)
    .flatMap(([first, last]) => Array.from({ length: last - first + 1 }, (_, index) => first + index))
    .filter((buggyLine) => !isImport(source, buggyLine));
  const isInRange = ([first, last]: LineRange, margin = 0): boolean => line >= first - margin && line <= last + margin;
  if (
    buggyLines.some(
      (buggyLine) => isInRange([buggyLine, buggyLine], LINE_TOLERANCE) || isInRange(statementAt(source, buggyLine)),
    )
  ) {
    return { kind: 'right' };
  }
  const { name } = functionAt(source, line);
  const near = buggyLines.find((buggyLine) => isInRange(functionAt(source, buggyLine).lines));
  return near === undefined ? { kind: 'elsewhere', name } : { kind: 'same function', name, isBelow: near > line };
}

/** The lines of `after` that differ from `before`. A deletion yields the lines on both sides of it. */
export function changedLines(before: string, after: string): LineRange[] {
  return hunksOf(before, after).map(({ newStart, newLines }) =>
    newLines === 0 ? [newStart - 1, newStart] : [newStart, newStart + newLines - 1],
  );
}

/** Maps a line of `after` to the line of `before` that it came from. */
export function originalLine(before: string, after: string, line: number): number {
  let offset = 0;
  for (const { oldStart, oldLines, newStart, newLines } of hunksOf(before, after)) {
    if (line < newStart) break;
    if (line < newStart + newLines) return Math.min(oldStart + line - newStart, oldStart + Math.max(0, oldLines - 1));
    offset += newLines - oldLines;
  }
  return line - offset;
}

const hunksOf = (before: string, after: string) =>
  structuredPatch('', '', before, after, '', '', { context: 0, stripTrailingCr: true }).hunks;

const isImport = (source: ts.SourceFile, line: number): boolean =>
  source.statements.some(
    (statement) =>
      ts.isImportDeclaration(statement) &&
      lineOf(source, statement.getStart(source)) <= line &&
      line <= lineOf(source, statement.end),
  );

/** The innermost statement that contains a line. For a statement with a body, only its header. */
function statementAt(source: ts.SourceFile, line: number): LineRange {
  let found: LineRange = [line, line];
  visitAt(source, line, (node, [first, last]) => {
    if (!ts.isStatement(node) || ts.isBlock(node)) return;
    const body = firstBlockIn(node);
    const end = body === undefined ? last : lineOf(source, body.getStart(source));
    if (line <= end) found = [first, end];
  });
  return found;
}

function firstBlockIn(node: ts.Node): ts.Node | undefined {
  return ts.forEachChild(node, (child) => (ts.isBlock(child) ? child : firstBlockIn(child)));
}

/** The innermost named function or method that contains a line, or else just that line. */
function functionAt(source: ts.SourceFile, line: number): { readonly name: string | null; readonly lines: LineRange } {
  let found: ReturnType<typeof functionAt> = { name: null, lines: [line, line] };
  visitAt(source, line, (node, lines) => {
    if (ts.isConstructorDeclaration(node)) found = { name: 'constructor', lines };
    if (ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isAccessor(node)) {
      found = { name: node.name?.getText(source) ?? null, lines };
    }
  });
  return found;
}

/** Visits the nodes that contain a line, outermost first. A node includes its doc comment. */
function visitAt(source: ts.SourceFile, line: number, visitor: (node: ts.Node, lines: LineRange) => void): void {
  const visit = (node: ts.Node): void => {
    const lines: LineRange = [lineOf(source, node.getStart(source, true)), lineOf(source, node.end)];
    if (line < lines[0] || line > lines[1]) return;
    visitor(node, lines);
    ts.forEachChild(node, visit);
  };
  ts.forEachChild(source, visit);
}

const lineOf = (source: ts.SourceFile, position: number): number =>
  source.getLineAndCharacterOfPosition(position).line + 1;
