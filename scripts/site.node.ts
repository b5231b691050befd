/**
 * `npm run site`, `npm run site:build`, `npm run serve`, and the part `site` of `npm test`. The site has packages of its
 * own; they are installed at the first use, and again when their list has changed.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Argument, Command } from 'commander';
import { commandLine } from './programs.node.js';

const project = fileURLToPath(new URL('..', import.meta.url));
const site = join(project, 'site');

const ENVIRONMENT = {
  // Docusaurus would check online for updates, and reuse cached pages although the code they cite has changed.
  NO_UPDATE_NOTIFIER: '1',
  DOCUSAURUS_NO_PERSISTENT_CACHE: 'true',
  // The build allocates many short-lived objects; a larger young generation means fewer garbage collections.
  NODE_OPTIONS: `--max-semi-space-size=128 ${process.env.NODE_OPTIONS ?? ''}`,
};

const actions = {
  /** Shows it, and shows changes at once. */
  start: async (extraArgs: readonly string[]) => run('docusaurus', ['start', ...extraArgs]),
  /** Into site/build. Fails on a broken link, a symbol that there is not, a warning of typedoc. */
  build: async (extraArgs: readonly string[]) => run('docusaurus', ['build', ...extraArgs]),
  /** Shows what was built, as a web server would. Docusaurus names it at the end of a build: `npm run serve`. */
  serve: async (extraArgs: readonly string[]) => run('docusaurus', ['serve', ...extraArgs]),
  /** Types, build, and tests of what was built. */
  test: async (extraArgs: readonly string[]) => {
    await run('tsc', ['-p', '.']);
    await run('docusaurus', ['build']);
    await run('vitest', ['run', '--config', join(site, 'vitest.config.mts'), ...extraArgs]);
  },
} as const satisfies Record<string, (extraArgs: readonly string[]) => Promise<void>>;

await new Command('npm run site --')
  .description('Shows the book as a site, builds it, or tests it. What follows goes to the program behind it.')
  .addArgument(new Argument('[action]').choices(Object.keys(actions)).default('start'))
  .argument('[options...]')
  .allowUnknownOption()
  .passThroughOptions()
  .action(async (action: keyof typeof actions, extraArgs: string[]) => {
    await installPackages();
    await actions[action](extraArgs);
  })
  .parseAsync();

async function installPackages(): Promise<void> {
  const stamp = join(site, 'node_modules', '.zoowalk-installed');
  const lockfileHash = createHash('sha256')
    .update(readFileSync(join(site, 'package-lock.json')))
    .digest('hex');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lockfileHash) return;
  console.log('Installing the packages of site/, which takes a minute or two.');
  // None of them needs to run anything to be installed.
  await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund']);
  writeFileSync(stamp, lockfileHash);
}

/** Runs npm or a package's executable in site/, and exits if it fails. */
async function run(command: string, args: readonly string[]): Promise<void> {
  const code = await new Promise<number>((resolve) => {
    const child = spawn(...commandLine(command, args, site), {
      cwd: site,
      stdio: 'inherit',
      env: { ...process.env, ...ENVIRONMENT },
    });
    child.once('error', (error) => {
      console.error(`${command} can't be started: ${error.message}`);
      resolve(1);
    });
    child.once('exit', (exitCode) => resolve(exitCode ?? 1));
  });
  if (code !== 0) process.exit(code);
}
