/**
 * Reports the calls of chosen functions, including private ones that a spy cannot reach. It sets a conditional
 * breakpoint in each, whose condition calls the listener and never pauses.
 */
import { Session } from 'node:inspector/promises';
import ts from 'typescript';

export interface TracedFunction {
  /** The end of the path of a module that is already loaded. */
  readonly path: string;
  /** A function, `Class.method`, `Class.constructor` or `object.method`. */
  readonly symbol: string;
}

const LISTENER = 'zoowalkOnTracedCall';

/** @returns a function that ends the tracing */
export async function traceCalls(
  functions: readonly TracedFunction[],
  onCall: (symbol: string) => void,
): Promise<() => void> {
  const session = new Session();
  const scripts: { readonly url: string; readonly scriptId: string }[] = [];
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => scripts.push(params));
  await session.post('Debugger.enable');
  session.removeAllListeners();
  Reflect.set(globalThis, LISTENER, onCall);
  for (const path of new Set(functions.map((traced) => traced.path))) {
    const scriptId = scripts.find(({ url }) => url.replaceAll('\\', '/').endsWith(path))?.scriptId;
    if (scriptId === undefined) throw new Error(`${path} is not loaded`);
    // The running script is the test runner's translation, so positions in the TypeScript file do not apply.
    const { scriptSource } = await session.post('Debugger.getScriptSource', { scriptId });
    const source = ts.createSourceFile('script.js', scriptSource, ts.ScriptTarget.Latest, true);
    for (const { symbol } of functions.filter((traced) => traced.path === path)) {
      const statement = findFunction(source, symbol)?.body?.statements[0];
      if (statement === undefined) throw new Error(`${path} does not declare the function ${symbol}`);
      const { line, character } = source.getLineAndCharacterOfPosition(statement.getStart());
      await session.post('Debugger.setBreakpoint', {
        location: { scriptId, lineNumber: line, columnNumber: character },
        condition: `void ${LISTENER}(${JSON.stringify(symbol)})`,
      });
    }
  }
  return () => {
    session.disconnect();
    Reflect.deleteProperty(globalThis, LISTENER);
  };
}

type FunctionNode = ts.FunctionDeclaration | ts.MethodDeclaration | ts.ConstructorDeclaration;

/** Skips the signatures of overloads. @param symbol as in `TracedFunction` */
export function findFunction(node: ts.Node, symbol: string): FunctionNode | undefined {
  const isFunction =
    ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isConstructorDeclaration(node);
  if (isFunction && node.body && qualifiedName(node) === symbol) return node;
  return ts.forEachChild(node, (child) => findFunction(child, symbol));
}

function qualifiedName(node: FunctionNode): string {
  const name = node.name?.getText() ?? 'constructor';
  if (ts.isFunctionDeclaration(node)) return name;
  const owner = ts.isObjectLiteralExpression(node.parent) ? node.parent.parent : node.parent;
  return `${(owner as ts.NamedDeclaration).name?.getText()}.${name}`;
}
