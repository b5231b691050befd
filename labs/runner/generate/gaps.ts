/**
 * Finds gaps, the functions that a lab leaves to the learner, and generates starters. A gap has the tag `@lab 11.2` in
 * its doc comment. A declaration that only gaps use is tagged `@lab 11.2 helper`.
 *
 * A starter is the chapter's file with each tagged body replaced by a throw that names the gap, or by its slow body, and
 * each helper removed. contracts.ts replaces its comments, and the rest of the file is preserved byte for byte.
 */
import ts from 'typescript';
import { unwrittenMessage } from '../grading/unwritten.js';
import type { GapInfo } from '../manifest.js';
import { commentsOf, extentOf, parse, splice, symbolOf } from './declarations.js';

export interface Gap {
  /** `11.2`: the lab number, and the gap's one-based position in the file. */
  readonly id: string;
  /** The function's qualified name: `ExpiryQueue.update`. */
  readonly symbol: string;
  readonly role: 'body' | 'helper';
  /** The one-based line range of the body, or of the whole helper. */
  readonly firstLine: number;
  readonly lastLine: number;
  /** The offsets of the text to replace or remove. */
  readonly start: number;
  readonly end: number;
  /** The declaration's indentation. */
  readonly indent: string;
}

/** A misplaced or malformed tag. The message includes the file and line. */
export class GapError extends Error {
  override readonly name = 'GapError';
}

/**
 * Returns a file's gaps in source order.
 * @param path used in error messages
 * @throws {GapError}
 */
