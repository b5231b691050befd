/**
 * `npm run build`: builds the files that the package ships.
 *
 *     dist/zoowalk.js   the executable, bundled into one file that starts fast and needs no other
 *     dist/index.cjs    the library's entry point `zoowalk`, with the server
 *     dist/client.cjs   the entry point `zoowalk/client`
 *     dist/shared.cjs   the client and the recipes, which both entry points load, so that they export the same classes
 *     dist/types/       the library's type declarations
 *
 * The library is CommonJS, which every loader supports: `import` detects its named exports, and Jest and older
 * TypeScript support nothing else. A second copy as an ES module would have separate classes, which would break
 * `instanceof`.
 *
 * The executable is valid both as CommonJS and as an ES module, because Node.js loads a copy of it according to whichever
 * package.json is nearest.
 *
 * Dependencies are bundled, so installing zoowalk installs nothing else. NOTICE must list each of them.
 */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join, posix, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { decode, encode } from '@jridgewell/sourcemap-codec';
import { build, type InputOptions, type OutputOptions } from 'rolldown';
import ts from 'typescript';
import { removeTree } from '#runtime/node/file-tree.node.js';

const project = fileURLToPath(new URL('..', import.meta.url));
const out = resolve(process.argv[2] ?? join(project, 'dist'));
const source = (entry: string): string => join(project, 'chapters', `${entry}.node.ts`);

const LIBRARY_ENTRIES = ['index', 'client'];

/** Replaces `import.meta.url`, which is a syntax error in CommonJS. A call site has the file's name in both formats. */
const EXECUTABLE_URL = `const executableUrl = (() => {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, [site]) => site.getFileName(), stackTraceLimit: 1 });
  const name = new Error().stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return name.startsWith('file:') ? name : process.getBuiltinModule('node:url').pathToFileURL(name).href;
})();`;

removeTree(out);
await Promise.all([bundleCommand(), bundleLibrary()]);
writeTypes();

async function bundleCommand(): Promise<void> {
  const file = join(out, 'zoowalk.js');
  const { version } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as { version: string };
  const input: InputOptions = {
    input: source('zoowalk'),
    // tsx is needed only in a checkout, where it runs the sources when the bundle is stale.
    external: ['tsx/esm/api'],
    transform: {
      define: {
        EXECUTABLE_VERSION: JSON.stringify(version),
        'import.meta.url': 'executableUrl',
        // fast-wrap-ansi would spend 10 ms of every start on creating one. It wraps the help just as well without.
        'Intl.Segmenter': 'undefined',
      },
    },
  };
  await bundle(input, { file, banner: '#!/usr/bin/env node', intro: EXECUTABLE_URL, strict: true });
  chmodSync(file, 0o755);
}

async function bundleLibrary(): Promise<void> {
  await bundle(
    { input: Object.fromEntries(LIBRARY_ENTRIES.map((name) => [name, source(name)])) },
    {
      dir: out,
      entryFileNames: '[name].cjs',
      // Rolldown also names a chunk for its runtime helpers, before it merges them into the shared one.
      chunkFileNames: ({ name }) => (name.startsWith('client') ? 'shared.cjs' : '[name].cjs'),
    },
  );
}

async function bundle(input: InputOptions, output: OutputOptions): Promise<void> {
  // An ES module has no `require`. The executable may be loaded as one, and a user's bundler may convert the library.
  const withoutRequire = (code: string) => ({
    code: code.replace(/(?<![.\w])require\("([\w:/]+)"\)/g, (call, name: string) =>
      isBuiltin(name) ? `globalThis.process.getBuiltinModule("${name}")` : call,
    ),
    map: null,
  });
  const { output: files } = await build({
    ...input,
    cwd: project,
    platform: 'node',
    transform: { ...input.transform, target: 'node26' },
    // The source maps already name each module.
    experimental: { attachDebugInfo: 'none' },
    output: {
      ...output,
      format: 'cjs',
      plugins: [{ name: 'without-require', renderChunk: withoutRequire }],
      // Editors show the doc comments of the declarations, and a stack trace needs only the positions in the sources.
      comments: { jsdoc: false },
      sourcemap: true,
      sourcemapExcludeSources: true,
    },
  });
  checkNotice(files.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : [])));
  for (const { fileName } of files) if (fileName.endsWith('.map')) keepOnlyLines(join(out, fileName));
}

/** Reduces a source map to the first position on each source line. The other columns would be a quarter of the package. */
function keepOnlyLines(path: string): void {
  const map = JSON.parse(readFileSync(path, 'utf8')) as { mappings: string };
  const lines = decode(map.mappings).map((segments) =>
    segments.filter(([, file, line], i) => file !== segments[i - 1]?.[1] || line !== segments[i - 1]?.[2]),
  );
  writeFileSync(path, JSON.stringify({ ...map, mappings: encode(lines) }));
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
 * Writes the declarations that are reachable from the library's entry points, as CommonJS declarations. Imports become
 * relative paths, because `#` imports resolve only inside this project.
 */
function writeTypes(): void {
  const chapters = join(project, 'chapters').replaceAll('\\', '/');
  const declarations = emitDeclarations(chapters);
  const reachable = LIBRARY_ENTRIES.map((name) => `${name}.node.d.ts`);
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
  const program = ts.createProgram(LIBRARY_ENTRIES.map(source), {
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
