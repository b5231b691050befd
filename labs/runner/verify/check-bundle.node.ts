/**
 * A lab's checks and the chapters they use, bundled once so that many known answers can be graded quickly. The answer
 * stays outside the bundle, and each run compiles only that one file.
 */
import { writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { build } from 'rolldown';
import { transformSync } from 'rolldown/utils';
import { importedModules, sourcePathOf } from '../modules.js';
import { ensureDir, type Lab, LabError, readText, type Workspace } from '../project.node.js';
import type { CheckProgram } from '../sandbox/check-program.node.js';
import { shortRunFlags } from './short-run-flags.node.js';

const TARGET = 'node26';

/**
 * @param workspace a copy of the project; the bundle is written into it
 * @param answers every text that will be graded: the chapters they import become entry points
 */
export async function bundleChecks(workspace: Workspace, lab: Lab, answers: readonly string[]): Promise<CheckProgram> {
  const dir = workspace.path('bundles', lab.folder);
  const reference = readText(workspace.referenceFile(lab));
  const imported = [reference, ...answers].flatMap(importedModules);
  const sources: string[] = [];
  await build({
    input: {
      child: workspace.path('labs', 'runner', 'sandbox', 'check-child.node.ts'),
      grade: workspace.labFile(lab, 'grade.test.ts'),
      ...Object.fromEntries(imported.map((module) => [module, workspace.path(sourcePathOf(module))])),
    },
    cwd: workspace.root,
    platform: 'node',
    external: (specifier) => specifier === lab.specifier || isPackage(specifier),
    transform: { target: TARGET },
    // The output would omit the modules that were inlined.
    plugins: [{ name: 'sources', moduleParsed: ({ id }) => void (isAbsolute(id) && sources.push(resolve(id))) }],
    logLevel: 'silent',
    output: { dir, format: 'esm' },
  });
  // `#01-data-model/paths.js` now resolves to that chapter's entry point, and the lab's specifier to the answer.
  writeFileSync(join(dir, 'package.json'), JSON.stringify({ type: 'module', imports: { '#*': './*' } }));
  const files = {
    gradeFile: join(dir, 'grade.js'),
    learnerFile: join(dir, lab.specifier.slice(1)),
    referenceFile: join(dir, 'reference.js'),
  };
  ensureDir(dirname(files.learnerFile));
  compile(workspace.referenceFile(lab), files.referenceFile);

  return {
    entryPoint: join(dir, 'child.js'),
    execArgv: shortRunFlags(dirname(dir)),
    // Node.js then compiles the bundle only once.
    env: { NODE_COMPILE_CACHE: join(dir, 'compile-cache') },
    currentFiles: () => {
      compile(workspace.learnerFile(lab), files.learnerFile);
      return files;
    },
    sourcesOf: (loadedFiles) =>
      loadedFiles.includes(files.learnerFile) ? [...sources, workspace.learnerFile(lab)] : sources,
  };
}

const isPackage = (specifier: string): boolean => !/^[#.\0]/.test(specifier) && !isAbsolute(specifier);

/** @throws {LabError} the source has a syntax error */
function compile(sourcePath: string, targetPath: string): void {
  const { code, errors } = transformSync(sourcePath, readText(sourcePath), { target: TARGET });
  if (errors.length > 0) throw new LabError(`${sourcePath} does not compile: ${errors[0]?.message}`);
  writeFileSync(targetPath, code);
}
