/**
 * The process in which the learner's file runs. It is made ready before it is needed, and runs the checks once: whatever
 * the file leaves behind ends with it.
 */
import { Session } from 'node:inspector';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { runChecks } from '../checks/checks.node.js';
import { locateInStack } from '../grading/failure.js';
import { formatError } from '../report/format-value.js';
import { emitEvent, exitProcess, initRun } from './events.node.js';
import { runMutants } from './mutant-checks.node.js';
import type { RunRequest } from './protocol.js';
import { isReferenceUrl } from './reference.node.js';

process.once('message', (request: RunRequest) => void run(request));

async function run(request: RunRequest): Promise<void> {
  initRun(request);
  // Nothing is left that could settle what the learner's file waits for.
  process.once('beforeExit', () => {
    emitEvent({ event: 'stuck', place: null, diagnostics: null });
    exitProcess();
  });
  try {
    const load = (): Promise<unknown> => import(pathToFileURL(request.gradeFile).href);
    await (request.mutants === null ? load().then(runChecks) : runMutants(request.mutants, load));
  } catch (error) {
    emitEvent({ event: 'unloadable', summary: formatError(error), place: locateInStack(error, request.learnerFile) });
  }
  // A promise that nobody waits for is known to have failed only now.
  await new Promise((resolve) => setImmediate(resolve));
  emitEvent({ event: 'modules', paths: loadedFiles() });
  exitProcess();
}

/** V8 itself says what runs here: no import can pass it by. */
function loadedFiles(): string[] {
  const session = new Session();
  const urls: string[] = [];
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  session.disconnect();
  return urls.filter((url) => url.startsWith('file:') && !isReferenceUrl(url)).map((url) => fileURLToPath(url));
}
