/**
 * Tells whether a file was written for the released starter or for the current one. Every command asks, so this only
 * compares words and does not load the compiler.
 */
import { existsSync } from 'node:fs';
import { type Lab, projectWorkspace, readText } from '../project.node.js';
import { moduleOf, RENAMES, releasedModuleOf } from './rename-table.node.js';

/** `unclear` means that the file may use a released name, and only the compiler can tell. */
export type Edition = 'released' | 'current' | 'unclear';

export function editionOf(lab: Lab, text: string): Edition {
  const words = wordsOf(text);
  const starterWords = wordsOf(readText(projectWorkspace.starterFile(lab)));
  // A file keeps the names of its starter, and has only a few names of the other edition by coincidence.
  const markers = starterRenames(lab, starterWords).filter(([oldName]) => !starterWords.has(oldName));
  const oldCount = markers.filter(([oldName]) => words.has(oldName)).length;
  const newCount = markers.filter(([, newName]) => words.has(newName)).length;
  if (oldCount > newCount) return 'released';
  if (modulesIn(words).some((module) => RENAMES.currentModule(module) !== module)) return 'unclear';
  if (newCount > oldCount) return 'current';
  return importableOldNames(words).some((name) => words.has(name) && !starterWords.has(name)) ? 'unclear' : 'current';
}

const TOKEN = /\/\*[\s\S]*?\*\/|\/\/.*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|[\w$]+/g;

/** The identifiers of a file and the modules that it imports. Comments and other strings are left out. */
function wordsOf(text: string): Set<string> {
  const tokens = text.match(TOKEN) ?? [];
  return new Set(tokens.flatMap((token) => (/^[\w$]/.test(token) ? token : (moduleOf(token.slice(1, -1)) ?? []))));
}

const modulesIn = (words: ReadonlySet<string>): string[] => [...words].filter((word) => word.includes('/'));

type Rename = readonly [oldName: string, newName: string];

/** The renames that show in the starter: its own declarations, and what it imports. */
function starterRenames(lab: Lab, starterWords: ReadonlySet<string>): Rename[] {
  const own = RENAMES.modules.get(releasedModuleOf(lab));
  const declared = [own?.names, own?.members, own?.locals]
    .flatMap((names) => Object.entries(names ?? {}))
    .map(([path, newName]): Rename => [path.split('.').at(-1) as string, newName]);
  const imported = modulesIn(starterWords).flatMap((module): Rename[] => {
    const released = RENAMES.releasedModule(module);
    return [[released, module], ...Object.entries(RENAMES.modules.get(released)?.names ?? {})];
  });
  const renames = [...declared, ...imported].filter(([, newName]) => starterWords.has(newName));
  return [...new Map(renames.map((rename) => [rename.join(), rename])).values()];
}

/** The released names of the exports that a file can import from its modules, and of the members that it can reach. */
function importableOldNames(words: ReadonlySet<string>): string[] {
  const exports = modulesIn(words).flatMap((module) => Object.keys(RENAMES.modules.get(module)?.names ?? {}));
  const reachable = new Set(modulesIn(words));
  for (const module of reachable) {
    const path = projectWorkspace.path('chapters', `${module}.ts`);
    if (existsSync(path)) for (const imported of modulesIn(wordsOf(readText(path)))) reachable.add(imported);
  }
  const members = RENAMES.members.filter(({ owner }) => reachable.has(owner.module));
  return [...exports, ...members.map(({ oldName }) => oldName)];
}
