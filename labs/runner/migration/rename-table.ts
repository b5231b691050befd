/**
 * What the modules, exports and members of a release are called today. renames/RELEASE.json lists what changed between that
 * release and the next, so a lookup passes through the tables of all later releases. ../README.md explains the format.
 */

/** Oldest first. f1c6996 has the same names as e9dccb3. */
const RELEASES: readonly string[] = ['e9dccb3', '2a7d9085'];

/** Relative to the project root. */
export const RENAME_FILES: readonly string[] = RELEASES.map(
  (release) => `labs/runner/migration/renames/${release}.json`,
);

/** Null marks a declaration that was removed. */
type Names = Readonly<Record<string, string | null>>;

export interface ModuleRenames {
  /** The module's new name, as in its `#` specifier. */
  readonly movedTo?: string;
  /** Top-level declarations: `"Old": "New"`, or `"Old": "other/module#New"` if it moved to another module. */
  readonly names?: Names;
  /**
   * Properties and methods, by the declarations that enclose them: `"OldClass.old": "new"`. The value is `"field.new"` if
   * the member moved into a collaborator, and `"module#Type.new"` if another type declares it now.
   */
  readonly members?: Names;
  /** The parameters and local variables of a starter: `"OldClass.oldMethod.old": "new"`. */
  readonly locals?: Names;
}

/** The contents of a file in renames/, by module. */
export type Renames = Readonly<Record<string, ModuleRenames>>;

type Section = 'names' | 'members' | 'locals';

/** A top-level declaration in the current chapters. */
export interface Target {
  readonly module: string;
  readonly name: string;
}

export interface MemberRename {
  readonly oldName: string;
  /** `name`, or `field.name`. */
  readonly newName: string;
  /** The top-level declaration that contains the member. */
  readonly owner: Target;
  /** The number of named declarations around the member. */
  readonly depth: number;
}

export interface Declaration {
  readonly module: string;
  /** The names of the enclosing declarations, and then its own. */
  readonly path: readonly string[];
}

export class RenameTable {
  /** The changes up to the next release. */
  readonly modules: ReadonlyMap<string, ModuleRenames>;
  /** The members that `modules` renames, and that still exist. */
  readonly ownMembers: readonly MemberRename[];
  /** Those, followed by the ones that later releases rename. */
  readonly members: readonly MemberRename[];
  /** The top-level names that have changed since this release. */
  readonly oldNames: readonly string[];
  private readonly next: RenameTable | undefined;

  constructor(modules: Renames, next?: RenameTable) {
    this.modules = new Map(Object.entries(modules));
    this.next = next;
    this.ownMembers = [...this.modules].flatMap(([module, { members = {} }]) =>
      Object.keys(members).flatMap((key) => this.memberRename({ module, path: key.split('.') }) ?? []),
    );
    this.members = [...this.ownMembers, ...(next?.members ?? [])];
    this.oldNames = Object.values(modules)
      .flatMap(({ names = {} }) => Object.keys(names))
      .concat(next?.oldNames ?? []);
  }

  currentModule(released: string): string {
    const module = this.nextModule(released);
    return this.next?.currentModule(module) ?? module;
  }

  releasedModule(current: string): string {
    const module = this.next?.releasedModule(current) ?? current;
    if (this.modules.has(module) && this.nextModule(module) === module) return module;
    return [...this.modules].find(([, { movedTo }]) => movedTo === module)?.[0] ?? module;
  }

  /**
   * @param key the names of the enclosing declarations and of the declaration itself, joined by dots
   * @returns its current name, if that is a different one
   */
  lookUp(module: string, section: Section, key: string): string | undefined {
    const path = key.split('.');
    const name = this.follow({ module, path }, section)?.path.at(-1);
    return name === path.at(-1) ? undefined : name;
  }

  /** Where a top-level declaration of a released module is today. A removed one keeps its name. */
  target(module: string, name: string): Target {
    const current = this.follow({ module, path: [name] }, 'names');
    return { module: current?.module ?? this.currentModule(module), name: current?.path[0] ?? name };
  }

  /** @returns where a declaration is today; null if it, or one around it, was removed */
  follow(released: Declaration, section: Section): Declaration | null {
    const renames = this.modules.get(released.module);
    let module = this.nextModule(released.module);
    let path: string[] = [];
    for (const [index, name] of released.path.entries()) {
      const names = renames?.[index === 0 ? 'names' : index === released.path.length - 1 ? section : 'members'] ?? {};
      const key = released.path.slice(0, index + 1).join('.');
      const entry = Object.hasOwn(names, key) ? (names[key] as string | null) : name;
      if (entry === null) return null;
      const [otherModule = '', otherPath] = entry.split('#');
      if (entry === name || otherPath === undefined) path.push(entry);
      else [module, path] = [otherModule, otherPath.split('.')];
    }
    return this.next === undefined ? { module, path } : this.next.follow({ module, path }, section);
  }

  private nextModule(released: string): string {
    return this.modules.get(released)?.movedTo ?? released;
  }

  private memberRename(released: Declaration): MemberRename | null {
    const current = this.follow(released, 'members');
    if (current === null) return null;
    const { module, path } = current;
    const owner = { module, name: path[0] as string };
    return { oldName: released.path.at(-1) as string, newName: path.at(-1) as string, owner, depth: path.length - 1 };
  }
}

/** @returns a table for each release, oldest first like `releases` */
export function createTables(releases: readonly Renames[]): RenameTable[] {
  const tables: RenameTable[] = [];
  for (const renames of [...releases].reverse()) tables.unshift(new RenameTable(renames, tables[0]));
  return tables;
}

/** The name that the owner declares: `field`, for a member that is now `field.name`. */
export const declaredName = ({ newName }: MemberRename): string => newName.split('.')[0] as string;
