/**
 * Finds what a learner's file imports, and where it reaches beyond the language. This tells a student early what would
 * fail in the class grader. It is not what protects the teacher: see check-bundle.node.ts.
 */
import type TS from 'typescript';

/** They lead to the system, or to code that cannot be examined here. */
const FORBIDDEN_GLOBALS =
  /^(?:process|globalThis|global|self|window|eval|Function|require|module|fetch|WebSocket|EventSource|WebAssembly)$/;

export interface Usage {
  /** A specifier, or what is forbidden. */
  readonly name: string;
  readonly start: number;
  readonly length: number;
}

export function findUsages(ts: typeof TS, text: string): Record<'imports' | 'forbidden', Usage[]> {
  const source = ts.createSourceFile('file.ts', text, ts.ScriptTarget.Latest, true);
  const host = { ...EMPTY_HOST, getSourceFile: () => source };
  const checker = ts
    .createProgram([source.fileName], { noLib: true, noResolve: true, types: [] }, host)
    .getTypeChecker();
  // `declare const process` declares nothing at run time.
  const isAmbient = (declaration: TS.Node): boolean =>
    !!ts.findAncestor(declaration, (node) => ts.canHaveModifiers(node) && !!ts.getModifiers(node)?.some(isDeclare));
  const isDeclare = ({ kind }: TS.Modifier): boolean => kind === ts.SyntaxKind.DeclareKeyword;
  const isGlobal = (node: TS.Identifier): boolean =>
    checker.resolveName(node.text, node, ts.SymbolFlags.Value, false)?.declarations?.every(isAmbient) ?? true;

  // The compiler would read the file of a `/// <reference>`.
  const references = [...source.referencedFiles, ...source.typeReferenceDirectives];
  const imports = references.map(({ fileName, pos, end }) => ({ name: fileName, start: pos, length: end - pos }));
  const forbidden: Usage[] = [];
  const add = (list: Usage[], node: TS.Node, name: string): unknown =>
    list.push({ name, start: node.getStart(), length: node.getWidth() });
  const visit = (node: TS.Node): void => {
    const specifier = specifierOf(ts, node);
    if (specifier && ts.isStringLiteralLike(specifier)) add(imports, specifier, specifier.text);
    else if (specifier) add(forbidden, node, 'import()');
    if (ts.isMetaProperty(node) && node.name.text !== 'target') add(forbidden, node, node.getText());
    if (ts.isIdentifier(node) && FORBIDDEN_GLOBALS.test(node.text) && isVariable(ts, node) && isGlobal(node)) {
      add(forbidden, node, node.text);
    }
    const assigned = assignedVariable(ts, node);
    if (assigned && isGlobal(assigned)) add(forbidden, node, `an assignment to the built-in ${assigned.text}`);
    ts.forEachChild(node, visit);
  };
  visit(source);
  return { imports, forbidden };
}

function specifierOf(ts: typeof TS, node: TS.Node): TS.Node | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return node.moduleSpecifier;
  if (ts.isExternalModuleReference(node)) return node.expression;
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) return node.argument.literal;
  const isImportCall = ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword;
  return isImportCall ? node.arguments[0] : undefined;
}

/** As opposed to a type, or the name of a property or a declaration. */
function isVariable(ts: typeof TS, node: TS.Identifier): boolean {
  const { parent } = node;
  if (ts.isShorthandPropertyAssignment(parent)) return true;
  const isName = ['name', 'propertyName', 'label'].some((key) => Reflect.get(parent, key) === node);
  return !isName && !ts.isPartOfTypeNode(node);
}

/** The `JSON` of `JSON.stringify = …`. */
function assignedVariable(ts: typeof TS, node: TS.Node): TS.Identifier | null {
  if (!ts.isBinaryExpression(node)) return null;
  const { kind } = node.operatorToken;
  if (kind < ts.SyntaxKind.FirstAssignment || kind > ts.SyntaxKind.LastAssignment) return null;
  let target: TS.Node = node.left;
  while ('expression' in target && !ts.isCallExpression(target)) target = target.expression as TS.Node;
  return ts.isIdentifier(target) && /^(?:[A-Z]|console$)/.test(target.text) ? target : null;
}

const EMPTY_HOST: Omit<TS.CompilerHost, 'getSourceFile'> = {
  fileExists: () => false,
  readFile: () => undefined,
  writeFile: () => {},
  getDefaultLibFileName: () => '',
  getCurrentDirectory: () => '',
  getCanonicalFileName: (name) => name,
  useCaseSensitiveFileNames: () => true,
  getNewLine: () => '\n',
};
