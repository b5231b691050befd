/** A module is what a `#` specifier names: `#runtime/fifo.js` is the module `runtime/fifo`. */

/** @returns null for any other specifier */
export const moduleOf = (specifier: string): string | null => /^#(.+)\.js$/.exec(specifier)?.[1] ?? null;

/** Relative to the project root. */
export const sourcePathOf = (module: string): string => `chapters/${module}.ts`;

export const importedModules = (text: string): string[] =>
  Array.from(text.matchAll(/['"]#([\w./-]+)\.js['"]/g), ([, module]) => module as string);
