/**
 * Type-checks all known answers of a lab in one program. The full check of a learner's file also covers every chapter that
 * imports it, which takes most of a second. An answer whose declarations equal the reference's fits those chapters as well
 * as the reference does, so it only has to compile.
 */
import ts from 'typescript';
import { diagnosticsOf } from '../grading/type-rules.js';
import { compilerOptionsOf, createCachingHost, isRefused } from '../grading/types-layer.node.js';
import { type Lab, readText, type Workspace } from '../project.node.js';

/** @returns the answers that are certain to pass `checkTypes`; the others may pass or fail */
export function dropInAnswers(workspace: Workspace, lab: Lab, answers: readonly string[]): ReadonlySet<string> {
  // Both slashes work on Windows, and the compiler uses this one.
  const pathOf = (name: string): string => workspace.labFile(lab, name).replaceAll('\\', '/');
  const referencePath = pathOf('reference.ts');
  const answerTexts = new Map(answers.map((text, index) => [pathOf(`answer-${index}.ts`), text]));
  const texts = new Map([...answerTexts, [referencePath, readText(workspace.referenceFile(lab))]]);

  const options = { ...compilerOptionsOf(workspace), noEmit: false, declaration: true, removeComments: true };
  const host = createCachingHost(options);
  const program = ts.createProgram([...texts.keys()], options, {
    ...host,
    getSourceFile: (path, version, ...rest) => {
      const text = texts.get(path);
      return text === undefined ? host.getSourceFile(path, version, ...rest) : ts.createSourceFile(path, text, version);
    },
  });

  const expected = publicDeclarations(program, referencePath);
  const isDropIn = ([path, text]: [string, string]): boolean =>
    !isRefused(workspace, lab, text) &&
    diagnosticsOf(program, path).length === 0 &&
    publicDeclarations(program, path) === expected;
  return new Set([...answerTexts].filter(isDropIn).map(([, text]) => text));
}

function publicDeclarations(program: ts.Program, path: string): string {
  let declarations = '';
  program.emit(program.getSourceFile(path), (_, text) => (declarations = text), undefined, true);
  return declarations.replace(/^ +private (?!constructor).*\r?\n/gm, '');
}
