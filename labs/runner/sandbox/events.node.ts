/**
 * What the process in which the learner's file runs tells the grader. It begins before anything of the learner's is
 * loaded, so that nothing is missed, not even what the file does while it is loaded.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import type { DiagramEntry } from '../grading/result.js';
import { setHangDiagnostics, startHangLocator } from './hang-locator.node.js';
import { OutputCapture } from './output-capture.node.js';
import type { HangDiagnostics, RunEvent, RunRequest } from './protocol.js';

/** Null when nobody has asked for a run, and the checks are run by themselves. */
export let request: RunRequest | null = null;

/** What the learner's file prints. */
export let printed: OutputCapture | null = null;

/** With which the address of our answer ends, where it is loaded beside the learner's file. Nobody else knows it. */
export const REFERENCE_URL_SUFFIX = `?${randomUUID()}`;

/** Ends this process. */
export const exitProcess: () => never = process.exit.bind(process, 0);

/** The learner's file may be deep in a simulation. */
const STACK_TRACE_LIMIT = 100;

export function initRun(runRequest: RunRequest): void {
  request = runRequest;
  printed = OutputCapture.start();
  Error.stackTraceLimit = STACK_TRACE_LIMIT;
  process.exit = (code) => {
    const error = new Error('it would end the whole process, the server and everybody in it');
    throw Object.assign(error, { name: `process.exit(${code ?? ''})` });
  };
  process.on('uncaughtException', reportStrayError);
  process.on('unhandledRejection', reportStrayError);
  setDiagramSource(() => []);
  startHangLocator(runRequest, REFERENCE_URL_SUFFIX);
}

export function emitEvent(event: RunEvent): void {
  if (request !== null) appendFileSync(request.eventsFile, `${JSON.stringify(event)}\n`);
}

/** @param diagram what happened so far in the check that runs now */
export function setDiagramSource(diagram: () => readonly DiagramEntry[]): void {
  if (request !== null) setHangDiagnostics(() => JSON.stringify(collectDiagnostics(diagram)));
}

const collectDiagnostics = (diagram: () => readonly DiagramEntry[]): HangDiagnostics => {
  return { diagram: diagram(), printed: printed?.drain() ?? '' };
};

function reportStrayError(thrown: unknown): void {
  const { name, message } = thrown instanceof Error ? thrown : { name: 'Error', message: String(thrown) };
  emitEvent({ event: 'stray', error: `${name}: ${message.split('\n')[0]}` });
}
