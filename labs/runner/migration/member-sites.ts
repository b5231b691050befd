/** The places where a file names a member, and the types to which the member belongs at each of them. */
import ts from 'typescript';
import { isMemberDeclarationName, isPropertyName } from './syntax.js';

export type MemberName = ts.Identifier | ts.StringLiteralLike;

/** Whether a node names a member: `a.name`, `{ name: 1 }`, `a['name']`, `'name' in a`, `Pick<A, 'name'>` and so on. */
export function isMemberName(node: ts.Node): node is MemberName {
  if (ts.isIdentifier(node)) return isPropertyName(node);
  return ts.isStringLiteralLike(node) && (isPropertyName(node) || indexedNode(node) !== undefined);
}

/** The expression or type of which a string literal names a member. */
function indexedNode(literal: ts.Node): ts.Node | undefined {
  const { parent } = literal;
  if (ts.isElementAccessExpression(parent) && parent.argumentExpression === literal) return parent.expression;
  if (ts.isBinaryExpression(parent) && parent.operatorToken.kind === ts.SyntaxKind.InKeyword) return parent.right;
  if (!ts.isLiteralTypeNode(parent)) return undefined;
  const user = ts.isUnionTypeNode(parent.parent) ? parent.parent.parent : parent.parent;
  if (ts.isIndexedAccessTypeNode(user)) return user.objectType;
  if (ts.isTypeReferenceNode(user)) return isPickOrOmit(user.typeName) ? user.typeArguments?.[0] : undefined;
  return ts.isExpressionWithTypeArguments(user) && isPickOrOmit(user.expression) ? user.typeArguments?.[0] : undefined;
}

const isPickOrOmit = (name: ts.Node): boolean => ts.isIdentifier(name) && ['Pick', 'Omit'].includes(name.text);

/** The types in which to look a member up. For a declaration, these are the types that it has to match. */
export function ownerTypes(name: ts.Node, checker: ts.TypeChecker): ts.Type[] {
  const { parent } = name;
  const typesOf = (nodes: readonly (ts.Node | undefined)[]): ts.Type[] =>
    nodes.flatMap((node) => (node === undefined ? [] : alternativesOf(checker.getTypeAtLocation(node), checker)));
  if (ts.isPropertyAccessExpression(parent)) return typesOf([withoutAnyCast(parent.expression)]);
  if (ts.isQualifiedName(parent)) return typesOf([parent.left]);
  if (ts.isBindingElement(parent)) return typesOf([parent.parent]);
  if (!isMemberDeclarationName(name)) return typesOf([indexedNode(name)]);

  const owner = parent.parent;
  if (ts.isClassLike(owner) || ts.isInterfaceDeclaration(owner)) {
    return typesOf((owner.heritageClauses ?? []).flatMap(({ types }) => types));
  }
  if (!ts.isObjectLiteralExpression(owner)) return [];
  if (ts.isBinaryExpression(owner.parent) && owner.parent.left === owner) return typesOf([owner.parent.right]);
  const expected = alternativesOf(checker.getContextualType(owner), checker);
  const spread = typesOf(owner.properties.filter(ts.isSpreadAssignment).map(({ expression }) => expression));
  return [...expected.filter((type) => matchesDiscriminants(owner, type, checker)), ...spread];
}

/** The members of a union, or the type itself. */
export function alternativesOf(type: ts.Type | undefined, checker: ts.TypeChecker): ts.Type[] {
  if (type === undefined) return [];
  const constraint = checker.getBaseConstraintOfType(type) ?? type;
  return (constraint.isUnion() ? constraint.types : [constraint]).map((each) => checker.getApparentType(each));
}

function withoutAnyCast(node: ts.Expression): ts.Expression {
  const isAnyCast = ts.isAsExpression(node) && node.type.kind === ts.SyntaxKind.AnyKeyword;
  return isAnyCast || ts.isParenthesizedExpression(node) ? withoutAnyCast(node.expression) : node;
}

function matchesDiscriminants(literal: ts.ObjectLiteralExpression, type: ts.Type, checker: ts.TypeChecker): boolean {
  return literal.properties.filter(ts.isPropertyAssignment).every(({ name, initializer }) => {
    const property = ts.isIdentifier(name) ? type.getProperty(name.text) : undefined;
    if (property === undefined || !ts.isStringLiteralLike(initializer)) return true;
    return checker.isTypeAssignableTo(
      checker.getStringLiteralType(initializer.text),
      checker.getTypeOfSymbol(property),
    );
  });
}

const MAX_DEPTH = 4;

/**
 * Calls `visit` for each pair of object types that have to match because a value of one is used as the other. This finds
 * the learner's own types and untyped object literals that stand in for a type of the chapters.
 */
export function forEachAssignment(
  nodes: readonly ts.Node[],
  checker: ts.TypeChecker,
  visit: (source: ts.Type, target: ts.Type) => void,
): void {
  const seen = new Map<ts.Type, Set<ts.Type>>();
  const objectsOf = (type: ts.Type | undefined): ts.Type[] =>
    (type?.isUnion() ? type.types : type ? [type] : []).filter(({ flags }) => flags & ts.TypeFlags.StructuredType);
  const typeOf = (symbol: ts.Symbol | undefined): ts.Type | undefined => symbol && checker.getTypeOfSymbol(symbol);

  const compare = (sources: ts.Type | undefined, targets: ts.Type | undefined, depth: number): void => {
    if (depth > MAX_DEPTH) return;
    for (const source of objectsOf(sources)) {
      if (objectsOf(targets).includes(source)) continue;
      const known = seen.get(source) ?? new Set();
      seen.set(source, known);
      for (const target of objectsOf(targets).filter((each) => !known.has(each))) {
        known.add(target);
        compareObjects(source, target, depth + 1);
      }
    }
  };

  const compareObjects = (source: ts.Type, target: ts.Type, depth: number): void => {
    visit(source, target);
    const [sourceArguments = [], targetArguments = []] = [source, target].map((type) =>
      (type as ts.ObjectType).objectFlags & ts.ObjectFlags.Reference
        ? checker.getTypeArguments(type as ts.TypeReference)
        : [],
    );
    for (const [index, argument] of sourceArguments.entries()) compare(argument, targetArguments[index], depth);
    const [given, expected] = [source.getCallSignatures()[0], target.getCallSignatures()[0]];
    if (given !== undefined && expected !== undefined) {
      compare(given.getReturnType(), expected.getReturnType(), depth);
      for (const [index, each] of given.parameters.entries())
        compare(typeOf(expected.parameters[index]), typeOf(each), depth);
    }
    if (isFromLibrary(source) || isFromLibrary(target)) return;
    for (const each of source.getProperties()) {
      compare(typeOf(each), typeOf(target.getProperty(each.name)) ?? target.getStringIndexType(), depth);
    }
  };

  for (const node of nodes.filter(ts.isExpression)) {
    const expected = checker.getContextualType(node);
    if (objectsOf(expected).length > 0) compare(checker.getTypeAtLocation(node), expected, 0);
  }
}

const isFromLibrary = (type: ts.Type): boolean =>
  ((type as ts.ObjectType).objectFlags & ts.ObjectFlags.Mapped) === 0 &&
  (type.getSymbol()?.declarations?.[0]?.getSourceFile().isDeclarationFile ?? false);
