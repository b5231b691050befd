/**
 * Tells for which release a file may have been written. Every command asks, and so does the site's editor, so this only
 * compares words and does not load the compiler.
 */
import { importedModules, moduleOf } from './modules.js';
import type { RenameTable } from './rename-table.js';

/** A lab as it is today. */
export interface LabSources {
  /** The module that the learner's file replaces. */
  readonly module: string;
  readonly starter: string;
  readonly reference: string;
}

export interface Edition {
  readonly table: RenameTable;
  /** False if the file only has a word that may be an old name, and the compiler has to decide. */
  readonly isCertain: boolean;
}

/** The modules that a current module imports. */
export type ImportsOf = (module: string) => readonly string[];

/** @returns oldest first; none for a current file */
export function possibleEditions(
  text: string,
  lab: LabSources,
  tables: readonly RenameTable[],
  importsOf: ImportsOf,
): Edition[] {
  const words = wordsOf(text);
  const starterWords = wordsOf(lab.starter);
  const currentWords = new Set([...starterWords, ...wordsOf(lab.reference)]);
  const editions: Edition[] = [];
  for (const table of tables) {
    // A file keeps the names of its starter, and has only a few names of another edition by coincidence.
    const markers = starterRenames(lab, table, starterWords).filter(([oldName]) => !starterWords.has(oldName));
    const oldCount = markers.filter(([oldName]) => words.has(oldName)).length;
    const newCount = markers.filter(([, newName]) => words.has(newName)).length;
    if (oldCount > newCount) return [...editions, { table, isCertain: true }];

    const usesOldMember = (): boolean =>
      reachableOldMembers(text, table, importsOf).some(
        (name) => words.has(name) && !currentWords.has(name) && !isOwnName(text, name),
      );
    const isPossible =
      importedModules(text).some((module) => words.has(module) && table.modules.get(module)?.movedTo !== undefined) ||
      (oldCount === newCount && (oldCount > 0 || importsOldName(text, table, words) || usesOldMember()));
    if (isPossible) editions.push({ table, isCertain: false });
  }
  return editions;
}

const TOKEN = /\/\*[\s\S]*?\*\/|\/\/.*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|[\w$]+/g;

/** The identifiers of a file and the modules that it imports. Comments and other strings are left out. */
function wordsOf(text: string): Set<string> {
  const tokens = text.match(TOKEN) ?? [];
  return new Set(tokens.flatMap((token) => (/^[\w$]/.test(token) ? token : (moduleOf(token.slice(1, -1)) ?? []))));
}

type Rename = readonly [oldName: string, newName: string];

/** The renames that show in the starter: its own declarations, and what it imports. */
function starterRenames(lab: LabSources, table: RenameTable, starterWords: ReadonlySet<string>): Rename[] {
  const renamesIn = (module: string, section: 'names' | 'members' | 'locals'): Rename[] =>
    Object.keys(table.modules.get(module)?.[section] ?? {}).map((key) => [
      key.split('.').at(-1) as string,
      table.lookUp(module, section, key) ?? '',
    ]);
  const own = table.releasedModule(lab.module);
  const declared = [...renamesIn(own, 'names'), ...renamesIn(own, 'members'), ...renamesIn(own, 'locals')];
  const imported = importedModules(lab.starter).flatMap((module): Rename[] => {
    const released = table.releasedModule(module);
    const names = renamesIn(released, 'names');
    return table.modules.get(released)?.movedTo === undefined ? names : [[released, module], ...names];
  });
  const renames = [...declared, ...imported].filter(([, newName]) => starterWords.has(newName));
  return [...new Map(renames.map((rename) => [rename.join(), rename])).values()];
}

const IMPORT = /(?:\{([^{}]*)\}\s*from\s*)?['"]#([\w./-]+)\.js['"]/g;

function importsOldName(text: string, table: RenameTable, words: ReadonlySet<string>): boolean {
  return [...text.matchAll(IMPORT)].some(([, list, module = '']) => {
    // Without a list, as in `import * as`, any word of the file may be one of the module's exports.
    const imported = list === undefined ? words : wordsOf(list);
    return Object.keys(table.modules.get(module)?.names ?? {}).some((name) => imported.has(name));
  });
}

/** The released names of the members that a file can reach through its imports. */
function reachableOldMembers(text: string, table: RenameTable, importsOf: ImportsOf): string[] {
  const reachable = new Set(importedModules(text).map((module) => table.currentModule(module)));
  for (const module of reachable) for (const imported of importsOf(module)) reachable.add(imported);
  return table.ownMembers.filter(({ owner }) => reachable.has(owner.module)).map(({ oldName }) => oldName);
}

/** Whether the file declares a name for itself, and never uses it as a key or as a member of another object. */
function isOwnName(text: string, name: string): boolean {
  const declaration = new RegExp(`\\b(?:const|let|function|private(?: readonly)?) ${name}\\b`);
  const memberUse = new RegExp(`(?:\\.\\s*|['"])${name}\\b|(?:[{,]|^)[ \\t]*${name}\\s*[,:}]`, 'm');
  return declaration.test(text) && !memberUse.test(text.replaceAll('this.', 'this '));
}
