/**
 * Pins the names that a student's file can rely on, in importable-names.txt: what the starters import or declare, the lab
 * library, and their public members. A refactoring updates the references and the known answers, so no other test would
 * notice that it breaks the files that students already have. For the same reason, a name stays when a starter drops it.
 */
import ts from 'typescript';
import { expect, test } from 'vitest';
import { importedModules, moduleOf, sourcePathOf } from '../modules.js';
import { loadLabs, projectWorkspace, readText } from '../project.node.js';
import { importableModules } from './import-rule.js';
import { compilerOptionsOf } from './types-layer.node.js';

const LIST = 'labs/runner/grading/importable-names.txt';
const REMOVED = `Students' lab files can use these names, so keep them. If a starter no longer imports a module, add that to
LAB_LIBRARY. If users gain from breaking their files, add the upgrade step to CHANGELOG.md. Then delete the name from
${LIST} by hand`;

const starters = (await loadLabs()).map((lab) => ({ lab, text: readText(projectWorkspace.starterFile(lab)) }));
const library = importableModules([]);
const ownModules = starters.map(({ lab }) => moduleOf(lab.specifier) as string);
const modules = [...new Set([...importableModules(starters.map(({ text }) => text)), ...ownModules])].sort();
const pathOf = (module: string) => projectWorkspace.path(sourcePathOf(module));
const program = ts.createProgram(modules.map(pathOf), compilerOptionsOf(projectWorkspace));
const checker = program.getTypeChecker();

/** As `MODULE NAME`. */
function namesInStarter({ lab, text }: (typeof starters)[number]): string[] {
  const namesIn = (clause: string) => Array.from(clause.matchAll(/(?:^|,)\s*(?:type )?(\w+)/g), ([, name]) => name);
  const imported = Array.from(text.matchAll(/^(?:import|export) (?:type )?\{([^}]*)\} from '#(.+)\.js';/gm)).flatMap(
    ([, clause = '', module]) => namesIn(clause).map((name) => `${module} ${name}`),
  );
  const declared = text.matchAll(/^export (?:abstract |async )?(?:class|const|function|interface|type)\W+(\w+)/gm);
  return [...imported, ...Array.from(declared, ([, name]) => `${moduleOf(lab.specifier)} ${name}`)];
}

const line = (owner: string, names: string[]) => `${owner}: ${[...new Set(names)].sort().join(' ')}`.trimEnd();

/** A line for the module's kept exports, and one for each of them that has members. */
function linesOf(module: string, keptNames: Set<string>): string[] {
  const file = program.getSourceFile(pathOf(module)) as ts.SourceFile;
  const exported = checker
    .getExportsOfModule(checker.getSymbolAtLocation(file) as ts.Symbol)
    .filter(({ name }) => library.includes(module) || keptNames.has(`${module} ${name}`));
  const members = new Map(exported.map((symbol) => [symbol.name, membersOf(symbol)]));
  const withMembers = [...members].flatMap(([name, own]) => (own.length > 0 ? line(`${module} ${name}`, own) : []));
  return [line(module, [...members.keys()]), ...withMembers.sort()];
}

/** Of its type and of its value, without those that JavaScript or a package declares. */
function membersOf(exported: ts.Symbol): string[] {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const isOursAndPublic = (declaration: ts.Declaration) =>
    !declaration.getSourceFile().isDeclarationFile &&
    !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier);
  return [checker.getDeclaredTypeOfSymbol(symbol), checker.getTypeOfSymbol(symbol)]
    .flatMap((type) => (type.isUnion() ? type.types : [type]))
    .flatMap((type) => type.getProperties())
    .filter(({ name, declarations }) => !/^(#|__)/.test(name) && declarations?.some(isOursAndPublic))
    .map(({ name }) => name);
}

/** `runtime/fifo Fifo: peek push` has the entries `runtime/fifo Fifo peek` and `runtime/fifo Fifo push`. */
const entriesOf = (list: string) =>
  Array.from(list.matchAll(/^(.+): (.+)$/gm)).flatMap(([, owner, names = '']) =>
    names.split(' ').map((name) => `${owner} ${name}`),
  );

test("no name that a student's file can rely on has been removed, and the list has the new ones", async () => {
  const listed = entriesOf(readText(projectWorkspace.path(LIST)));
  const inStarters = starters.flatMap(namesInStarter);
  const keptNames = new Set([...listed, ...inStarters]);
  const labLines = starters.map(({ lab, text }) => line(`lab ${lab.number}`, importedModules(text)));
  const list = `${[...labLines, ...modules.flatMap((module) => linesOf(module, keptNames))].join('\n')}\n`;
  const current = new Set(entriesOf(list));
  // This comes first, so that --update cannot remove a name.
  expect(
    [...keptNames].filter((entry) => !current.has(entry)),
    REMOVED,
  ).toEqual([]);
  await expect(list).toMatchFileSnapshot(projectWorkspace.path(LIST), 'run: npm test -- importable-names --update');
});
