/** Implements `npm run site`, `npm run site:build`, `npm run serve`, and the `site` part of `npm test`. */
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { integerBetween } from '#runtime/node/option-parsers.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import { chapterPage, DEFAULT_PORT, serveToReader } from './read.node.js';
import {
  BUILD_STEPS,
  type BuildStep,
  installPackages,
  ProgramError,
  run,
  runStep,
  siteDirectory,
} from './steps.node.js';
import { TEST_BASE_URL, testBuildDirectory } from './test-build.node.js';

const program = new Command('npm run site --')
  .description('Serves the site. It is built at the first start, and again when the project has changed.')
  .enablePositionalOptions()
  .argument('[chapter]', 'open this chapter, such as 17, with the answers to the labs hidden', chapterPage)
  .addOption(
    new Option('-p, --port <port>', `the port (default: ${DEFAULT_PORT}, or the next free one)`)
      .env('PORT')
      .argParser(integerBetween(0, 65_535)),
  )
  .option('--host <host>', 'the address to listen on; 0.0.0.0 lets other machines in', 'localhost')
  .option('--no-open', 'do not open a browser')
  .action(serveToReader);

addCommand('start', "for authors: Docusaurus's server, with live reload but no search", startDevelopmentServer);
const buildCommand: Command = addCommand('build', 'build a site to publish, and check its links', (args) =>
  build(resolve(siteDirectory, buildCommand.opts().outDir), args),
).option('--out-dir <dir>', 'relative to site/', 'build');
addCommand('serve', 'serve site/build', (args) => run('docusaurus', ['serve', ...args]));
addCommand('test', 'check types, build under a base path, and run Vitest', async (args) => {
  await run('tsc', ['-p', '.']);
  await buildForTests();
  await runTests(args);
});
addCommand('retest', 'run Vitest again on that build', runTests);
addCommand('images', "redraw the preview images and the README's picture", async () => {
  await buildForTests();
  await run('tsx', ['generate/images.ts']);
});
addCommand('install', "only install the site's packages", async () => {});

rejectSwallowedFlags(program, 'site');
rejectSwallowedFlags(buildCommand, 'site:build');
try {
  // Rspack takes it for the separator between a loader and a file.
  if (siteDirectory.includes('!'))
    throw new ProgramError(`The site's bundler cannot handle the ! in ${siteDirectory}: rename that folder.`);
  await program.parseAsync();
} catch (error) {
  if (!(error instanceof ProgramError)) throw error;
  console.error(error.message);
  process.exit(1);
}

/** Adds a command that needs the site's packages, and passes unknown options on to Docusaurus or Vitest. */
function addCommand(name: string, description: string, action: (args: string[]) => Promise<void>): Command {
  return program
    .command(name)
    .description(description)
    .argument('[args...]', 'for Docusaurus or Vitest')
    .allowUnknownOption()
    .action(async (args: string[]) => {
      await installPackages();
      await action(args);
    });
}

/** Fails on a broken link, an unknown symbol or a TypeDoc warning. */
async function build(outDir: string, docusaurusArgs: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
  for (const [step, title] of Object.entries(BUILD_STEPS)) {
    console.log(`${title} …`);
    await runStep(step as BuildStep, outDir, docusaurusArgs, { env });
  }
  console.log(`The site is in ${outDir}.`);
}

function buildForTests(): Promise<void> {
  return build(testBuildDirectory, [], { ZOOWALK_SITE_BASE_URL: TEST_BASE_URL });
}

/** Only the pages are live. The other steps run once, beside the server. */
async function startDevelopmentServer(args: readonly string[]): Promise<void> {
  const generated = join(siteDirectory, 'build-development');
  removeTree(generated);
  mkdirSync(generated);
  const generate = async (): Promise<void> => {
    for (const step of ['downloads', 'reference', 'apache'] as const) await runStep(step, generated, [], {});
    console.log('The traces, the graders, the source and API pages, and the Java are ready.');
  };
  generate().catch((error: Error) => console.error(error.message));
  await run('docusaurus', ['start', ...args], { env: { ZOOWALK_SITE_GENERATED_DIR: generated } });
}

function runTests(args: readonly string[]): Promise<void> {
  return run('vitest', ['run', '--config', join(siteDirectory, 'vitest.config.mts'), ...args]);
}
