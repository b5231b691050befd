/**
 * Points each relative link to a file or folder that is not a page at the source. If the link's text is a symbol of a
 * TypeScript file, the link leads to its declaration. A missing file or symbol fails the build:
 *
 *     [`Proposals.propose`](proposals.ts)
 */
import type { Definition, Link, Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { projectPath } from '../book';
import { readProjectFile } from '../project-file';
import { repositoryUrl, sourceUrl } from '../repository';
import { atLocation } from './citation';
import { isInProject, linkedFile } from './linked-files';
import { extractSymbol, parseSource } from './source-symbols';

export default function remarkSourceLinks() {
  return (tree: Root, page: VFile): void => {
    visit(tree, (node) => {
      if (node.type !== 'link' && node.type !== 'definition') return;
      const path = linkedFile(projectPath(page.path), node.url);
      if (path !== null) node.url = atLocation(page, node, () => targetOf(node, path));
    });
  };
}

function targetOf(link: Link | Definition, path: string): string {
  if (!isInProject(path)) throw new Error(`cannot find ${path}. Write the link relative to the page's own file.`);
  const fragment = /#.+/.exec(link.url)?.[0];
  if (fragment !== undefined) return urlWithFragment(path, fragment);
  const symbol = codeLabelOf(link);
  if (!path.endsWith('.ts') || symbol === undefined || symbol.endsWith('.ts')) return sourceUrl(path);
  const { fromLine, toLine } = extractSymbol(parseSource(path, readProjectFile(path)), symbol);
  return sourceUrl(path, fromLine, toLine);
}

/** The site's own source pages have an anchor for each line, and none for ranges or headings. */
function urlWithFragment(path: string, fragment: string): string {
  if (repositoryUrl !== null) return sourceUrl(path) + fragment;
  return sourceUrl(path) + (/^#L\d+/.exec(fragment)?.[0] ?? '');
}

function codeLabelOf(link: Link | Definition): string | undefined {
  if (link.type === 'definition') return /^`(.+)`$/.exec(link.label ?? '')?.[1];
  const [label] = link.children;
  return label?.type === 'inlineCode' ? label.value : undefined;
}
