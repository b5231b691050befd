/**
 * Repairs anchors in links between API pages. TypeDoc and Docusaurus disagree on how to number headings that differ
 * only in case, so a link to a missing anchor is redirected to the first heading of that name.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import GithubSlugger from 'github-slugger';
import type { Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { apiDirectory, projectPath } from '../book';

export default function remarkApiAnchors() {
  return (tree: Root, page: VFile): void => {
    if (!projectPath(page.path).startsWith(apiDirectory)) return;
    visit(tree, 'link', (link) => {
      const [, file = '', anchor] = /^([^:#]+\.md)?#(.+)$/.exec(link.url) ?? [];
      if (anchor === undefined) return;
      const target = file === '' ? page.path : join(dirname(page.path), file);
      if (!anchorsOf(target).has(anchor)) link.url = link.url.replace(/-\d+$/, '');
    });
  };
}

function anchorsOf(path: string): ReadonlySet<string> {
  const slugger = new GithubSlugger();
  const headings = readFileSync(path, 'utf8').matchAll(/^#+ (.+)$/gm);
  return new Set(Array.from(headings, ([, text = '']) => slugger.slug(text)));
}
