/** Lets the tests' child processes use dist/, which loads ten times as fast as the sources, unless it is out of date. */
import { statSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { hasSourceNewerThan } from '#runtime/node/stale-bundle.node.js';
import { BUNDLE, projectPath } from '#tests/harness/project-files.node.js';

export function isBuildCurrent(): boolean {
  const bundle = statSync(BUNDLE, { throwIfNoEntry: false });
  return bundle !== undefined && !hasSourceNewerThan(projectPath('chapters'), bundle.mtimeMs);
}

/** The URL from which a program imports the `zoowalk` package, and the Node.js arguments that it needs for that. */
export function libraryForPrograms(): { readonly url: string; readonly nodeArgs: readonly string[] } {
  return isBuildCurrent()
    ? { url: pathToFileURL(projectPath('dist/index.cjs')).href, nodeArgs: [] }
    : {
        url: pathToFileURL(projectPath('chapters/index.node.ts')).href,
        nodeArgs: ['--import', import.meta.resolve('tsx')],
      };
}
