/**
 * The entry point of `npm run labs:generate`, which derives files from the chapters' `@lab` tags and the labs' contracts: the
 * starters and their hashes, the package.json imports that substitute a learner's file, and the table of labs for teachers.
 *
 * `npm run labs:generate -- --check` writes nothing, and fails if any of them is out of date.
 */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { withImportRule } from '../grading/import-rule.js';
import { labModuleOf } from '../manifest.js';
import {
  ensureDir,
  type Lab,
  LabError,
  loadLabs,
  projectRoot,
  projectWorkspace,
  readText,
  type Workspace,
} from '../project.node.js';
import { hashOf } from '../workspace/progress.node.js';
import { STARTER_HASHES } from '../workspace/starter.node.js';
import { createStarter, findGaps, GapError } from './gaps.js';
import { withLabTable } from './lab-table.js';
import { solvedStarter } from './solved-starter.node.js';

const isCheck = process.argv.includes('--check');

try {
  const labs = await loadLabs();
  const stale = [...generatedFiles(labs, projectWorkspace)].filter(
    ([path, text]) => !existsSync(path) || readText(path) !== text,
  );
  const names = stale.map(([path]) => path.slice(projectRoot.length + 1).replaceAll('\\', '/'));
  if (isCheck && names.length > 0) {
    throw new LabError(
      `Out of date with the @lab tags or the contracts: ${names.join(', ')}. Run: npm run labs:generate`,
    );
  }
  for (const [path, text] of stale) {
    ensureDir(dirname(path));
    writeFileSync(path, text);
  }
  const summary = names.length === 0 ? 'everything is up to date' : `wrote ${names.join(', ')}`;
  console.log(`${labs.length} ${labs.length === 1 ? 'lab' : 'labs'}: ${summary}`);
} catch (error) {
  if (!(error instanceof LabError) && !(error instanceof GapError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}

/** @throws {GapError | LabError} */
function generatedFiles(labs: readonly Lab[], workspace: Workspace): Map<string, string> {
  const files = new Map<string, string>();
  for (const lab of labs) {
    checkGaps(lab, workspace);
    const starter = createStarter(workspace.referenceFile(lab), solvedStarter(workspace, lab), lab.manifest.gaps);
    files.set(workspace.starterFile(lab), withImportRule(starter));
  }
  const hashes = labs.map((lab) => `${lab.number}: ${hashOf(files.get(workspace.starterFile(lab)) as string)}\n`);
  files.set(workspace.path(STARTER_HASHES), hashes.join(''));
  checkNoOtherTags(labs, workspace);
  files.set(workspace.path('package.json'), renderPackageJson(labs, workspace));
  const page = workspace.path('site', 'for-teachers.md');
  const tableRows = labs.map((lab) => ({ ...lab, reference: readText(workspace.referenceFile(lab)) }));
  files.set(page, withLabTable(readText(page), tableRows));
  return files;
}

/** Verifies that the manifest and the tags list the same gaps. */
function checkGaps(lab: Lab, workspace: Workspace): void {
  const path = workspace.referenceFile(lab);
  if (!existsSync(path))
    throw new LabError(`labs/${lab.folder}/lab.ts names ${lab.manifest.file}, but ${path} does not exist`);
  const tagged = [...new Set(findGaps(path, readText(path)).map(({ id }) => id))].sort();
  const declared = lab.manifest.gaps.map(({ id }) => id);
  if (tagged.join() !== declared.join()) {
    throw new LabError(
      `labs/${lab.folder}/lab.ts declares gaps ${declared.join(', ')}, but ${path} has tags for ${tagged.join(', ')}`,
    );
  }
  const foreign = tagged.find((id) => !id.startsWith(`${lab.number}.`));
  if (foreign !== undefined)
    throw new LabError(`${path} belongs to lab ${lab.number}, but has the tag @lab ${foreign}`);
}

/** Rejects tags in files that belong to no lab. */
function checkNoOtherTags(labs: readonly Lab[], workspace: Workspace): void {
  const referenceFiles = new Set(labs.map((lab) => workspace.referenceFile(lab)));
  const chapters = workspace.path('chapters');
  for (const name of readdirSync(chapters, { recursive: true }) as string[]) {
    const path = join(chapters, name);
    if (!name.endsWith('.ts') || referenceFiles.has(path) || !/^\s*\* @lab /m.test(readText(path))) continue;
    throw new LabError(`${path} has an @lab tag, but no labs/*/lab.ts names this file`);
  }
}

/** Exact specifiers precede the wildcard patterns. */
function renderPackageJson(labs: readonly Lab[], workspace: Workspace): string {
  const json = JSON.parse(readText(workspace.path('package.json'))) as { imports: Record<string, unknown> };
  const others = Object.entries(json.imports).filter(([name]) => name.includes('*'));
  const exact = labs.flatMap(({ specifier, condition, folder, manifest }): [string, unknown][] => [
    [
      specifier,
      { [condition]: `./labs/${folder}/${manifest.file}`, default: `./chapters/${labModuleOf(folder, manifest)}.ts` },
    ],
    ...Object.entries(manifest.substitutes ?? {}).map(([name, path]): [string, unknown] => [
      name,
      { [condition]: `./chapters/${path}`, default: `./chapters/${name.slice(1).replace(/\.js$/, '.ts')}` },
    ]),
  ]);
  json.imports = Object.fromEntries([...exact, ...others]);
  return `${JSON.stringify(json, null, 2)}\n`;
}
