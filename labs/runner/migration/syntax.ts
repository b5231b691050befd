/** Syntax helpers shared by the steps of the migration. */
import ts from 'typescript';

export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** A file together with the checker of the program that contains it. */
export interface Compiled {
  readonly file: ts.SourceFile;
  readonly checker: ts.TypeChecker;
}

export const replace = (node: ts.Node, text: string): Edit => ({ start: node.getStart(), end: node.end, text });

/** Replaces an identifier, or the contents of a string literal. */
export function replaceName(node: ts.Node, text: string): Edit {
  const quote = ts.isStringLiteralLike(node) ? node.getText().charAt(0) : '';
  return replace(node, `${quote}${text}${quote}`);
}

/** @returns the new text, and the position of each edit in it */
export function applyEdits(original: string, edits: readonly Edit[]): { text: string; starts: Map<Edit, number> } {
  const starts = new Map<Edit, number>();
  let text = '';
  let position = 0;
  for (const edit of [...edits].sort((a, b) => a.start - b.start || a.end - b.end)) {
    text += original.slice(position, edit.start);
    starts.set(edit, text.length);
    text += edit.text;
    position = edit.end;
  }
  return { text: text + original.slice(position), starts };
}

export function descendants(root: ts.Node): ts.Node[] {
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    nodes.push(node);
    ts.forEachChild(node, visit);
  };
  ts.forEachChild(root, visit);
  return nodes;
}

export const nameOf = (node: ts.Node): ts.Node | undefined => (node as ts.NamedDeclaration).name;

/** The names of the declarations around a declaration, outermost first. */
export function ownersOf(declaration: ts.Node): string[] {
  const owners: string[] = [];
  for (let node = declaration.parent; node !== undefined; node = node.parent) {
    const name = ts.isPropertyAccessExpression(node) ? undefined : nameOf(node);
    if (name !== undefined && (ts.isIdentifier(name) || ts.isStringLiteral(name))) owners.unshift(name.text);
    else if (ts.isConstructorDeclaration(node)) owners.unshift('constructor');
  }
  return owners;
}

/** The key of a declaration in the rename table. */
export const pathOf = (name: ts.Identifier | ts.StringLiteralLike): string =>
  [...ownersOf(name.parent), name.text].join('.');

export const isMemberDeclarationName = (node: ts.Node): boolean =>
  nameOf(node.parent) === node &&
  (ts.isClassElement(node.parent) || ts.isTypeElement(node.parent) || ts.isObjectLiteralElement(node.parent));

/** Whether an identifier names a property and a variable at once, as in `{ name }`. */
export function isShorthand(node: ts.Node): boolean {
  const { parent } = node;
  if (nameOf(parent) !== node) return false;
  if (ts.isShorthandPropertyAssignment(parent)) return true;
  return (
    ts.isBindingElement(parent) &&
    ts.isObjectBindingPattern(parent.parent) &&
    parent.propertyName === undefined &&
    parent.dotDotDotToken === undefined
  );
}

export function isPropertyName(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isPropertyAccessExpression(parent)) return parent.name === node;
  if (ts.isQualifiedName(parent)) return parent.right === node;
  if (ts.isBindingElement(parent) && parent.propertyName === node) return true;
  return isMemberDeclarationName(node) || isShorthand(node);
}

/** Returns a function that appends a number to a name, so that it occurs nowhere else in the file. */
export function freshNames(text: string): (name: string) => string {
  const taken = new Set(text.match(/[\w$]+/g));
  return (name) => {
    let number = 2;
    while (taken.has(`${name}${number}`)) number++;
    taken.add(`${name}${number}`);
    return `${name}${number}`;
  };
}
