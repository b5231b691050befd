/**
 * Repairs anchors in links between API pages. TypeDoc and Docusaurus disagree on how to number headings that differ
 * only in case, so a link that names an export leads to that export's heading, and a link to a missing anchor leads to
 * the first heading of that name.
 *
 * The package's overview also gets an anchor for each export, such as /api/zoowalk#startserver.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import GithubSlugger from 'github-slugger';
import type { Link, Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { apiDirectory, projectPath } from '../book';

interface Heading {
  readonly anchor: string;
  /** The export that the heading declares on a page of the package, or null. */
  readonly exportName: string | null;
}

export default function remarkApiAnchors() {
  return (tree: Root, page: VFile): void => {
    const path = projectPath(page.path);
    if (!path.startsWith(apiDirectory)) return;
    visit(tree, 'link', (link) => repairAnchor(link, page));
    if (path === `${apiDirectory}/zoowalk.md`) anchorExports(tree);
  };
}

function repairAnchor(link: Link, page: VFile): void {
  const [, file = '', anchor] = /^([^:#]+\.md)?#(.+)$/.exec(link.url) ?? [];
  if (anchor === undefined) return;
  const headings = headingsOf(file === '' ? page.path : join(dirname(page.path), file));
  const declaration = headings.find(({ exportName }) => exportName === codeIn(link));
  if (declaration !== undefined) link.url = `${file}#${declaration.anchor}`;
  else if (!headings.some((heading) => heading.anchor === anchor)) link.url = link.url.replace(/-\d+$/, '');
}

function anchorExports(tree: Root): void {
  const slugger = new GithubSlugger();
  visit(tree, 'link', (link) => {
    const name = codeIn(link);
    if (name !== undefined) link.data = { hProperties: { id: slugger.slug(name) } };
  });
}

const codeIn = ({ children: [label] }: Link): string | undefined =>
  label?.type === 'inlineCode' ? label.value : undefined;

function headingsOf(path: string): readonly Heading[] {
  const slugger = new GithubSlugger();
  return Array.from(readFileSync(path, 'utf8').matchAll(/^(#+) (.+)$/gm), ([, level, text = '']) => ({
    anchor: slugger.slug(text),
    exportName: level === '##' ? text.replace(/[\\()~]/g, '') : null,
  }));
}
