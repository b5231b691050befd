/**
 * Fills code blocks from the source at build time. A page cites code by file and symbol:
 *
 *     ```ts file=framing.ts symbol=FrameParser.next
 *     ```
 *
 * The path is relative to the chapter's directory. A missing file or symbol fails the build. So does a non-empty block,
 * because a copy could go stale.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Code, Root, RootContent } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { project, projectPath } from '../book';
import { sourceUrl } from '../repository';
import { element } from './element';
import { formatForBook } from './format-code';
import { extractSymbol, parseSource, type SymbolSource } from './source-symbols';

export default function remarkSnippets() {
  return (tree: Root, page: VFile): void => {
    visit(tree, 'code', (node, index, parent) => {
      const citation = parseCitation(node.meta ?? '');
      if (citation === null || parent === undefined || index === undefined) return;
      parent.children[index] = snippet(node, citation, page);
    });
  };
}

interface Citation {
  readonly file: string;
  readonly symbol: string;
}

function parseCitation(meta: string): Citation | null {
  const file = /(?:^|\s)file=(\S+)/.exec(meta)?.[1];
  const symbol = /(?:^|\s)symbol=(\S+)/.exec(meta)?.[1];
  return file !== undefined && symbol !== undefined ? { file, symbol } : null;
}

function snippet(node: Code, { file, symbol }: Citation, page: VFile): RootContent {
  const location = `${projectPath(page.path)}, line ${node.position?.start.line}`;
  if (node.value.trim() !== '') throw new Error(`${location}: the code block cites ${symbol}, so it must be empty`);
  const path = projectPath(join(dirname(page.path), file));
  if (!existsSync(join(project, path))) throw new Error(`${location}: cannot find ${path}`);
  const text = readFileSync(join(project, path), 'utf8');
  let original: SymbolSource;
  let formatted: SymbolSource;
  try {
    original = extractSymbol(parseSource(path, text), symbol);
    formatted = extractSymbol(parseSource(path, formatForBook(text)), symbol);
  } catch (error) {
    throw new Error(`${location}: ${error instanceof Error ? error.message : error}`);
  }
  return element('code-snippet', {
    'data-code': formatted.code,
    'data-answer': formatted.gaps.length === 0 ? '' : formatted.answer,
    'data-symbol': symbol,
    'data-path': path,
    'data-href': sourceUrl(path, original.fromLine, original.toLine),
    'data-gaps': original.gaps.join(' '),
  });
}
