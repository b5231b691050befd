/** Builds what a browser needs to migrate a lab file of an earlier release (src/lab/migration). */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { importedModules, sourcePathOf } from '../../labs/runner/migration/modules';
import { project } from '../book';
import type { CompilerBundle, RenameIndex } from '../src/lab/migration/protocol';
import { build, importableModules } from './lab-library';
import { releases } from './renames';

const packages = join(project, 'site/node_modules');
const sourceOf = (module: string): string => readFileSync(join(project, sourcePathOf(module)), 'utf8');

export const renameIndex = (): RenameIndex => ({
  releases,
  imports: Object.fromEntries(importableModules().map((module) => [module, importedModules(sourceOf(module))])),
});

/** The site's own bundler and minifier would be slow on the compiler, so it is delivered as data. */
export async function bundleCompiler(): Promise<CompilerBundle> {
  const lib = join(packages, 'typescript/lib');
  const { output } = await build({
    input: join(project, 'site/src/lab/migration/in-memory.ts'),
    platform: 'browser',
    resolve: { alias: { typescript: join(lib, 'typescript.js') }, extensionAlias: { '.js': ['.ts', '.js'] } },
    transform: { target: 'es2022' },
    // The compiler names modules of Node.js, which it does not load in a browser.
    logLevel: 'silent',
    write: false,
    output: { format: 'cjs', minify: { compress: false }, comments: { legal: true } },
  });
  const libraries = readdirSync(lib).filter((name) => /^lib\.(es|decorators|webworker)/.test(name));
  const files = Object.fromEntries([
    ...importableModules().map((module) => [`/chapters/${module}.ts`, sourceOf(module)]),
    ...libraries.map((name) => [`/lib/${name}`, readFileSync(join(lib, name), 'utf8')]),
    ['/lib/buffer.d.ts', readFileSync(join(packages, 'buffer/index.d.ts'), 'utf8')],
  ]);
  return { code: output[0].code, files };
}
