/**
 * Reports events from the check process to the grader. It is initialized before the learner's file is loaded, so that
 * it also captures what happens during loading.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { currentTrace, print } from '../checks/current-attempt.js';
import { formatError } from '../report/format-value.js';
import { hangLocatorSource, setHangDiagnostics } from './hang-locator.node.js';
import { IS_CONFINED, limitCpuTime, startMonitor } from './monitor.node.js';
import { EVENTS_FD, RESIDENT_LIMIT_MB, type RunEvent, type RunRequest } from './protocol.js';

/** Null until the run starts. */
let request: RunRequest | null = null;

/** An unguessable suffix for the URL from which the differential test loads the reference. */
export const REFERENCE_URL_SUFFIX = `?${randomUUID()}`;

export function initRun(runRequest: RunRequest): void {
  request = runRequest;
  captureOutput(print);
  process.on('uncaughtException', reportStrayError);
  process.on('unhandledRejection', reportStrayError);
  setHangDiagnostics(() => JSON.stringify(currentTrace()));
  limitCpuTime(request.cpuLimitsMs.load);
  const beforeKill = IS_CONFINED ? '' : hangLocatorSource(request.learnerFile, REFERENCE_URL_SUFFIX);
  startMonitor({ residentLimitMb: RESIDENT_LIMIT_MB, beforeKill });
}

export function emitEvent(event: RunEvent): void {
  if (request === null) return;
  // A loop in the learner's code can cause these two forever, so they do not count as progress.
  if (event.event !== 'sent' && event.event !== 'stray') {
    limitCpuTime(request.cpuLimitsMs[event.event === 'seed' ? 'run' : 'check']);
  }
  appendFileSync(EVENTS_FD, `${stringify(event, withoutToJson)}\n`);
}

// An answer could rewrite its results by replacing `JSON.stringify`, or by giving every object a `toJSON`.
const { stringify } = JSON;
function withoutToJson(this: Readonly<Record<string, unknown>>, key: string): unknown {
  return this[key];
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
  emitEvent({ event: 'stray', error: formatError(thrown instanceof Error ? thrown : new Error(String(thrown))) });
}
