/**
 * Applies the patch of a known answer. Each hunk names one declaration, and is matched against its code only, so that a
 * change to a comment or to another function breaks no answer.
 *
 *     @@ in Queue.update      changes lines, as in a diff: context (a space), removed (-) and added (+)
 *     @@ define Queue.size    replaces a declaration with the + lines, or adds it
 *     @@ remove Queue.helper
 *     @@ import               adds the + lines to the imports
 */
import ts from 'typescript';
import { commentsOf, declarationsOf, extentOf, lineEnd, lineStart, parse, splice } from '../generate/declarations.js';

/** A hunk that is malformed, or that does not fit the reference. */
export class PatchError extends Error {
  override readonly name = 'PatchError';
}

/** @throws {PatchError} */
export function applyAnswerPatch(text: string, patch: string): string {
  const hunks = patch.split(/^@@ /m).slice(1);
  if (hunks.length === 0) throw new PatchError('it has no hunk, such as "@@ in Queue.update"');
  return hunks.reduce((result, hunk) => applyHunk(parse('answer.ts', result), hunk.trimEnd().split('\n')), text);
}

function applyHunk(source: ts.SourceFile, [header = '', ...lines]: readonly string[]): string {
  const { text } = source;
  const [verb, symbol = ''] = header.split(' ');
  const stray = lines.find((line) => !(verb === 'in' ? /^[-+ ]/ : /^\+/).test(line));
  if (stray !== undefined) throw new PatchError(`"@@ ${header}" cannot contain the line "${stray}"`);
  const added = lines.map((line) => `${line.slice(1)}\n`).join('');
  const declarations = declarationsOf(source);
  const find = (name: string): ts.Node => {
    const node = declarations.get(name);
    if (node === undefined) throw new PatchError(`"@@ ${header}": the file does not declare ${name}`);
    return node;
  };
  const insertAfter = (node: ts.Node | undefined, insertion: string): string => {
    const offset = node === undefined ? 0 : lineEnd(text, node.end);
    return splice(text, offset, offset, insertion);
  };
  switch (verb) {
    case 'in':
      return changeLines(find(symbol), header, lines);
    case 'define': {
      const existing = declarations.get(symbol);
      if (existing) return splice(text, lineStart(text, existing.getStart()), lineEnd(text, existing.end), added);
      if (!symbol.includes('.')) return `${text}\n${added}`;
      const { members } = find(symbol.split('.', 1).join()) as ts.ClassDeclaration;
      const isField = added.trimEnd().endsWith(';');
      const lastField = isField ? members.findLast(ts.isPropertyDeclaration) : undefined;
      return lastField ? insertAfter(lastField, added) : insertAfter(members.at(-1), `\n${added}`);
    }
    case 'remove': {
      const { start, end } = extentOf(find(symbol));
      return splice(text, start, end);
    }
    case 'import':
      return insertAfter(source.statements.findLast(ts.isImportDeclaration), added);
    default:
      throw new PatchError(`"@@ ${header}" must begin with in, define, remove or import`);
  }
}

function changeLines(declaration: ts.Node, header: string, hunk: readonly string[]): string {
  const code = codeLinesOf(declaration);
  const expected = hunk.filter((line) => !line.startsWith('+')).map((line) => line.slice(1).trim());
  const starts = code.flatMap((_, start) => (expected.every((line, i) => code[start + i]?.text === line) ? start : []));
  const [start] = starts;
  if (start === undefined)
    throw new PatchError(`"@@ ${header}": its code does not have the lines\n${expected.join('\n')}`);
  if (starts.length > 1) throw new PatchError(`"@@ ${header}" fits in ${starts.length} places. Add a line of context`);

  const lines = declaration.getSourceFile().text.split('\n');
  const matched = code.slice(start).map(({ index }) => index);
  const result = lines.slice(0, matched[0]);
  let next = result.length;
  for (const line of hunk) {
    if (line.startsWith('+')) {
      result.push(line.slice(1));
      continue;
    }
    const index = matched.shift() as number;
    result.push(...lines.slice(next, line.startsWith('-') ? index : index + 1));
    next = index + 1;
  }
  return [...result, ...lines.slice(next)].join('\n');
}

/** The lines of a declaration that have code, without comments and indentation, and their indexes in the file. */
function codeLinesOf(declaration: ts.Node): { index: number; text: string }[] {
  const source = declaration.getSourceFile();
  const code = commentsOf(source).reduceRight(
    (text, { pos, end }) => splice(text, pos, end, text.slice(pos, end).replace(/.+/g, '')),
    source.text,
  );
  const lineOf = (offset: number): number => source.getLineAndCharacterOfPosition(offset).line;
  return code
    .split('\n')
    .map((line, index) => ({ index, text: line.trim() }))
    .slice(lineOf(declaration.getStart()), lineOf(declaration.end) + 1)
    .filter(({ text }) => text !== '');
}
