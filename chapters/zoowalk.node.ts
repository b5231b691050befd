/**
 * The entry point of the `zoowalk` command, bundled as dist/zoowalk.js.
 *
 * In a checkout whose sources are newer than the bundle, or when a lab is selected, the bundle loads the sources
 * instead and runs them in the same process.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { executableVersion } from '#commands/build-info.node.js';
import * as program from '#commands/main.node.js';
import { hasSourceNewerThan } from '#runtime/node/stale-bundle.node.js';
import { NPM_SUFFIX } from '#runtime/node/typed-commands.node.js';

const self = fileURLToPath(import.meta.url);
const isBundle = basename(self) === 'zoowalk.js';
const project = fileURLToPath(new URL('..', import.meta.url));
const chapters = join(project, 'chapters');
const mainSource = join(chapters, 'commands/main.node.ts');

// Keep running if the reader closes the pipe, as in `zoowalk … | head`.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});

// The bundle must also be valid CommonJS, which has no top-level await.
void programToRun().then(({ main }) => main(process.argv.slice(2), executableVersion ?? versionOfPackage()));

async function programToRun(): Promise<typeof program> {
  if (!isBundle || !existsSync(mainSource) || !(isForLab() || hasSourceNewerThan(chapters, statSync(self).mtimeMs))) {
    return program;
  }
  const { register } = await import('tsx/esm/api').catch(reportMissingLoader);
  register();
  return import(pathToFileURL(mainSource).href);
}

function reportMissingLoader(error: NodeJS.ErrnoException): never {
  if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  console.error(
    `dist/ does not match the sources, and their packages are missing: run npm${NPM_SUFFIX} ci --include=dev.`,
  );
  process.exit(1);
}

/** Whether Node was started with an import condition such as `lab-15`, which substitutes the learner's file. */
function isForLab(): boolean {
  return /(?:--conditions|-C)[= ]lab-/.test(`${process.execArgv.join(' ')} ${process.env.NODE_OPTIONS ?? ''}`);
}

function versionOfPackage(): string {
  return (JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as { version: string }).version;
}
