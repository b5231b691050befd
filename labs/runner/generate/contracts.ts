/**
 * Puts a lab's contracts into its file. The reference's comments explain the code, so they would give the answer away, and
 * they omit the corner cases that the checks grade. `labs/NN-name/contracts.md` has the comments that a learner gets instead:
 *
 *     ## ExpiryQueue.update
 *
 *     The text of the doc comment.
 *
 * Each gap needs one. Any other declaration may have one, and so may the file's header, under the file's name.
 */
import { basename } from 'node:path';
import { commentsOf, declarationsOf, docCommentOf, lineStart, parse, splice } from './declarations.js';
import { findGaps, GapError, outermostGaps } from './gaps.js';

/** The tags that a contract takes over from the comment that it replaces. */
const KEPT_TAG = /@(?:apache|lab) .*?(?= \*\/|$)/gm;

/** @throws {GapError} if a gap has no contract, or a contract has no comment to replace */
export function withContracts(path: string, text: string, markdown: string): string {
  const contracts = parseContracts(markdown);
  for (const { role, symbol } of outermostGaps(findGaps(path, text))) {
    if (role === 'body' && !contracts.has(symbol))
      throw new GapError(`${path}: ${symbol} is a gap, so its lab's contracts.md needs the heading "## ${symbol}"`);
  }
  const source = parse(path, text);
  const declarations = declarationsOf(source);
  const edits = Array.from(contracts, ([symbol, contract]) => {
    const declaration = declarations.get(symbol);
    const comment = symbol === basename(path) ? commentsOf(source)[0] : declaration && docCommentOf(declaration);
    if (comment === undefined)
      throw new GapError(`${path} has no ${symbol} with a doc comment, but its lab's contracts.md has that heading`);
    const { pos, end } = comment;
    const tags = text.slice(pos, end).match(KEPT_TAG) ?? [];
    return { pos, end, comment: formatComment(contract, tags, text.slice(lineStart(text, pos), pos)) };
  });
  return edits
    .sort((a, b) => b.pos - a.pos)
    .reduce((result, { pos, end, comment }) => splice(result, pos, end, comment), text);
}

function parseContracts(markdown: string): Map<string, string> {
  const sections = markdown.split(/^## /m).slice(1);
  return new Map(sections.map((section) => [section.split('\n', 1).join().trim(), section.replace(/.*/, '').trim()]));
}

function formatComment(contract: string, tags: readonly string[], indent: string): string {
  const needsBlankLine = tags.length > 0 && !/^@/m.test(contract);
  const lines = [...contract.split('\n'), ...(needsBlankLine ? [''] : []), ...tags];
  if (lines.length === 1) return `/** ${contract} */`;
  return ['/**', ...lines.map((line) => `${indent} * ${line}`.trimEnd()), `${indent} */`].join('\n');
}
