/** Redirects from the source page and the API page that a file had in a release to the ones that it has now. */
import { existsSync } from 'node:fs';
import { ADAPTERS, sourcePathOf } from '../../labs/runner/migration/modules';
import { createTables } from '../../labs/runner/migration/rename-table';
import { routePath } from '../../scripts/site/address.node';
import { releases } from '../plugins/renames';
import { htmlFile, writeFile } from './output';

/** Files that were removed, each with the one that does its job now. */
const SUCCESSORS = {
  '07-standalone-startup/simulation/careful-writer': 'simulator/cluster/ensemble/client-workload',
  '07-standalone-startup/simulation/troubled-run': 'simulator/cluster/ensemble/ensemble-fault-run',
  '21-distributed-lock/support/state-node': '21-distributed-lock/support/container-warning',
  'simulator/cluster/server/durability-workload': 'simulator/cluster/ensemble/client-workload',
  'simulator/cluster/server/server-fault-run': 'simulator/cluster/ensemble/ensemble-fault-run',
};

/** Folders that were inside chapters/: where each is now, and where it was. */
const MOVED_FOLDERS = [
  ['simulator/', 'chapters/simulator/'],
  ['tests/chapters/', 'chapters/'],
  ['tests/', 'chapters/testing/'],
] as const;

/** @param sources the files that have a source page */
export function writeRedirects(outDir: string, sources: Iterable<string>): void {
  const exists = (page: string): boolean => existsSync(htmlFile(outDir, page));
  const redirect = (from: string, to: string | undefined): void => {
    if (to !== undefined && !exists(from)) writeFile(htmlFile(outDir, from), redirectPage(routePath(to)));
  };
  for (const path of sources) {
    const [now, before] = MOVED_FOLDERS.find(([folder]) => path.startsWith(folder)) ?? [];
    if (now !== undefined) redirect(`/source/${path.replace(now, before)}/`, [`/source/${path}/`].find(exists));
  }
  for (const [released, current] of movedModules()) {
    // Not every file has a page of each kind.
    const source = `/source/${sourcePathOf(current)}/`;
    redirect(`/source/chapters/${released}.ts/`, [source].find(exists));
    // An adapter's API page is itself a redirect.
    const api = ADAPTERS.has(current) ? source : `/api/${current}/`;
    redirect(`/api/${released}/`, [api, source, '/api/'].find(exists));
  }
}

function movedModules(): Map<string, string> {
  const moves = new Map(Object.entries(SUCCESSORS));
  for (const module of ADAPTERS.keys()) moves.set(module, module);
  for (const table of createTables(releases)) {
    for (const [module, { movedTo }] of table.modules) {
      if (movedTo !== undefined) moves.set(module, table.currentModule(module));
    }
  }
  return moves;
}

/** The script keeps the fragment, which a refresh would drop. */
const redirectPage = (url: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="robots" content="noindex">
<title>This page has moved</title>
<script>location.replace(${JSON.stringify(url)} + location.search + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url=${url}"></noscript>
<a href="${url}">This page has moved.</a>
</html>
`;
