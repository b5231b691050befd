/**
 * Runs a file that is not trusted under the permission model of Node.js, where it can read only this lab's checks and the
 * packages. tsx cannot run there, so the checks and the chapters that they use are bundled once. The answer stays outside
 * the bundle, and each run compiles only that one file, which also makes grading many files fast.
 */
import { existsSync, realpathSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { build } from 'rolldown';
import { importableModules } from '../grading/import-rule.js';
import { compileWithSourceMap } from '../grading/types-layer.node.js';
import { sourcePathOf } from '../modules.js';
import { ensureDir, type Lab, readText, type Workspace } from '../project.node.js';
import { type CheckProgram, programFromSources } from './check-program.node.js';

/** @param workspace a copy of the project; the bundle is written into it */
export async function bundleChecks(workspace: Workspace, lab: Lab): Promise<CheckProgram> {
  const dir = workspace.path('.scratch', 'bundles', lab.folder);
  const unbundled = programFromSources(workspace, lab, []);
  const { gradeFile, benchFile, referenceFile } = unbundled.currentFiles();
  const imported = importableModules([readText(referenceFile)]).filter((module) => `#${module}.js` !== lab.specifier);
  const sources: string[] = [];
  await build({
    input: {
      child: unbundled.entryPoints.checks,
      grade: gradeFile,
      ...(existsSync(benchFile) && { 'bench-child': unbundled.entryPoints.benchmark, bench: benchFile }),
      ...Object.fromEntries(imported.map((module) => [module, workspace.path(sourcePathOf(module))])),
    },
    cwd: workspace.root,
    platform: 'node',
    external: (specifier) => specifier === lab.specifier || isPackage(specifier),
    transform: { target: 'node26' },
    // The output would omit the modules that were inlined.
    plugins: [{ name: 'sources', moduleParsed: ({ id }) => void (isAbsolute(id) && sources.push(resolve(id))) }],
    logLevel: 'silent',
    output: { dir, format: 'esm' },
  });
  // `#01-data-model/paths.js` now resolves to that chapter's entry point, and the lab's specifier to the answer.
  writeFileSync(join(dir, 'package.json'), JSON.stringify({ type: 'module', imports: { '#*': './*' } }));
  const files = {
    gradeFile: join(dir, 'grade.js'),
    benchFile: join(dir, 'bench.js'),
    learnerFile: join(dir, lab.specifier.slice(1)),
    referenceFile: join(dir, 'reference.js'),
  };
  ensureDir(dirname(files.learnerFile));
  compile(referenceFile, files.referenceFile);

  return {
    entryPoints: { checks: join(dir, 'child.js'), benchmark: join(dir, 'bench-child.js') },
    execArgv: ['--enable-source-maps', ...confinementFlags(workspace, lab, dir)],
    env: {},
    currentFiles: () => {
      compile(workspace.learnerFile(lab), files.learnerFile);
      return files;
    },
    sourcesOf: () => [...sources, workspace.learnerFile(lab)],
  };
}

function confinementFlags(workspace: Workspace, { manifest }: Lab, bundleDir: string): string[] {
  const packages = workspace.path('node_modules');
  const data = (manifest.dataDirectories ?? []).map((name) => workspace.path('chapters', name));
  return [
    '--permission',
    ...[bundleDir, packages, realpathSync(packages), ...data].map((path) => `--allow-fs-read=${path}`),
    // For the monitor, which gives up this right before the answer is loaded.
    '--allow-worker',
    // `(() => {}).constructor` would get around the rule of file-usages.ts.
    ...(manifest.generatesCode ? [] : ['--disallow-code-generation-from-strings']),
  ];
}

const isPackage = (specifier: string): boolean => !/^[#.\0]/.test(specifier) && !isAbsolute(specifier);

const compile = (sourcePath: string, targetPath: string): void =>
  writeFileSync(targetPath, compileWithSourceMap(readText(sourcePath), basename(targetPath)));
