/** Runs the lab runner's migration without a file system. */
import ts from 'typescript';
import { Compiler } from '../../../../labs/runner/migration/compiler';
import type { SourceFiles } from './protocol';

export { migrate } from '../../../../labs/runner/migration/migrate';

export function createCompiler(files: SourceFiles): Compiler {
  const options: ts.CompilerOptions = {
    strict: true,
    target: ts.ScriptTarget.ES2023,
    module: ts.ModuleKind.Preserve,
    // The worker's globals, such as AbortSignal, stand in for those of Node.js.
    lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts', 'lib.webworker.d.ts'],
    types: [],
    paths: { '#*': ['/chapters/*'], 'node:buffer': ['/lib/buffer.d.ts'] },
  };
  const parsed = new Map<string, ts.SourceFile>();
  return new Compiler('', options, {
    getSourceFile(path, version) {
      const text = files[path];
      if (text !== undefined && !parsed.has(path)) parsed.set(path, ts.createSourceFile(path, text, version));
      return parsed.get(path);
    },
    fileExists: (path) => Object.hasOwn(files, path),
    readFile: (path) => files[path],
    writeFile: () => {},
    getDefaultLibFileName: () => '/lib/lib.d.ts',
    getCurrentDirectory: () => '/',
    getCanonicalFileName: (path) => path,
    useCaseSensitiveFileNames: () => true,
    getNewLine: () => '\n',
  });
}
