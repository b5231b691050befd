/**
 * The package as somebody gets it who installs it: built and packed in a folder of its own, so that the dist/ of the
 * checkout stays as it is, and installed into an empty project without a network.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type RunResult, runProgram } from '#testing/processes/child-process.node.js';

export const project = fileURLToPath(new URL('../../..', import.meta.url));
const tsx = pathToFileURL(fileURLToPath(import.meta.resolve('tsx'))).href;

export interface PackedPackage {
  /** The folder that was packed: the papers, package.json and dist/. */
  readonly stage: string;
  /** What is in the tarball, as npm says. */
  readonly files: readonly string[];
  /** The project that has installed it. */
  readonly consumer: string;
  /** Where it is there. */
  readonly installed: string;
  /** What npm had to say when it installed it. */
  readonly warnings: string;
}

/** @param scratch an empty folder for all of it */
export async function installPacked(scratch: string): Promise<PackedPackage> {
  const stage = join(scratch, 'stage');
  mkdirSync(stage);
  for (const name of ['package.json', 'README.md', 'LICENSE', 'NOTICE']) cpSync(join(project, name), join(stage, name));
  await runOrThrow(process.execPath, ['--import', tsx, 'scripts/build.node.ts', join(stage, 'dist')], project);
  const pack = await runOrThrow('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', scratch], stage);
  const [tarball] = JSON.parse(pack.stdout) as [{ filename: string; files: { path: string }[] }];

  const consumer = join(scratch, 'consumer');
  mkdirSync(consumer);
  writeFileSync(join(consumer, 'package.json'), '{ "private": true }\n');
  const install = ['install', '--offline', '--no-audit', '--no-fund', join(scratch, tarball.filename)];
  return {
    stage,
    files: tarball.files.map((file) => file.path),
    consumer,
    installed: join(consumer, 'node_modules/zoowalk'),
    warnings: (await runOrThrow('npm', install, consumer)).stderr,
  };
}

/** @throws {Error} (as a rejection) when it fails, with what it printed */
export async function runOrThrow(command: string, args: readonly string[], cwd: string): Promise<RunResult> {
  const result = await runProgram(command, args, { cwd });
  if (result.exitCode !== 0) throw new Error(`${command} ${args.join(' ')}:\n${result.stdout}\n${result.stderr}`);
  return result;
}
