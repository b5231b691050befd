/** Finds where the imports and names in a source file are defined, as an editor's "Go to Definition" does. */
import ts from 'typescript';
import { projectPath } from '../book';
import { sourceUrl } from '../repository';
import type { SourceLink } from '../src/reference/viewer/page-format';

/**
 * Local variables and parameters get no link, because their definition is in sight.
 * @param pages the files that have a source page
 */
export function definitionLinks(
  checker: ts.TypeChecker,
  source: ts.SourceFile,
  pages: ReadonlySet<string>,
): SourceLink[] {
  const links: SourceLink[] = [];
  const visit = (node: ts.Node): void => {
    const definition = isName(node) ? definitionOf(checker, node) : undefined;
    const href = definition && urlOf(definition, pages);
    if (href) {
      const { line, character } = source.getLineAndCharacterOfPosition(node.getStart());
      links.push([line, character, node.getWidth(), href]);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return links;
}

function isName(node: ts.Node): boolean {
  if (!ts.isStringLiteral(node)) return ts.isMemberName(node);
  const { parent } = node;
  const isImportCall = ts.isCallExpression(parent) && parent.expression.kind === ts.SyntaxKind.ImportKeyword;
  return isImportCall || ts.isImportDeclaration(parent) || ts.isExportDeclaration(parent);
}

function definitionOf(checker: ts.TypeChecker, name: ts.Node): ts.Declaration | undefined {
  const symbol = checker.getSymbolAtLocation(name);
  const target = symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const declarations = target?.declarations ?? [];
  if (declarations.some((declaration) => ts.getNameOfDeclaration(declaration) === name)) return undefined;
  return declarations.find((declaration) => !isLocal(declaration));
}

function isLocal(declaration: ts.Declaration): boolean {
  if (ts.isParameter(declaration) || ts.isTypeParameterDeclaration(declaration)) return true;
  return ts.findAncestor(declaration.parent, (outer) => ts.isBlock(outer) || ts.isParameter(outer)) !== undefined;
}

function urlOf(definition: ts.Declaration, pages: ReadonlySet<string>): string | undefined {
  const file = definition.getSourceFile();
  const path = projectPath(file.fileName);
  if (!pages.has(path)) return undefined;
  if (ts.isSourceFile(definition)) return sourceUrl(path);
  return sourceUrl(path, file.getLineAndCharacterOfPosition(definition.getStart()).line + 1);
}