export function findGaps(path: string, text: string): Gap[] {
  const source = parse(path, text);
  const gaps: Gap[] = [];
  const tagged = new Map<ts.Node, Gap>();
  const visit = (node: ts.Node): void => {
    const tag = labTagOf(node);
    if (tag !== null) {
      const gap = parseGap(source, node, tag);
      gaps.push(gap);
      tagged.set(node, gap);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  for (const [node, gap] of tagged) if (gap.role === 'helper') checkHelper(source, node, gaps);
  checkNumbers(source, gaps);
  return gaps;
}

/**
 * Generates the file that the learner starts from.
 * @param open the gaps to leave open; fewer model a partial answer. Default: all, without slow bodies
 */
export function createStarter(path: string, text: string, open?: readonly Pick<GapInfo, 'id' | 'slowBody'>[]): string {
  let result = text;
  const infoOf = ({ id }: Gap): Pick<GapInfo, 'slowBody'> | undefined => open?.find((info) => info.id === id);
  const gaps = outermostGaps(findGaps(path, text).filter((gap) => open === undefined || infoOf(gap)));
  for (const gap of gaps.sort((a, b) => b.start - a.start)) {
    const statements = infoOf(gap)?.slowBody ?? `throw new Error('${unwrittenMessage(gap)}');`;
    const body = `{\n${statements.replace(/^/gm, `${gap.indent}  `)}\n${gap.indent}}`;
    result = splice(result, gap.start, gap.end, gap.role === 'helper' ? '' : body);
  }
  return gaps.some((gap) => infoOf(gap)?.slowBody) ? withoutLabTags(result) : result;
}

/** Finding the slow functions is the learner's task. A comment of one line is closed up, so that its shape does not mark them. */
const withoutLabTags = (text: string): string =>
  text.replace(/^(?: *\*\n)? *\* @lab .*\n/gm, '').replace(/\/\*\*\n *\* (.*)\n *\*\//g, '/** $1 */');

/** Removes the line comments inside the gaps. They describe the reference, and would be false in another answer. */
export function withoutGapComments(path: string, text: string): string {
  const gaps = findGaps(path, text);
  const comments = commentsOf(parse(path, text)).filter(
    ({ kind, pos }) =>
      kind === ts.SyntaxKind.SingleLineCommentTrivia && gaps.some(({ start, end }) => start <= pos && pos < end),
  );
  return comments.reduceRight(
    (result, { pos, end }) => splice(result, result.slice(0, pos).trimEnd().length, end),
    text,
  );
}

/** Leaves out the gaps inside a helper, which mark the later stages of a capstone. */
export const outermostGaps = (gaps: readonly Gap[]): Gap[] =>
  gaps.filter((gap) => !gaps.some((other) => other.start < gap.start && gap.end <= other.end));

type TaggedFunction = ts.FunctionDeclaration | ts.MethodDeclaration | ts.GetAccessorDeclaration | ts.ArrowFunction;

interface LabTag {
  readonly text: string;
}

/** Considers only the node that owns the doc comment: for an arrow constant, the statement and not the declaration. */
function labTagOf(node: ts.Node): LabTag | null {
  if (!ts.isStatement(node) && !ts.isClassElement(node)) return null;
  if (ts.isBlock(node)) return null;
  const tags = ts.getJSDocTags(node).filter((tag) => tag.tagName.text === 'lab' && tag.parent.parent === node);
  const [tag] = tags;
  if (tag === undefined) return null;
  return { text: (ts.getTextOfJSDocComment(tag.comment) ?? '').trim() };
}

function parseGap(source: ts.SourceFile, node: ts.Node, tag: LabTag): Gap {
  const match = /^(\d\d\.\d+)( helper)?$/.exec(tag.text);
  if (match === null) {
    throw errorAt(source, node, `"@lab ${tag.text}" must be "@lab 11.2" or "@lab 11.2 helper"`);
  }
  const id = match[1] as string;
  const symbol = symbolOf(node);
  const lines = (start: number, end: number) => ({
    firstLine: source.getLineAndCharacterOfPosition(start).line + 1,
    lastLine: source.getLineAndCharacterOfPosition(end).line + 1,
    start,
    end,
    indent: /^ */.exec(source.text.slice(source.text.lastIndexOf('\n', node.getStart(source)) + 1))?.[0] ?? '',
  });
  if (match[2] !== undefined) {
    const { start, end } = extentOf(node);
    return { id, symbol, role: 'helper', ...lines(start, end) };
  }
  const body = taggedFunction(source, node).body as ts.ConciseBody;
  return { id, symbol, role: 'body', ...lines(body.getStart(source), body.end) };
}

function taggedFunction(source: ts.SourceFile, node: ts.Node): TaggedFunction {
  const fn = ts.isVariableStatement(node) ? node.declarationList.declarations[0]?.initializer : node;
  const isFunction =
    fn !== undefined &&
    (ts.isFunctionDeclaration(fn) ||
      ts.isMethodDeclaration(fn) ||
      ts.isGetAccessorDeclaration(fn) ||
      ts.isArrowFunction(fn));
  if (!isFunction) {
    throw errorAt(source, node, 'only a function, a method, a getter or an arrow function constant can be a gap');
  }
  if (fn.body === undefined) throw errorAt(source, node, 'an overload has no body: tag the implementation');
  if (fn.type === undefined) throw errorAt(source, node, 'a gap needs an explicit return type');
  return fn;
}

/** @throws {GapError} if code that remains in the starter uses the helper */
function checkHelper(source: ts.SourceFile, helper: ts.Node, gaps: readonly Gap[]): void {
  const name = symbolOf(helper).split('.').at(-1);
  const isRemoved = (position: number) => gaps.some(({ start, end }) => position >= start && position < end);
  const visit = (node: ts.Node): void => {
    if (ts.isIdentifier(node) && node.text === name && !isRemoved(node.getStart(source))) {
      throw errorAt(source, node, `"${name}" is a helper of a gap, so only gaps may use it`);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
}

/** @throws {GapError} */
function checkNumbers(source: ts.SourceFile, gaps: readonly Gap[]): void {
  const labs = new Set(gaps.map(({ id }) => id.slice(0, 2)));
  if (labs.size > 1) throw new GapError(`${source.fileName} has gaps of more than one lab: ${[...labs].join(', ')}`);
  const numbers = new Set(gaps.map(({ id }) => Number(id.slice(3))));
  for (let number = 1; number <= numbers.size; number++) {
    if (!numbers.has(number)) throw new GapError(`${source.fileName} has no gap ${[...labs][0]}.${number}`);
  }
}

function errorAt(source: ts.SourceFile, node: ts.Node, message: string): GapError {
  const { line } = source.getLineAndCharacterOfPosition(node.getStart(source));
  return new GapError(`${source.fileName}:${line + 1}: ${message}`);
}
