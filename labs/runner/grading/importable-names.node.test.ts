/**
 * Pins what a student's file can import, in importable-names.txt. A refactoring updates the references and the known answers,
 * so no other test would notice that it breaks the files that students already have.
 */
import ts from 'typescript';
import { expect, test } from 'vitest';
import { importedModules, sourcePathOf } from '../modules.js';
import { loadLabs, projectWorkspace, readText } from '../project.node.js';
import { importableModules } from './import-rule.js';
import { compilerOptionsOf } from './types-layer.node.js';

const LIST = 'labs/runner/grading/importable-names.txt';
const REMOVED = `Students' lab files can use these names, so keep them. If a starter no longer imports a module, add that to
LAB_LIBRARY. If users gain from breaking their files, add the upgrade step to CHANGELOG.md. Then delete the name from
${LIST} by hand`;

const starters = new Map((await loadLabs()).map((lab) => [lab.number, readText(projectWorkspace.starterFile(lab))]));
const modules = importableModules([...starters.values()]);
const pathOf = (module: string) => projectWorkspace.path(sourcePathOf(module));
const program = ts.createProgram(modules.map(pathOf), compilerOptionsOf(projectWorkspace));
const checker = program.getTypeChecker();

const line = (owner: string, names: string[]) => `${owner}: ${[...new Set(names)].sort().join(' ')}`.trimEnd();

/** A line for the module's exports, and one for each export that has members. */
function linesOf(module: string): string[] {
  const file = program.getSourceFile(pathOf(module)) as ts.SourceFile;
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(file) as ts.Symbol);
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

test("no name that a student's file can import has been removed, and the list has the new ones", async () => {
  const labLines = [...starters].map(([number, starter]) => line(`lab ${number}`, importedModules(starter)));
  const list = `${[...labLines, ...modules.flatMap(linesOf)].join('\n')}\n`;
  const current = new Set(entriesOf(list));
  const removed = entriesOf(readText(projectWorkspace.path(LIST))).filter((entry) => !current.has(entry));
  // This comes first, so that --update cannot remove a name.
  expect(removed, REMOVED).toEqual([]);
  await expect(list).toMatchFileSnapshot(projectWorkspace.path(LIST), 'run: npm test -- importable-names --update');
});
