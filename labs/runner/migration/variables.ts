/**
 * Chooses the new names of a file's variables, functions, types and imports. A name of the learner's that would collide
 * with one of them gets a number appended.
 */
import ts from 'typescript';
import { type Compiled, descendants, isPropertyName, isShorthand, nameOf } from './syntax.js';

interface Variable {
  readonly declaration: ts.Identifier;
  readonly scope: ts.Node;
  readonly uses: ts.Identifier[];
  name: string;
}

/**
 * @param renamed the current name of a declaration, if it has changed
 * @returns the new name for every identifier that refers to a variable of the file
 */
export function renameVariables(
  { file, checker }: Compiled,
  renamed: (declaration: ts.Identifier) => string | undefined,
  freshName: (name: string) => string,
): Map<ts.Node, string> {
  const byDeclaration = new Map<ts.Identifier, Variable>();
  const globals: ts.Identifier[] = [];
  for (const use of descendants(file).filter(isVariableName)) {
    const declaration = declarationOf(use, checker);
    if (declaration === undefined) {
      globals.push(use);
      continue;
    }
    const variable = byDeclaration.get(declaration) ?? {
      declaration,
      scope: scopeOf(declaration),
      uses: [],
      name: renamed(declaration) ?? declaration.text,
    };
    variable.uses.push(use);
    byDeclaration.set(declaration, variable);
  }

  const variables = [...byDeclaration.values()];
  for (const variable of variables.filter(isRenamed)) {
    for (const other of variables) {
      if (!collide(variable, other)) continue;
      const loser = priorityOf(other) > priorityOf(variable) ? variable : other;
      loser.name = freshName(loser.name);
    }
    const hidesGlobal = globals.some((use) => use.text === variable.name && contains(variable.scope, use));
    if (hidesGlobal && !isExported(variable)) variable.name = freshName(variable.name);
  }
  return new Map(variables.flatMap(({ uses, name }) => uses.map((use) => [use, name] as const)));
}

function isVariableName(node: ts.Node): node is ts.Identifier {
  if (!ts.isIdentifier(node) || node.text === '') return false;
  const { parent } = node;
  if (ts.isImportSpecifier(parent)) return parent.name === node;
  if (ts.isExportSpecifier(parent)) {
    return parent.parent.parent.moduleSpecifier === undefined && (parent.propertyName ?? parent.name) === node;
  }
  const isLabel =
    ts.isLabeledStatement(parent) || ts.isBreakOrContinueStatement(parent) || ts.isNamedTupleMember(parent);
  if (isLabel || ts.isImportTypeNode(ts.isQualifiedName(parent) ? parent.parent : parent)) return false;
  return isShorthand(node) || !isPropertyName(node);
}

const ANY_MEANING = ts.SymbolFlags.Value | ts.SymbolFlags.Type | ts.SymbolFlags.Namespace | ts.SymbolFlags.Alias;

function declarationOf(use: ts.Identifier, checker: ts.TypeChecker): ts.Identifier | undefined {
  const { parent } = use;
  const isDeclaration =
    nameOf(parent) === use && !ts.isShorthandPropertyAssignment(parent) && !ts.isExportSpecifier(parent);
  const meaning = ts.isTypeReferenceNode(parent) ? ts.SymbolFlags.Type | ts.SymbolFlags.Alias : ANY_MEANING;
  const symbol = isDeclaration ? checker.getSymbolAtLocation(use) : checker.resolveName(use.text, use, meaning, true);
  return symbol?.declarations?.map(nameOf).find((name) => name !== undefined && ts.isIdentifier(name));
}

function scopeOf(declaration: ts.Identifier): ts.Node {
  const scope = ts.findAncestor(
    declaration.parent.parent,
    (node) =>
      ts.isFunctionLike(node) ||
      (ts.isBlock(node) && !ts.isFunctionLike(node.parent) && !ts.isCatchClause(node.parent)) ||
      ts.isCatchClause(node) ||
      ts.isIterationStatement(node, false),
  );
  return scope ?? declaration.getSourceFile();
}

const contains = (outer: ts.Node, inner: ts.Node): boolean => outer.pos <= inner.pos && inner.end <= outer.end;

const isRenamed = ({ declaration, name }: Variable): boolean => name !== declaration.text;

const isExported = ({ declaration }: Variable): boolean =>
  (ts.getCombinedModifierFlags(declaration.parent as ts.Declaration) & ts.ModifierFlags.Export) !== 0;

/** Other modules depend on the renamed exports, and `update` on the other names of the starter. */
function priorityOf(variable: Variable): number {
  if (!isRenamed(variable)) return 0;
  if (isExported(variable)) return 3;
  return ts.isSourceFile(variable.scope) ? 2 : 1;
}

function collide(a: Variable, b: Variable): boolean {
  const hides = (inner: Variable, outer: Variable): boolean =>
    contains(outer.scope, inner.scope) && outer.uses.some((use) => contains(inner.scope, use));
  return a !== b && a.name === b.name && (hides(a, b) || hides(b, a));
}
