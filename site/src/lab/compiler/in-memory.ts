/** The project as the compiler sees it on the command line, without a file system. */
import { createSystem } from '@typescript/vfs';
import ts from 'typescript';
import { TypeRules } from '../../../../labs/runner/grading/type-rules';
import type { SourceFiles } from './protocol';

export interface Project {
  readonly system: ts.System;
  readonly options: ts.CompilerOptions;
}

export const rules: TypeRules = new TypeRules(ts);

export function openProject(files: SourceFiles): Project {
  const system = createSystem(new Map(Object.entries(files)));
  return { system, options: rules.compilerOptions('', system) };
}
