/**
 * Chooses the new names of the members that a file declares and uses. One word can have a different new name in each type,
 * so the checker decides, against the current chapters.
 *
 * The type of `a.b.c` is unknown until `b` has its new name, so this works in rounds. An undecided name is compiled as a
 * placeholder: left as it is, it could resolve to another member that has taken over that name.
 */
import ts from 'typescript';
import { forEachAssignment, type MemberName, ownerTypes } from './member-sites.js';
import { declaredName, type MemberRename, type RenameTable } from './rename-table.js';
import { type Compiled, descendants, isMemberDeclarationName, ownersOf, pathOf } from './syntax.js';

/** The file compiled with provisional member names. */
export interface Draft extends Compiled {
  /** Maps each member name of the original file to its node in the draft. */
  readonly nodes: ReadonlyMap<MemberName, ts.Node>;
}

export interface MemberContext {
  readonly table: RenameTable;
  /** The released module that the file replaces. */
  readonly module: string;
  readonly freshName: (name: string) => string;
  readonly compileDraft: (nameAt: (site: MemberName) => string) => Draft;
}

/** @returns a function that gives the new name for each of the sites */
export function renameMembers(sites: readonly MemberName[], context: MemberContext): (site: MemberName) => string {
  const renamer = new MemberRenamer(sites, context);
  renamer.run();
  return (site) => renamer.nameAt(site) ?? site.text;
}

/** A name, or a declaration in the file that will have the same name. */
type Answer = string | MemberName;

class MemberRenamer {
  private readonly sites: readonly MemberName[];
  private readonly context: MemberContext;
  private readonly answers = new Map<MemberName, Answer>();
  /** Maps the nodes of the current draft back to the original file. */
  private originals = new Map<ts.Node | undefined, MemberName>();

  constructor(sites: readonly MemberName[], context: MemberContext) {
    this.sites = sites;
    this.context = context;
  }

  run(): void {
    this.decideFromTable();
    this.runRounds();
    // Nothing ties the remaining declarations to the chapters, so they are the learner's own.
    for (const site of this.undecided().filter(isMemberDeclarationName)) this.answers.set(site, site.text);
    this.runRounds();
    // The remaining uses have no type, because of `any` or an error. They follow the other uses if those agree.
    for (const site of this.undecided()) {
      const names = new Set(
        this.sites.flatMap((other) => (other.text === site.text ? (this.nameAt(other) ?? []) : [])),
      );
      if (names.size === 1) this.answers.set(site, [...names][0] as string);
    }
  }

  nameAt(site: MemberName): string | undefined {
    return this.answers.get(this.rootOf(site)) as string | undefined;
  }

  private rootOf(site: MemberName): MemberName {
    const answer = this.answers.get(site);
    return typeof answer === 'object' ? this.rootOf(answer) : site;
  }

  private undecided(): MemberName[] {
    return this.sites.filter((site) => !this.answers.has(site));
  }

  /** Decides the starter's own members, and the names that were never renamed and cannot collide. */
  private decideFromTable(): void {
    const { table, module, freshName } = this.context;
    const declarations = this.sites.filter(isMemberDeclarationName);
    for (const site of declarations) {
      const name = table.lookUp(module, 'members', pathOf(site));
      if (name !== undefined) this.answers.set(site, name);
    }
    const candidates = new Set([...table.members.map(({ oldName }) => oldName), ...table.oldNames]);
    for (const site of declarations.filter((each) => !this.answers.has(each))) {
      const siblings = declarations.filter((other) => other.parent.parent === site.parent.parent);
      const first = siblings.find(({ text }) => text === site.text) as MemberName;
      const isTaken = siblings.some((other) => other.text !== site.text && this.nameAt(other) === site.text);
      // Overloads and accessor pairs declare one member several times.
      if (first !== site) this.answers.set(site, first);
      else if (isTaken) this.answers.set(site, freshName(site.text));
      if (isTaken || baseClassOf(site) !== undefined) candidates.add(site.text);
    }
    for (const site of this.undecided()) if (!candidates.has(site.text)) this.answers.set(site, site.text);
  }

