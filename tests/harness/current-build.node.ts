/** Lets the tests' child processes use dist/, which loads ten times as fast as the sources, unless it is out of date. */
import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { hasSourceNewerThan } from '#runtime/node/stale-bundle.node.js';

const dist = new URL('../../dist/', import.meta.url);
const chapters = new URL('../../chapters/', import.meta.url);

export function isBuildCurrent(): boolean {
  const bundle = statSync(new URL('zoowalk.js', dist), { throwIfNoEntry: false });
  return bundle !== undefined && !hasSourceNewerThan(fileURLToPath(chapters), bundle.mtimeMs);
}

/** The URL from which a program imports the `zoowalk` package, and the Node.js arguments that it needs for that. */
export function libraryForPrograms(): { readonly url: string; readonly nodeArgs: readonly string[] } {
  return isBuildCurrent()
    ? { url: new URL('index.cjs', dist).href, nodeArgs: [] }
    : { url: new URL('index.node.ts', chapters).href, nodeArgs: ['--import', import.meta.resolve('tsx')] };
}
