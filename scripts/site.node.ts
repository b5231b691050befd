/**
 * Implements `npm run site`, `npm run site:build`, `npm run serve`, and the `site` part of `npm test`. The site's
 * packages are installed on first use, and again when its lockfile changes.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Argument, Command } from 'commander';
import { commandLine } from './programs.node.js';
import { TEST_BASE_URL, testBuildDirectory } from './site-test-build.node.js';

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
  /** Only installs the packages, as every action does first. */
  install: async () => {},
  /** Starts the development server, with live reload. */
  start: async (extraArgs: readonly string[]) => run('docusaurus', ['start', ...extraArgs]),
  /** Builds into site/build. Fails on a broken link, an unknown symbol or a TypeDoc warning. */
  build: async (extraArgs: readonly string[]) => run('docusaurus', ['build', ...extraArgs]),
  /** Serves the built site. Docusaurus suggests `npm run serve` after a build. */
  serve: async (extraArgs: readonly string[]) => run('docusaurus', ['serve', ...extraArgs]),
  /** Checks types, builds the site under a base path into site/build-test, and tests the result. */
  test: async (extraArgs: readonly string[]) => {
    await run('tsc', ['-p', '.']);
    await run('docusaurus', ['build', '--out-dir', testBuildDirectory], { ZOOWALK_SITE_BASE_URL: TEST_BASE_URL });
    await runTests(extraArgs);
  },
  /** Runs the tests again on the build that `test` made. */
  retest: runTests,
  /** Redraws the preview image and the README's picture. */
  images: async () => (await import('./site-images.node.js')).drawImages(site),
} as const satisfies Record<string, (extraArgs: readonly string[]) => Promise<void>>;

await new Command('npm run site --')
  .description('Serves, builds or tests the site. Further options go to Docusaurus or Vitest.')
  .addArgument(new Argument('[action]').choices(Object.keys(actions)).default('start'))
  .argument('[options...]')
  .allowUnknownOption()
  .passThroughOptions()
  .action(async (action: keyof typeof actions, extraArgs: string[]) => {
    await installPackages();
    await actions[action](extraArgs);
  })
  .parseAsync();

function runTests(extraArgs: readonly string[]): Promise<void> {
  return run('vitest', ['run', '--config', join(site, 'vitest.config.mts'), ...extraArgs]);
}

async function installPackages(): Promise<void> {
  const stamp = join(site, 'node_modules', '.zoowalk-installed');
  const lockfileHash = createHash('sha256')
    .update(readFileSync(join(site, 'package-lock.json')))
    .digest('hex');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lockfileHash) return;
  console.log('Installing the packages of site/, which takes a minute or two.');
  // None of the packages needs its install script.
  await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund']);
  writeFileSync(stamp, lockfileHash);
}

/** Runs npm or a package's executable in site/, and exits if it fails. */
async function run(command: string, args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<void> {
  const code = await new Promise<number>((resolve) => {
    const child = spawn(...commandLine(command, args, site), {
      cwd: site,
      stdio: 'inherit',
      env: { ...process.env, ...ENVIRONMENT, ...environment },
    });
    child.once('error', (error) => {
      console.error(`cannot start ${command}: ${error.message}`);
      resolve(1);
    });
    child.once('exit', (exitCode) => resolve(exitCode ?? 1));
  });
  if (code !== 0) process.exit(code);
}
