/** Rewrites the places where a file names another module or one of its exports. */
import ts from 'typescript';
import { moduleOf, specifierOf } from './modules.js';
import type { RenameTable, Target } from './rename-table.js';
import { descendants, type Edit, replace, replaceName } from './syntax.js';

type Specifier = ts.ImportSpecifier | ts.ExportSpecifier;

/** The name that an import or export specifier has in this file, or under which the file exports it. */
type NameOf = (name: ts.ModuleExportName) => string;

/** Where the export that a specifier imports or re-exports is today. Null if it does not come from a chapter. */
export function targetOf(specifier: Specifier, table: RenameTable): Target | null {
  const path = (ts.isImportSpecifier(specifier) ? specifier.parent.parent : specifier.parent).parent.moduleSpecifier;
  const module = path !== undefined && ts.isStringLiteral(path) ? moduleOf(path.text) : null;
  return module === null ? null : table.target(module, (specifier.propertyName ?? specifier.name).text);
}

export function importEdits(file: ts.SourceFile, table: RenameTable, localName: NameOf, exportedName: NameOf): Edit[] {
  const specifierText = (specifier: Specifier): string => {
    const source = specifier.propertyName ?? specifier.name;
    const isImport = ts.isImportSpecifier(specifier);
    const from = targetOf(specifier, table)?.name ?? (isImport ? source.text : localName(source));
    const to = isImport ? localName(specifier.name) : exportedName(specifier.name);
    return `${specifier.isTypeOnly ? 'type ' : ''}${from === to ? to : `${from} as ${to}`}`;
  };

  return descendants(file).flatMap((node): Edit[] => {
    if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node))
      return declarationEdits(node, table, specifierText);
    if (ts.isImportTypeNode(node)) return importTypeEdits(node, table);
    const isDynamicImport = ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword;
    return isDynamicImport ? pathEdits(node.arguments[0], (module) => table.currentModule(module)) : [];
  });
}

function pathEdits(path: ts.Node | undefined, move: (module: string) => string): Edit[] {
  const module = path !== undefined && ts.isStringLiteralLike(path) ? moduleOf(path.text) : null;
  return path === undefined || module === null ? [] : [replaceName(path, specifierOf(move(module)))];
}

/** A declaration whose exports ended up in several modules becomes one declaration for each. */
function declarationEdits(
  node: ts.ImportDeclaration | ts.ExportDeclaration,
  table: RenameTable,
  specifierText: (specifier: Specifier) => string,
): Edit[] {
  const specifiers = descendants(node).filter(ts.isImportOrExportSpecifier);
  const modules = specifiers.map((specifier) => targetOf(specifier, table)?.module);
  const edits = pathEdits(node.moduleSpecifier, (module) => modules[0] ?? table.currentModule(module));
  const isTypeOnly = ts.isImportDeclaration(node) ? node.importClause?.isTypeOnly : node.isTypeOnly;
  const keyword = `${ts.isImportDeclaration(node) ? 'import' : 'export'}${isTypeOnly ? ' type' : ''}`;
  for (const [index, specifier] of specifiers.entries()) {
    const module = modules[index];
    if (module === undefined || module === modules[0]) {
      edits.push(replace(specifier, specifierText(specifier)));
      continue;
    }
    // Removes the specifier and the comma before it, but not a comment between them.
    const comment = specifier.getFullText().slice(0, specifier.getLeadingTriviaWidth());
    edits.push({ start: specifier.pos - 1, end: specifier.end, text: comment.trim() === '' ? '' : comment });
    if (modules.indexOf(module) < index) continue;
    const moved = specifiers.filter((_, each) => modules[each] === module).map(specifierText);
    edits.push(insertLineAfter(node, `${keyword} { ${moved.join(', ')} } from '${specifierOf(module)}';`));
  }
  return edits;
}

/** `import('#module.js').Name` */
function importTypeEdits(node: ts.ImportTypeNode, table: RenameTable): Edit[] {
  const path = ts.isLiteralTypeNode(node.argument) ? node.argument.literal : undefined;
  const module = path !== undefined && ts.isStringLiteral(path) ? moduleOf(path.text) : null;
  if (module === null) return [];
  let name = node.qualifier;
  while (name !== undefined && ts.isQualifiedName(name)) name = name.left;
  if (name === undefined) return pathEdits(path, () => table.currentModule(module));
  const target = table.target(module, name.text);
  return [...pathEdits(path, () => target.module), replace(name, target.name)];
}

/** Rewrites `namespace.name`. An export that moved to another module gets a namespace import of its own. */
export function namespaceEdits(
  declaration: ts.NamespaceImport,
  uses: readonly ts.Node[],
  table: RenameTable,
  freshName: (name: string) => string,
): Map<ts.Node, Edit[]> {
  const statement = declaration.parent.parent;
  const module = ts.isStringLiteral(statement.moduleSpecifier) ? moduleOf(statement.moduleSpecifier.text) : null;
  const edits = new Map<ts.Node, Edit[]>();
  if (module === null) return edits;
  const namespaces = new Map<string, string>();
  for (const use of uses) {
    const { parent } = use;
    const name = ts.isPropertyAccessExpression(parent) ? parent.name : ts.isQualifiedName(parent) ? parent.right : null;
    if (name === null) continue;
    const target = table.target(module, name.text);
    edits.set(name, [replace(name, target.name)]);
    if (target.module === table.currentModule(module)) continue;
    const namespace = namespaces.get(target.module) ?? freshName(declaration.name.text);
    const line = `import ${declaration.parent.isTypeOnly ? 'type ' : ''}* as ${namespace} from '${specifierOf(target.module)}';`;
    edits.set(use, [
      replace(use, namespace),
      ...(namespaces.has(target.module) ? [] : [insertLineAfter(statement, line)]),
    ]);
    namespaces.set(target.module, namespace);
  }
  return edits;
}

function insertLineAfter(node: ts.Node, line: string): Edit {
  const newline = node.getSourceFile().text.includes('\r\n') ? '\r\n' : '\n';
  return { start: node.end, end: node.end, text: `${newline}${line}` };
}
