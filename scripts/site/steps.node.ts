/** The steps that build the site, and how they and the site's other programs are run. */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onExit } from 'signal-exit';
import { commandLine } from '../programs.node.js';

export const siteDirectory: string = fileURLToPath(new URL('../../site', import.meta.url));

/** In order. Docusaurus builds the book, and site/generate/main.ts runs the others. */
export const BUILD_STEPS = {
  book: 'Building the book',
  downloads: 'Building the traces and graders',
  reference: 'Building the source and API pages',
  apache: "Adding Apache's source",
  links: 'Checking the links',
} as const;

export type BuildStep = keyof typeof BUILD_STEPS;

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** If given, the program's output is shown only if it fails, and this receives what it sends instead. */
  readonly onProgress?: (text: string) => void;
}

export class ProgramError extends Error {
  override readonly name = 'ProgramError';
}

const ENVIRONMENT = {
  // Docusaurus would check online for updates, and reuse cached pages although the code they cite has changed.
  NO_UPDATE_NOTIFIER: '1',
  DOCUSAURUS_NO_PERSISTENT_CACHE: 'true',
  // The build allocates many short-lived objects; a larger young generation means fewer garbage collections.
  // Docusaurus copies every global to render a page, and Node's own localStorage would print a warning.
  NODE_OPTIONS: `--max-semi-space-size=32 --no-experimental-webstorage ${process.env.NODE_OPTIONS ?? ''}`,
};

/**
 * @param docusaurusArgs further options for the book's step
 * @throws {ProgramError}
 */
export function runStep(
  step: BuildStep,
  outDir: string,
  docusaurusArgs: readonly string[],
  options: RunOptions,
): Promise<void> {
  if (step === 'book') return run('docusaurus', ['build', '--out-dir', outDir, ...docusaurusArgs], options);
  return waitFor(
    BUILD_STEPS[step],
    start([process.execPath, ['--import', 'tsx', 'generate/main.ts', step, outDir]], options),
    options,
  );
}

/** Installs the site's packages on first use, and again when its lockfile or the system changes, as after a move to WSL. */
export async function installPackages(): Promise<void> {
  const stamp = join(siteDirectory, 'node_modules', '.zoowalk-installed');
  const inputsHash = createHash('sha256')
    .update(`${process.platform} ${process.arch}`)
    .update(readFileSync(join(siteDirectory, 'package-lock.json')))
    .digest('hex');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === inputsHash) return;
  console.log('Installing the packages of site/, which takes a minute or two.');
  // None of the packages needs its install script. NODE_ENV=production would leave out the dev dependencies.
  await run('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund']);
  writeFileSync(stamp, inputsHash);
}

/**
 * Runs npm or a package's executable in site/.
 * @throws {ProgramError}
 */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<void> {
  return waitFor(`${command} ${args[0]}`, start(commandLine(command, args, siteDirectory), options), options);
}

function start([file, args]: [string, string[]], { env, onProgress }: RunOptions): ChildProcess {
  const stdio: StdioOptions = onProgress ? ['ignore', 'pipe', 'pipe', 'ipc'] : 'inherit';
  const child = spawn(file, args, { cwd: siteDirectory, stdio, env: { ...process.env, ...ENVIRONMENT, ...env } });
  // A step that outlived this process would write into the next run's build.
  child.once(
    'exit',
    onExit(() => void child.kill()),
  );
  return child;
}

async function waitFor(title: string, child: ChildProcess, { onProgress }: RunOptions): Promise<void> {
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', (text) => (output += text));
  child.on('message', (text) => typeof text === 'string' && onProgress?.(text));
  const status = await new Promise<number | string | null>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('close', (code, signal) => resolve(code ?? signal));
  });
  if (status !== 0) throw new ProgramError(`${output}\n${title} failed (${status}).`.trimStart());
}
