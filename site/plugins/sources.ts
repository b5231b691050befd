/** Generates pages for the chapters' source files, as link targets when no repository is configured. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from '@docusaurus/types';
import { ADAPTERS } from '../../labs/runner/migration/modules';
import { routePath } from '../address';
import { codeFolders, project } from '../book';
import { repositoryUrl, sourceUrl } from '../repository';
import { chapterFiles } from './code-map';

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
      ];
      for (const path of files) {
        const text = readFileSync(join(project, path), 'utf8').replaceAll('\r\n', '\n');
        const source: SourceData = { path, text };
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

const sourcesOf = (folder: string): string[] =>
  chapterFiles(folder)
    .filter(({ isTest }) => !isTest)
    .map(({ path }) => path);
