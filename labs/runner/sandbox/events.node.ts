/**
 * Reports events from the check process to the grader. It is initialized before the learner's file is loaded, so that
 * it also captures what happens during loading.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import type { DiagramEntry } from '../grading/result.js';
import { setHangDiagnostics, startHangLocator } from './hang-locator.node.js';
import { OutputCapture } from './output-capture.node.js';
import type { HangDiagnostics, RunEvent, RunRequest } from './protocol.js';

/** Null if the checks were loaded outside a grader run. */
export let request: RunRequest | null = null;

/** The console output of the learner's file. */
export let printed: OutputCapture | null = null;

/** An unguessable suffix for the URL from which the differential test loads the reference. */
export const REFERENCE_URL_SUFFIX = `?${randomUUID()}`;

/** The real `process.exit`, saved before `initRun` replaces it. */
export const exitProcess: () => never = process.exit.bind(process, 0);

/** The learner's frames may be deep inside a simulation's stack. */
const STACK_TRACE_LIMIT = 100;

export function initRun(runRequest: RunRequest): void {
  request = runRequest;
  printed = OutputCapture.start();
  Error.stackTraceLimit = STACK_TRACE_LIMIT;
  process.exit = (code) => {
    const error = new Error('this would terminate the whole server process');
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

/** @param diagram returns the events of the current check so far */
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
