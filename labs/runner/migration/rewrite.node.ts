/** Applies the rename table to a file of the released edition. Everything but names and import paths stays byte for byte. */
import ts from 'typescript';
import { compilerOptionsOf, createCachingHost, diagnosticsOf } from '../grading/types-layer.node.js';
import { parseUnwritten, unwrittenMessage } from '../grading/unwritten.js';
import { projectWorkspace } from '../project.node.js';
import { importEdits, namespaceEdits, targetOf } from './imports.node.js';
import { isMemberName, type MemberName } from './member-sites.js';
import { type Draft, renameMembers } from './members.node.js';
import type { RenameTable } from './rename-table.node.js';
import {
  applyEdits,
  type Compiled,
  descendants,
  type Edit,
  freshNames,
  isShorthand,
  pathOf,
  replaceName,
} from './syntax.js';
import { renameVariables } from './variables.js';

/** @param module the released module that the file replaces */
export function rewrite(text: string, module: string, table: RenameTable): string {
  const original = compile(text, { noResolve: true, noLib: true, types: [] });
  const { file } = original;
  const freshName = freshNames(text);
  const variables = renameVariables(original, (name) => currentNameOf(name, module, table), freshName);
  const localName = (node: ts.ModuleExportName): string => variables.get(node) ?? node.text;

  const nodes = descendants(file);
  const namespaces = new Map(
    nodes.filter(ts.isNamespaceImport).flatMap((declaration) => {
      const symbol = original.checker.getSymbolAtLocation(declaration.name);
      const uses = [...variables.keys()].filter((use) => original.checker.getSymbolAtLocation(use) === symbol);
      return [...namespaceEdits(declaration, uses, table, freshName)];
    }),
  );
  const sites = nodes.filter(isMemberName).filter((node) => !namespaces.has(node));
  const fixedEdits = [
    ...importEdits(file, table, localName, (name) => table.target(module, name.text).name),
    ...[...namespaces.values()].flat(),
    ...nodes.filter(ts.isStringLiteral).flatMap((literal) => unwrittenGapEdits(literal, module, table)),
    ...[...variables]
      .filter(([node]) => !isShorthand(node) && !ts.isImportOrExportSpecifier(node.parent) && !namespaces.has(node))
      .map(([node, name]) => replaceName(node, name)),
  ];

  const memberEdit = (site: MemberName, name: string): Edit => {
    const variable = isShorthand(site) ? localName(site as ts.Identifier) : name;
    return replaceName(site, variable === name ? name : `${name}: ${variable}`);
  };
  const compileDraft = (nameAt: (site: MemberName) => string): Draft => {
    const edits = new Map(sites.map((site) => [site, memberEdit(site, nameAt(site))]));
    const draft = applyEdits(text, [...fixedEdits, ...edits.values()]);
    const compiled = compile(draft.text);
    const names = new Map(
      descendants(compiled.file)
        .filter(isMemberName)
        .map((node) => [node.getStart(), node]),
    );
    const pairs = [...edits].flatMap(([site, edit]) => {
      const node = names.get(draft.starts.get(edit) as number);
      return node === undefined ? [] : [[site, node] as const];
    });
    return { ...compiled, nodes: new Map(pairs) };
  };
  const nameAt = renameMembers(sites, { table, module, freshName, compileDraft });
  return applyEdits(text, [...fixedEdits, ...sites.map((site) => memberEdit(site, nameAt(site)))]).text;
}

export function countErrors(text: string): number {
  return diagnosticsOf(compile(text).program, FILE_PATH).length;
}

function currentNameOf(name: ts.Identifier, module: string, table: RenameTable): string | undefined {
  const { parent } = name;
  if (ts.isImportSpecifier(parent))
    return parent.propertyName === undefined ? targetOf(parent, table)?.name : undefined;
  const path = pathOf(name);
  return path === name.text ? table.target(module, path).name : table.lookUp(module, 'locals', path);
}

/** An unwritten gap throws a message with its own name. With the old name, `update` would conflict in every gap. */
function unwrittenGapEdits(literal: ts.StringLiteral, module: string, table: RenameTable): Edit[] {
  const gap = parseUnwritten(literal.text);
  if (gap === null || !/^[\w.]+$/.test(gap.symbol)) return [];
  const [owner = '', member] = gap.symbol.split('.');
  const suffix = member === undefined ? '' : `.${table.lookUp(module, 'members', gap.symbol) ?? member}`;
  return [replaceName(literal, unwrittenMessage({ ...gap, symbol: table.target(module, owner).name + suffix }))];
}

/** The file exists only in memory. Its path is inside the project so that `#` imports resolve. */
const FILE_PATH = projectWorkspace.path('labs', 'migrated.ts').replaceAll('\\', '/');
const OPTIONS = compilerOptionsOf(projectWorkspace);
const HOST = createCachingHost(OPTIONS);

/** Reusing the last program saves resolving the chapters' imports in every round. */
let lastProgram: ts.Program | undefined;

function compile(text: string, overrides?: ts.CompilerOptions): Compiled & { readonly program: ts.Program } {
  const host: ts.CompilerHost = {
    ...HOST,
    getSourceFile: (path, version, ...rest) =>
      path === FILE_PATH ? ts.createSourceFile(path, text, version, true) : HOST.getSourceFile(path, version, ...rest),
  };
  const program = ts.createProgram(
    [FILE_PATH],
    { ...OPTIONS, ...overrides },
    host,
    overrides ? undefined : lastProgram,
  );
  if (overrides === undefined) lastProgram = program;
  return { program, file: program.getSourceFile(FILE_PATH) as ts.SourceFile, checker: program.getTypeChecker() };
}