  private runRounds(): void {
    for (let before = -1; before < this.answers.size && this.undecided().length > 0; ) {
      before = this.answers.size;
      this.runRound(this.context.compileDraft((site) => this.nameAt(site) ?? `${site.text}$undecided`));
    }
  }

  private runRound({ file, checker, nodes }: Draft): void {
    this.originals = new Map([...nodes].map(([site, node]) => [node, site]));
    for (const site of this.undecided()) {
      const node = nodes.get(site);
      if (node === undefined || this.answers.has(site)) continue;
      const base = baseClassOf(node);
      if (base !== undefined && this.isClaimedBy(checker.getTypeAtLocation(base), site.text)) {
        this.answers.set(site, this.context.freshName(site.text));
      } else {
        this.decide(site, ownerTypes(node, checker));
      }
    }
    if (!this.undecided().some(isMemberDeclarationName)) return;
    forEachAssignment(descendants(file), checker, (source, target) => {
      for (const site of this.declaredSites(source)) this.decide(site, [target]);
      for (const site of this.declaredSites(target)) this.decide(site, [source]);
    });
  }

  private decide(site: MemberName, types: readonly ts.Type[]): void {
    if (this.nameAt(site) !== undefined) return;
    const answers = types.flatMap((type) => this.lookUp(type, site.text));
    const names = new Set(
      answers.flatMap((answer) => (typeof answer === 'string' ? answer : (this.nameAt(answer) ?? []))),
    );
    // The members of a union disagree. A later round may narrow it.
    if (names.size > 1) return;
    const declarations = answers.filter((answer) => typeof answer === 'object');
    const roots = [...declarations, site]
      .filter((each) => this.nameAt(each) === undefined)
      .map((each) => this.rootOf(each));
    // A use follows its declaration and not the other way around, so that the declaration stays open to other evidence.
    const root = roots[0] as MemberName;
    for (const other of roots) if (other !== root) this.answers.set(other, root);
    for (const name of names) this.answers.set(root, name);
  }

  private lookUp(type: ts.Type, oldName: string): Answer[] {
    const own = this.declaredSites(type).filter(({ text }) => text === oldName);
    if (own.length > 0) return own;
    const { table } = this.context;
    const source = type.getSymbol()?.valueDeclaration;
    if (source !== undefined && ts.isSourceFile(source)) {
      return [table.target(table.releasedModule(moduleOfFile(source)), oldName).name];
    }
    const rename = table.members.find((each) => each.oldName === oldName && appliesTo(each, type));
    if (rename !== undefined) return [rename.newName];
    return type.getProperty(oldName) === undefined ? [] : [oldName];
  }

  /** The members of a type that this file declares. */
  private declaredSites(type: ts.Type): MemberName[] {
    const declarations = type.getProperties().flatMap((property) => property.declarations ?? []);
    return declarations.flatMap((declaration) => this.originals.get(ts.getNameOfDeclaration(declaration)) ?? []);
  }

  /** Whether a base class has taken a name that was free in the released edition. */
  private isClaimedBy(base: ts.Type, name: string): boolean {
    const declaration = base.getProperty(name)?.valueDeclaration;
    if (declaration === undefined) return false;
    const renames = this.context.table.members.filter((each) => appliesTo(each, base));
    if (renames.some(({ oldName }) => oldName === name)) return false;
    const isPrivate = (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) !== 0;
    return isPrivate || renames.some((each) => declaredName(each) === name);
  }
}

function baseClassOf(name: ts.Node): ts.Node | undefined {
  const owner = name.parent.parent;
  if (!ts.isClassLike(owner)) return undefined;
  return owner.heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)?.types[0];
}

function appliesTo(rename: MemberRename, type: ts.Type): boolean {
  const { owner, depth } = rename;
  return (type.getProperty(declaredName(rename))?.declarations ?? []).some((declaration) => {
    const owners = ownersOf(declaration);
    return (
      owners[0] === owner.name && owners.length === depth && moduleOfFile(declaration.getSourceFile()) === owner.module
    );
  });
}

const moduleOfFile = ({ fileName }: ts.SourceFile): string => /^.*\/chapters\/(.+)\.ts$/.exec(fileName)?.[1] ?? '';
