/** Applies a release's rename table to a file of that release. Everything but names and import paths stays byte for byte. */
import ts from 'typescript';
import { parseUnwritten, unwrittenMessage } from '../grading/unwritten.js';
import type { Compiler } from './compiler.js';
import { importEdits, namespaceEdits, targetOf } from './imports.js';
import { isMemberName, type MemberName } from './member-sites.js';
import { type Draft, renameMembers } from './members.js';
import type { RenameTable } from './rename-table.js';
import { applyEdits, descendants, type Edit, freshNames, isShorthand, pathOf, replaceName } from './syntax.js';
import { renameVariables } from './variables.js';

/** @param module the released module that the file replaces */
export function rewrite(text: string, module: string, table: RenameTable, compiler: Compiler): string {
  const original = compiler.compileWithoutImports(text);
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

  const memberEdit = (site: MemberName, newName: string): Edit => {
    // Only an expression can reach into a collaborator. Elsewhere the old name stays, and the type check reports it.
    const name = newName.includes('.') && !ts.isPropertyAccessExpression(site.parent) ? site.text : newName;
    const variable = isShorthand(site) ? localName(site as ts.Identifier) : name;
    return replaceName(site, variable === name ? name : `${name}: ${variable}`);
  };
  const compileDraft = (nameAt: (site: MemberName) => string): Draft => {
    const edits = new Map(sites.map((site) => [site, memberEdit(site, nameAt(site))]));
    const draft = applyEdits(text, [...fixedEdits, ...edits.values()]);
    const compiled = compiler.compile(draft.text);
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
