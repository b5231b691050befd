/**
 * Builds a git revision of Zoowalk for `--vs`, with the dependencies and the build script of that revision.
 *
 * Invariant: `.scratch/revisions/COMMIT` exists only if its build is complete, because it is renamed into place.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { copyTree, removeTree } from '#runtime/node/file-tree.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { commandLine } from '../../scripts/programs.node.js';
import { repositoryRoot } from '../repository.node.js';
import { BUILD_FILES, BUNDLE, type VariantBuild } from './competitors.node.js';

const STEP_TIMEOUT_MS = 600_000;
const QUOTED_LINES = 20;

/**
 * @returns the full hash of the commit
 * @throws {Error} (as a rejection) if `root` is not a git checkout or does not have the revision
 */
export async function resolveRevision(revision: string, root: string = repositoryRoot): Promise<string> {
  // Without this check, git would search the parent directories and might find another project.
  if (!existsSync(join(root, '.git'))) {
    throw new Error(`--vs ${revision} needs a git checkout, but ${root} is not one.\nRun it in a clone of Zoowalk.`);
  }
  const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`];
  const { exitCode, stdout, stderr } = await runProgram('git', args, { cwd: root }).catch((error: Error) => ({
    exitCode: null,
    stdout: '',
    stderr: error.message,
  }));
  if (exitCode === 0) return stdout.trim();
  if (exitCode !== 1) throw new Error(`--vs ${revision} needs git, which failed: ${stderr.trim()}`);
  throw new Error(
    `unknown revision "${revision}": --vs takes apache, ceiling, a commit, a tag or a branch.\n` +
      'In a shallow clone, get the history with: git fetch --unshallow',
  );
}

/**
 * Builds a commit, unless its build is cached.
 * @throws {Error} (as a rejection) if a step fails; the message includes its last output
 */
export async function buildRevision(
  commit: string,
  progress: (text: string) => void,
  root: string = repositoryRoot,
): Promise<VariantBuild> {
  const name = commit.slice(0, 7);
  const cached = join(root, '.scratch/revisions', commit);
  if (!existsSync(join(cached, BUNDLE))) {
    // Outside the checkout, so that the build cannot pick up this checkout's node_modules.
    const sources = createTempDirectory();
    try {
      await exportAndBuild(commit, root, sources, (text) => progress(`${name}: ${text}`));
      copyToCache(sources, cached);
    } catch (error) {
      throw new Error(`cannot build revision ${name}; fix the cause or choose another.\n${(error as Error).message}`);
    } finally {
      removeTempDirectory(sources);
    }
    progress(`${name}: cached in .scratch/revisions/`);
  }
  return { nodePath: process.execPath, bundle: join(cached, BUNDLE), variant: { name, commit, node: null } };
}

/** Early revisions elect a leader but never serve clients, because they lack Zab and its NEWLEADER packet. */
export const hasReplication = ({ bundle }: VariantBuild): boolean => /newleader/i.test(readFileSync(bundle, 'utf8'));

async function exportAndBuild(
  commit: string,
  root: string,
  dir: string,
  progress: (text: string) => void,
): Promise<void> {
  progress('exporting the sources');
  await runStep('git archive', ['git', ['archive', '--output', join(dir, 'sources.tar'), commit]], root);
  await runStep('tar', ['tar', ['-xf', 'sources.tar']], dir);
  progress('installing its dependencies (npm ci)');
  const flags = ['--include=dev', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await runStep('npm ci', commandLine('npm', ['ci', ...flags]), dir);
  progress('building (npm run build)');
  await runStep('npm run build', commandLine('npm', ['run', 'build']), dir);
  if (!existsSync(join(dir, BUNDLE))) throw new Error(`npm run build did not create ${BUNDLE}`);
}

async function runStep(title: string, [command, args]: [string, string[]], cwd: string): Promise<void> {
  // `npm run -s bench` would otherwise pass on its log level and hide the errors.
  const env = { npm_config_loglevel: 'error' };
  const { exitCode, stdout, stderr } = await runProgram(command, args, { cwd, env, timeoutMs: STEP_TIMEOUT_MS });
  if (exitCode === 0) return;
  const output = `${stdout}${stderr}`.trim().split('\n').slice(-QUOTED_LINES).join('\n');
  throw new Error(`${title} failed:\n${output}`);
}

function copyToCache(sources: string, cached: string): void {
  mkdirSync(dirname(cached), { recursive: true });
  const staging = mkdtempSync(`${cached}-`);
  for (const name of BUILD_FILES) copyTree(join(sources, name), join(staging, name));
  removeTree(cached);
  renameSync(staging, cached);
}
