/** Runs the TypeScript examples of a page, so that a test fails when one of them stops working. */
import { readFileSync } from 'node:fs';
import ts from 'typescript';
import { projectPath } from '#tests/harness/project-files.node.js';

type Scope = Readonly<Record<string, unknown>>;

export interface PageExample {
  /** The heading above the example, without its `#` signs. */
  readonly heading: string;
  readonly code: string;
}

/**
 * Returns the code blocks of a page that are in one language, in order.
 * @param page relative to the repository, such as `site/the-client.md`
 */
export function pageExamples(page: string, wanted = 'ts'): PageExample[] {
  const text = readFileSync(projectPath(page), 'utf8');
  const examples: PageExample[] = [];
  let heading = '';
  for (const [, title, language, code = ''] of text.matchAll(/^#+ ([^\n]*)$|^```(\w*)[^\n]*\n(.*?)^```$/gms)) {
    if (title !== undefined) heading = title;
    else if (language === wanted) examples.push({ heading, code });
  }
  return examples;
}

/**
 * Runs an example as the body of an async function. Append a `return` statement to the code to inspect its variables.
 * @param scope the names that the example uses without declaring them. A name here also replaces an import of the same
 * name, so a test can pass a `connect` that leads to its own server. The exports of `zoowalk` are always in scope.
 */
export async function runExample(code: string, scope: Scope = {}): Promise<unknown> {
  return (await compileExample(code))(scope);
}

/** Like `runExample`, but returns a function that starts the example at once, as a simulation requires. */
export async function compileExample(code: string): Promise<(scope: Scope) => Promise<unknown>> {
  const zoowalk = await import('../../chapters/index.node.js');
  const body = code.replace(/^import (\{[^}]*\}) from ('[^']+');/gm, (_, names: string, module: string) => {
    return `const ${names.replace(/\btype \w+,?/g, '').replaceAll(' as ', ': ')} = await importModule(${module});`;
  });
  const compilerOptions = { target: ts.ScriptTarget.ES2022 };
  const { outputText } = ts.transpileModule(`async function runBody() {\n${body}\n}`, { compilerOptions });
  return (scope) => {
    const importModule = async (name: string): Promise<object> => {
      const exports: object = /^zoowalk(\/client)?$/.test(name) ? zoowalk : await import(name);
      return { ...exports, ...Object.fromEntries(Object.entries(scope).filter(([key]) => key in exports)) };
    };
    const variables = { ...zoowalk, ...scope, importModule };
    return new Function(...Object.keys(variables), `${outputText}\nreturn runBody();`)(...Object.values(variables));
  };
}
