/** Builds the download with which a browser checks the types of a lab file (src/lab/compiler). */
import { createRequire } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import { build } from 'rolldown';
import { globSync } from 'tinyglobby';
import type TS from 'typescript';
import { isImporter, PROJECT_SOURCES, TypeRules } from '../../labs/runner/grading/type-rules';
import { project } from '../book';
import { readProjectFile } from '../project-file';
import type { CompilerBundle, SourceFiles } from '../src/lab/compiler/protocol';
import { labSources, labSpecifiers } from './lab-sources';

/** The project's compiler and typings grade a class, so the site's own copies are not used. */
const projectRequire = createRequire(join(project, 'package.json'));
const compilerPath = projectRequire.resolve('typescript');

/** The site's own bundler and minifier would be slow on the compiler, so it is delivered as data. */
export async function bundleCompiler(): Promise<CompilerBundle> {
  const { output } = await build({
    input: join(project, 'site/src/lab/compiler/main.ts'),
    platform: 'browser',
    resolve: { alias: { typescript: compilerPath }, extensionAlias: { '.js': ['.ts', '.js'] } },
    transform: { target: 'es2022' },
    // The compiler names modules of Node.js, which it does not load in a browser.
    logLevel: 'silent',
    write: false,
    output: { format: 'cjs', minify: { compress: false }, comments: { legal: true } },
  });
  return { code: output[0].code, files: collectSourceFiles() };
}

/** Records each file that the compiler reads, so that imports and typings resolve in a browser as they do on disk. */
export function collectSourceFiles(): SourceFiles {
  const ts: typeof TS = projectRequire('typescript');
  const files: Record<string, string> = {};
  const readFile = (path: string): string | undefined => {
    const text = ts.sys.readFile(path);
    const isLibrary = relative(dirname(compilerPath), dirname(path)) === '';
    const name = isLibrary ? basename(path) : relative(project, path).replaceAll('\\', '/');
    if (text !== undefined) files[`/${name}`] = text.replaceAll('\r\n', '\n');
    return text;
  };
  // A linked node_modules must keep its place in the project.
  const options = { ...new TypeRules(ts).compilerOptions(project, { ...ts.sys, readFile }), preserveSymlinks: true };
  const host = Object.assign(ts.createCompilerHost(options), {
    readFile,
    // The compiler looks for @types/node here, and the site has another version of it.
    getCurrentDirectory: () => project,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
  });
  ts.createProgram(rootFiles(), options, host);
  return files;
}

/** What a student's file may import, and the other files that import it. */
function rootFiles(): string[] {
  const importsLab = (path: string): boolean => {
    const text = readProjectFile(path);
    return labSpecifiers.some((specifier) => isImporter(text, specifier));
  };
  const importers = globSync(PROJECT_SOURCES, { cwd: project }).filter(importsLab);
  return [...labSources(), ...importers].sort().map((path) => join(project, path));
}
