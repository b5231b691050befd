/**
 * `npm run build`: builds the files that the package ships.
 *
 *     dist/zoowalk.js   the executable, bundled into one file for fast startup
 *     dist/index.cjs    the library, in one file
 *     dist/types/       the library's type declarations
 *
 * The library is CommonJS, which every loader supports: `import` detects its named exports, and Jest and older
 * TypeScript support nothing else. A second copy as an ES module would have separate classes, which would break
 * `instanceof`.
 *
 * Dependencies are bundled, so installing zoowalk installs nothing else. NOTICE must list each of them.
 */
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type OutputOptions } from 'rolldown';
import ts from 'typescript';

const project = fileURLToPath(new URL('..', import.meta.url));
const out = resolve(process.argv[2] ?? join(project, 'dist'));

rmSync(out, { recursive: true, force: true });
await Promise.all([bundleCommand(), bundleLibrary()]);
writeTypes();

async function bundleCommand(): Promise<void> {
  // tsx is needed only in a checkout, where it runs the sources when the bundle is stale.
  const file = join(out, 'zoowalk.js');
  await bundle('zoowalk.node.ts', ['tsx/esm/api'], { file, format: 'esm', banner: '#!/usr/bin/env node' });
  chmodSync(file, 0o755);
}

async function bundleLibrary(): Promise<void> {
  // `require` would break when a user's bundler converts the library to an ES module.
  const withoutRequire = (code: string) => ({
    code: code.replace(/\brequire\((?="node:)/g, 'process.getBuiltinModule('),
    map: null,
  });
  await bundle('index.node.ts', [], {
    file: join(out, 'index.cjs'),
    format: 'cjs',
    plugins: [{ name: 'without-require', renderChunk: withoutRequire }],
  });
}

async function bundle(entry: string, external: string[], output: OutputOptions): Promise<void> {
  const { output: chunks } = await build({
    input: join(project, 'chapters', entry),
    cwd: project,
    platform: 'node',
    external,
    transform: { target: 'node20' },
    output: { ...output, sourcemap: true },
  });
  checkNotice(chunks[0].moduleIds);
}

/** @throws {Error} if the bundle contains a package that NOTICE does not list */
function checkNotice(paths: readonly string[]): void {
  const notice = readFileSync(join(project, 'NOTICE'), 'utf8');
  for (const path of paths) {
    const name = /.*node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(path.replaceAll('\\', '/'))?.[1];
    if (name === undefined || notice.includes(`\n${name} (`)) continue;
    throw new Error(`${name} is in the bundle: add it to NOTICE with its license`);
  }
}

/**
 * Writes the declarations that are reachable from the library's entry point, as CommonJS declarations. Imports become
 * relative paths, because `#` imports resolve only inside this project.
 */
function writeTypes(): void {
  const chapters = join(project, 'chapters').replaceAll('\\', '/');
  const declarations = emitDeclarations(chapters);
  const reachable = ['index.node.d.ts'];
  for (const path of reachable) {
    const text = declarations.get(path);
    if (text === undefined) throw new Error(`no type declarations were emitted for chapters/${path}`);
    const rewritten = text.replace(/(['"])#([^'"]+)\.js\1/g, (_, quote: string, target: string) => {
      if (!reachable.includes(`${target}.d.ts`)) reachable.push(`${target}.d.ts`);
      const relative = posix.relative(posix.dirname(path), `${target}.cjs`);
      return `${quote}${relative.startsWith('.') ? relative : `./${relative}`}${quote}`;
    });
    const file = join(out, 'types', path.replace(/\.d\.ts$/, '.d.cts'));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, rewritten);
  }
}

/** @returns the text of each declaration by its path below `chapters` */
function emitDeclarations(chapters: string): ReadonlyMap<string, string> {
  const { config } = ts.readConfigFile(join(project, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, project);
  const program = ts.createProgram([join(chapters, 'index.node.ts')], {
    ...options,
    noEmit: false,
    declaration: true,
    emitDeclarationOnly: true,
    rootDir: chapters,
    outDir: chapters,
    // `npm run check` checks types, which takes longer than the whole build.
    noCheck: true,
  });
  const declarations = new Map<string, string>();
  const { diagnostics } = program.emit(undefined, (file, text) => {
    declarations.set(posix.relative(chapters, file), text);
  });
  if (diagnostics.length > 0) {
    throw new Error(ts.formatDiagnostics(diagnostics, { ...formatHost, getCurrentDirectory: () => project }));
  }
  return declarations;
}

const formatHost = { getCanonicalFileName: (name: string) => name, getNewLine: () => '\n' };
