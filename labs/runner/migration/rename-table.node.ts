/**
 * What the modules, exports and members of the released chapters are called today. The data is in renames.json, keyed by
 * the released names; labs/README.md explains how to add to it.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import type { Lab } from '../project.node.js';

type Names = Readonly<Record<string, string>>;

export interface ModuleRenames {
  /** The module's current path under chapters/, without the extension. */
  readonly movedTo?: string;
  /** Top-level declarations: `"Old": "New"`, or `"Old": "other/module#New"` if it moved to another module. */
  readonly names?: Names;
  /** Properties and methods, by the declarations that enclose them: `"OldClass.old": "new"`. */
  readonly members?: Names;
  /** The parameters and local variables of a starter: `"OldClass.oldMethod.old": "new"`. */
  readonly locals?: Names;
}

/** A top-level declaration in the current chapters. */
export interface Target {
  readonly module: string;
  readonly name: string;
}

export interface MemberRename {
  readonly oldName: string;
  readonly newName: string;
  /** The top-level declaration that contains the member. */
  readonly owner: Target;
  /** The number of named declarations around the member. */
  readonly depth: number;
}

export class RenameTable {
  readonly modules: ReadonlyMap<string, ModuleRenames>;
  readonly members: readonly MemberRename[];

  constructor(modules: Readonly<Record<string, ModuleRenames>>) {
    this.modules = new Map(Object.entries(modules));
    this.members = [...this.modules].flatMap(([module, { members = {} }]) =>
      Object.entries(members).map(([path, newName]) => {
        const names = path.split('.');
        const owner = this.target(module, names[0] as string);
        return { oldName: names.at(-1) as string, newName, owner, depth: names.length - 1 };
      }),
    );
  }

  currentModule(released: string): string {
    return this.modules.get(released)?.movedTo ?? released;
  }

  releasedModule(current: string): string {
    if (this.modules.has(current) && this.currentModule(current) === current) return current;
    return [...this.modules].find(([, { movedTo }]) => movedTo === current)?.[0] ?? current;
  }

  /** @param path the names of the enclosing declarations and of the declaration itself, joined by dots */
  lookUp(module: string, section: 'names' | 'members' | 'locals', path: string): string | undefined {
    const names = this.modules.get(module)?.[section] ?? {};
    return Object.hasOwn(names, path) ? names[path] : undefined;
  }

  /** Where a top-level declaration of a released module is today. */
  target(module: string, name: string): Target {
    const entry = this.lookUp(module, 'names', name) ?? name;
    const [first = '', second] = entry.split('#');
    return second === undefined ? { module: this.currentModule(module), name: first } : { module: first, name: second };
  }
}

export const RENAMES = new RenameTable(JSON.parse(readFileSync(new URL('renames.json', import.meta.url), 'utf8')));

/** `#runtime/fifo.js` is the module `runtime/fifo`. Returns null for a specifier that does not name a chapter's file. */
export const moduleOf = (specifier: string): string | null => /^#(.+)\.js$/.exec(specifier)?.[1] ?? null;

export const specifierOf = (module: string): string => `#${module}.js`;

export const releasedModuleOf = (lab: Lab): string => RENAMES.releasedModule(moduleOf(lab.specifier) as string);

/** The name of the learner's file in the released labs. Most labs still use it. */
export const releasedFileName = (lab: Lab): string => `${posix.basename(releasedModuleOf(lab))}.ts`;
