/** The compiler for the chapters of this checkout. */
import { compilerOptionsOf, createCachingHost } from '../grading/types-layer.node.js';
import { projectWorkspace } from '../project.node.js';
import { Compiler, errorsOf } from './compiler.js';

const OPTIONS = compilerOptionsOf(projectWorkspace);

export const projectCompiler: Compiler = new Compiler(
  projectWorkspace.root.replaceAll('\\', '/'),
  OPTIONS,
  createCachingHost(OPTIONS),
);

export const countErrors = (text: string): number => errorsOf(projectCompiler.compile(text)).length;
