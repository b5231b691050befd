/** The first starter of lab 2 had no `WatchManager.entries`, which the monitoring commands and the simulations call. */

const CLASS_HEAD = /^export class WatchManager\b[^{]*\{(\r?\n)/m;
const DECLARATION = /^[ \t]*(?:(?:public|private|protected|readonly|get) )*\*?entries *[(<:=]/m;

/** It lists nothing, because the learner may have replaced the starter's tables. */
const METHOD = `  /** For diagnostics. \`npm run lab 2 update\` replaces this with the starter's version. */
  entries(): Iterable<[path: string, watchers: ReadonlyMap<Watcher, number>]> {
    return [];
  }

`;

/** Returns any other file as it is. */
export function addWatchEntries(text: string): string {
  if (DECLARATION.test(text)) return text;
  return text.replace(CLASS_HEAD, (head, newline: string) => head + METHOD.replaceAll('\n', newline));
}
