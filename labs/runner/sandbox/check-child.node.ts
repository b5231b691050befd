/**
 * The process that runs the learner's file. It is started in advance and runs the checks only once, so no state leaks
 * between runs.
 */
import { Session } from 'node:inspector';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { runChecks } from '../checks/checks.js';
import { setHost } from '../checks/host.js';
import { locateInStack } from '../grading/failure.js';
import { formatError } from '../report/format-value.js';
import { emitEvent, initRun, REFERENCE_URL_SUFFIX } from './events.node.js';
import { IS_CONFINED } from './monitor.node.js';
import { runMutants } from './mutant-checks.node.js';
import { createNodeHost } from './node-host.node.js';
import type { RunRequest } from './protocol.js';

process.once('message', (request: RunRequest) => void run(request));

async function run(request: RunRequest): Promise<void> {
  initRun(request);
  setHost(createNodeHost(request, request));
  // The event loop is empty, so the promise that the learner's code awaits can never settle.
  process.once('beforeExit', () => {
    emitEvent({ event: 'stuck', place: null, diagnostics: null });
    process.exit();
  });
  try {
    const load = (): Promise<unknown> => import(pathToFileURL(request.gradeFile).href);
    await (request.mutants === null ? load().then(runChecks) : runMutants(request.mutants, load));
  } catch (error) {
    emitEvent({ event: 'unloadable', summary: formatError(error), place: locateInStack(error, request.learnerFile) });
  }
  // Unhandled rejections are reported only on the next turn of the event loop.
  await new Promise((resolve) => setImmediate(resolve));
  emitEvent({ event: 'modules', paths: IS_CONFINED ? [] : loadedFiles() });
  process.exit();
}

/** Asks V8 for the loaded scripts, which no form of import can evade. */
function loadedFiles(): string[] {
  const session = new Session();
  const urls: string[] = [];
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  session.disconnect();
  return urls
    .filter((url) => url.startsWith('file:') && !url.endsWith(REFERENCE_URL_SUFFIX))
    .map((url) => fileURLToPath(url));
}
