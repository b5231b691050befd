/** A module is what a `#` specifier names: `#runtime/fifo.js` is the module `runtime/fifo`. */

/** @returns null for any other specifier */
export const moduleOf = (specifier: string): string | null => /^#(.+)\.js$/.exec(specifier)?.[1] ?? null;

export const specifierOf = (module: string): string => `#${module}.js`;

/** The paths of the modules that only migrated files import. package.json maps them in the same way. */
export const ADAPTERS: ReadonlyMap<string, string> = new Map([
  ['01-data-model/quota/path-trie', 'labs/runner/migration/compat/path-trie.ts'],
  ['12-request-processors/flush/blocking-flush', 'labs/runner/migration/compat/blocking-flush.ts'],
  ['29-zab/compat/untyped-packets', 'labs/runner/migration/compat/untyped-packets.ts'],
]);

/** Relative to the project root. */
export const sourcePathOf = (module: string): string =>
  ADAPTERS.get(module) ?? (/^(simulator|tests)\//.test(module) ? `${module}.ts` : `chapters/${module}.ts`);

export const importedModules = (text: string): string[] =>
  Array.from(text.matchAll(/['"]#([\w./-]+)\.js['"]/g), ([, module]) => module as string);
