/**
 * Installs the package as a user would get it. It is packed in a separate directory, which leaves the
 * checkout's dist/ untouched, and then installed offline into an empty project.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { isBuildCurrent } from '#tests/harness/current-build.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';

const tsx = import.meta.resolve('tsx');

export interface PackedPackage {
  /** The directory that was packed: README, license files, package.json and dist/. */
  readonly stage: string;
  /** The tarball's files, as reported by npm. */
  readonly files: readonly string[];
  /** The project into which the package was installed. */
  readonly consumer: string;
  /** The package's directory within that project. */
  readonly installed: string;
  /** The stderr of `npm install`. */
  readonly warnings: string;
}

/** @param scratch an empty working directory */
export async function installPacked(scratch: string): Promise<PackedPackage> {
  const stage = join(scratch, 'stage');
  mkdirSync(stage);
  for (const name of ['package.json', 'scripts/launch.cjs', 'README.md', 'LICENSE', 'NOTICE'])
    copyTree(projectPath(name), join(stage, name));
  if (isBuildCurrent()) copyTree(projectPath('dist'), join(stage, 'dist'));
  else
    await runOrThrow(process.execPath, ['--import', tsx, 'scripts/build.node.ts', join(stage, 'dist')], projectPath());
  const pack = await runOrThrow('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', scratch], stage);
  const [tarball] = JSON.parse(pack.stdout) as [{ filename: string; files: { path: string }[] }];

  const consumer = join(scratch, 'consumer');
  mkdirSync(consumer);
  writeFileSync(join(consumer, 'package.json'), '{ "private": true }\n');
  const install = [
    'install',
    '--offline',
    '--no-audit',
    '--no-fund',
    '--loglevel=warn',
    join(scratch, tarball.filename),
  ];
  return {
    stage,
    files: tarball.files.map((file) => file.path),
    consumer,
    installed: join(consumer, 'node_modules/zoowalk'),
    warnings: (await runOrThrow('npm', install, consumer)).stderr,
  };
}

/** @throws {Error} (as a rejection) if the command fails; the message includes its output */
export async function runOrThrow(command: string, args: readonly string[], cwd: string): Promise<RunResult> {
  const result = await runProgram(command, args, { cwd });
  if (result.exitCode !== 0) throw new Error(`${command} ${args.join(' ')}:\n${result.stdout}\n${result.stderr}`);
  return result;
}
