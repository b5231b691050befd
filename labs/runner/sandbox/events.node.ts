/**
 * Reports events from the check process to the grader. It is initialized before the learner's file is loaded, so that
 * it also captures what happens during loading.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { currentTrace, print } from '../checks/current-attempt.js';
import { hangLocatorSource, setHangDiagnostics } from './hang-locator.node.js';
import { limitCpuTime, startMonitor } from './monitor.node.js';
import { RESIDENT_LIMIT_MB, type RunEvent, type RunRequest } from './protocol.js';

/** Null until the run starts. */
let request: RunRequest | null = null;

/** An unguessable suffix for the URL from which the differential test loads the reference. */
export const REFERENCE_URL_SUFFIX = `?${randomUUID()}`;

/** The real `process.exit`, saved before `initRun` replaces it. */
export const exitProcess: () => never = process.exit.bind(process, 0);

/** The learner's frames may be deep inside a simulation's stack. */
export const STACK_TRACE_LIMIT = 100;

export function initRun(runRequest: RunRequest): void {
  request = runRequest;
  captureOutput(print);
  Error.stackTraceLimit = STACK_TRACE_LIMIT;
  process.exit = (code) => {
    const error = new Error('this would terminate the whole server process');
    throw Object.assign(error, { name: `process.exit(${code ?? ''})` });
  };
  process.on('uncaughtException', reportStrayError);
  process.on('unhandledRejection', reportStrayError);
  setHangDiagnostics(() => JSON.stringify(currentTrace()));
  limitCpuTime(request.cpuLimitsMs.load);
  startMonitor({ residentLimitMb: RESIDENT_LIMIT_MB, beforeKill: hangLocatorSource(request, REFERENCE_URL_SUFFIX) });
}

export function emitEvent(event: RunEvent): void {
  if (request === null) return;
  // A loop in the learner's code can cause these two forever, so they do not count as progress.
  if (event.event !== 'sent' && event.event !== 'stray') {
    limitCpuTime(request.cpuLimitsMs[event.event === 'seed' ? 'run' : 'check']);
  }
  appendFileSync(request.eventsFile, `${JSON.stringify(event)}\n`);
}

export function captureOutput(onOutput: (text: string) => void): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.write = ((chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      onOutput(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString());
      const done = rest.find((value) => typeof value === 'function') as (() => void) | undefined;
      // Call back synchronously: during an infinite loop, deferred callbacks would never run.
      done?.();
      return true;
    }) as typeof stream.write;
  }
}

function reportStrayError(thrown: unknown): void {
  const { name, message } = thrown instanceof Error ? thrown : { name: 'Error', message: String(thrown) };
  emitEvent({ event: 'stray', error: `${name}: ${message.split('\n')[0]}` });
}
