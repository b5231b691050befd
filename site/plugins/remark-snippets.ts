/**
 * Fills code blocks from the source at build time. A page cites TypeScript by file and symbol, and any other file whole:
 *
 *     ```ts file=framing.ts symbol=FrameParser.next
 *     ```
 *
 *     ```java file=examples/Leadership.java
 *     ```
 *
 * The path is relative to the chapter's directory. A missing file or symbol fails the build. So does a non-empty block,
 * because a copy could go stale.
 *
 * The prose explains a listing, so the declaration's doc comment is left out, unless the fence has the word `comment`.
 */
import type { Code, Root, RootContent } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { withContracts } from '../../labs/runner/generate/contracts';
import { labs } from '../book';
import { readProjectFile } from '../project-file';
import { sourceUrl } from '../repository';
import { atLocation, readCitedFile } from './citation';
import { element } from './element';
import { formatForBook, trimComments } from './format-code';
import { extractSymbol, parseSource, type SymbolSource } from './source-symbols';

export default function remarkSnippets() {
  return (tree: Root, page: VFile): void => {
    visit(tree, 'code', (node, index, parent) => {
      const file = metaValue(node, 'file');
      if (file === undefined || parent === undefined || index === undefined) return;
      parent.children[index] = atLocation(page, node, () => listing(node, file, page));
    });
  };
}

const metaValue = ({ meta }: Code, key: string): string | undefined =>
  new RegExp(`(?:^|\\s)${key}=(\\S+)`).exec(meta ?? '')?.[1];

function listing(node: Code, file: string, page: VFile): RootContent {
  if (node.value.trim() !== '') throw new Error(`the code block cites ${file}, so it must be empty`);
  const { path, text } = readCitedFile(page, file);
  const symbol = metaValue(node, 'symbol');
  if (symbol === undefined)
    return { ...node, meta: `title="${path.replace(/^chapters\//, '')}"`, value: text.trimEnd() };
  const hasComment = /\scomment(\s|$)/.test(` ${node.meta}`);
  return element('code-snippet', snippetAttributes(path, text, symbol, { hasComment }));
}

/** The properties of the `Snippet` component. */
export type SnippetAttributes = Readonly<
  Record<'data-code' | 'data-starter' | 'data-symbol' | 'data-path' | 'data-href' | 'data-gaps', string>
>;

/** @param text the contents of the file at `path` */
export function snippetAttributes(
  path: string,
  text: string,
  symbol: string,
  { hasComment }: { readonly hasComment: boolean },
): SnippetAttributes {
  const original = extractSymbol(parseSource(path, text), symbol);
  const formatted = (source: string): SymbolSource => extractSymbol(parseSource(path, formatForBook(source)), symbol);
  const lab = labs.find(({ number }) => original.gaps[0]?.startsWith(number));
  // The reference's comment states the answer, so the hidden version has the contract instead.
  const starter = (): string => withContracts(path, text, readProjectFile(`labs/${lab?.folder}/contracts.md`));
  const isContract = (comment: string): boolean => comment.includes('@lab ');
  return {
    'data-code': trimComments(formatted(text).answer, () => hasComment),
    'data-starter':
      original.gaps.length === 0
        ? ''
        : trimComments(formatted(starter()).code, (comment) => hasComment || isContract(comment)),
    'data-symbol': symbol,
    'data-path': path,
    'data-href': sourceUrl(path, original.fromLine, original.toLine),
    'data-gaps': original.gaps.join(' '),
  };
}
