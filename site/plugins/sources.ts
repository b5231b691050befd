/** Generates pages for the chapters' source files and for whatever else a page links to, when no repository is configured. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from '@docusaurus/types';
import { ADAPTERS } from '../../labs/runner/migration/modules';
import { routePath } from '../address';
import { codeFolders, project } from '../book';
import { repositoryUrl, sourceUrl } from '../repository';
import { chapterFiles } from './code-map';
import { allLinkedFiles } from './linked-files';

export interface SourceData {
  /** Relative to the project root. */
  readonly path: string;
  readonly text: string;
}

export default function sources(): Plugin {
  return {
    name: 'zoowalk-sources',
    async contentLoaded({ actions: { addRoute, createData } }) {
      if (repositoryUrl !== null) return;
      const files = [
        'chapters/index.node.ts',
        'chapters/client.node.ts',
        ...codeFolders.flatMap(sourcesOf),
        ...ADAPTERS.values(),
        ...allLinkedFiles(),
      ];
      for (const path of new Set(files)) {
        const source: SourceData = { path, text: textOf(join(project, path)) };
        const data = await createData(`${path.replaceAll('/', '-')}.json`, JSON.stringify(source));
        addRoute({
          path: routePath(sourceUrl(path)),
          component: '@site/src/reference/Source.tsx',
          modules: { data },
          exact: true,
        });
      }
    },
  };
}

/** A folder's text is the list of its entries. */
const textOf = (file: string): string =>
  statSync(file).isDirectory()
    ? readdirSync(file).sort().join('\n')
    : readFileSync(file, 'utf8').replaceAll('\r\n', '\n');

const sourcesOf = (folder: string): string[] =>
  chapterFiles(folder)
    .filter(({ isTest }) => !isTest)
    .map(({ path }) => path);
