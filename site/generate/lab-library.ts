/**
 * Compiles the chapters and the labs' checks for the browser. Each source file stays a separate CommonJS module, so that
 * the student's file can replace one of them at run time, as an import condition makes it do in Node.js.
 */
import { join } from 'node:path';
import { build } from 'rolldown';
import { labs, project } from '../book';
import { ENTRY_POINTS, type Modules } from '../src/lab/runtime/library';
import { labSources } from './lab-sources';

export interface Library {
  /** The modules that do not belong to one lab. */
  readonly shared: Modules;
  /** Each lab's manifest and checks, by folder. */
  readonly labs: ReadonlyMap<string, Modules>;
}

const site = join(project, 'site');

export async function compileLibrary(): Promise<Library> {
  const labFiles = labs.flatMap(({ folder }) => [`labs/${folder}/lab.ts`, `labs/${folder}/grade.test.ts`]);
  const entryPoints = Object.values(ENTRY_POINTS).map((name) => name.replace(/\.js$/, '.ts'));
  const { output } = await build({
    cwd: project,
    input: [...labSources(), ...labFiles, ...entryPoints].map((path) => join(project, path)),
    platform: 'browser',
    resolve: {
      alias: {
        '@chapters': join(project, 'chapters'),
        '@simulator': join(project, 'simulator'),
        'node:buffer': join(site, 'node_modules/buffer/index.js'),
        'node:util': join(site, 'src/lab/runtime/node-util.ts'),
      },
      extensionAlias: { '.js': ['.ts', '.js'] },
      modules: [join(site, 'node_modules'), 'node_modules'],
    },
    transform: { target: 'es2022' },
    // A constant that was copied into its importers would keep the reference's value.
    optimization: { inlineConst: false },
    // A grade file exports nothing, and package.json declares the project free of side effects.
    treeshake: { moduleSideEffects: true },
    onLog(_level, { code, message }) {
      if (code === 'UNRESOLVED_IMPORT') throw new Error(`a lab's checks must also run in a browser: ${message}`);
    },
    write: false,
    output: {
      format: 'cjs',
      exports: 'named',
      strict: true,
      preserveModules: true,
      preserveModulesRoot: project,
      dynamicImportInCjs: false,
      // Reports show the names of classes and functions.
      minify: { compress: false, mangle: false },
      comments: false,
    },
  });
  const modules = output.flatMap((file) => (file.type === 'chunk' ? [[file.fileName, file.code] as const] : []));
  const select = (isSelected: (name: string) => boolean): Modules =>
    Object.fromEntries(modules.filter(([name]) => isSelected(name)));
  return {
    shared: select((name) => !/^labs\/\d\d-/.test(name)),
    labs: new Map(labs.map(({ folder }) => [folder, select((name) => name.startsWith(`labs/${folder}/`))])),
  };
}
