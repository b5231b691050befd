/**
 * Starts the slow work of the remark plugins for all pages at once, before Docusaurus compiles the first: the diagrams on the
 * other core, and the listings in one run of the formatter. It searches the text, and whatever it misses is done on demand.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Plugin } from '@docusaurus/types';
import { allPages, project } from '../book';
import { readProjectFile } from '../project-file';
import { deferredFileOf, renderDiagramsIn } from './diagrams/deferred';
import { formatAhead } from './format-code';

const LISTING = /```ts file=(\S+) symbol=/g;

export default function headStart(): Plugin {
  const cited = new Set<string>();
  for (const page of allPages()) {
    const text = readProjectFile(page);
    // The page reports an error, with its line.
    if (deferredFileOf(page) === null) renderDiagramsIn(text).catch(() => {});
    for (const [, file = ''] of text.matchAll(LISTING)) cited.add(join(project, dirname(page), file));
  }
  formatAhead([...cited].filter(existsSync).map((file) => readFileSync(file, 'utf8')));
  return { name: 'zoowalk-head-start' };
}
