/**
 * Finds where the learner's code hangs. An infinite loop blocks the event loop, but a debugger can still pause it. One
 * waits in a worker thread until the watchdog requests a report by creating a file.
 */

import type { Debugger } from 'node:inspector';
import { Worker } from 'node:worker_threads';
import type { SourceLocation } from '../grading/result.js';
import type { HangEvent, RunEvent, RunRequest } from './protocol.js';

/** The key of the global function that the debugger evaluates in the paused thread. */
const DIAGNOSTICS_KEY = 'zoowalk.lab.story';

/** @param diagnostics returns the state of the current check as JSON; called only if the check hangs */
export function setHangDiagnostics(diagnostics: () => string): void {
  Object.assign(globalThis, { [Symbol.for(DIAGNOSTICS_KEY)]: diagnostics });
}

/** The compiler inserts calls to this helper to preserve function names. */
const NAME_HELPER_SHIM = 'const __name = (it) => it;';

/**
 * Must be called on the main thread.
 * @param hiddenUrlSuffix scripts whose URL has this suffix are omitted from the loaded files
 */
export function startHangLocator({ stuckFile, eventsFile, learnerFile }: RunRequest, hiddenUrlSuffix: string): void {
  const workerData = { stuckFile, eventsFile, learnerFile, hiddenUrlSuffix, diagnosticsKey: DIAGNOSTICS_KEY };
  // Without the process's options, which would start a second TypeScript loader.
  new Worker(`${NAME_HELPER_SHIM}(${locatorMain})(require)`, { eval: true, execArgv: [], workerData }).unref();
}

/**
 * Runs in the worker from its source text, which avoids compiling there. It must not reference anything else in this
 * file.
 */
function locatorMain(require: NodeJS.Require): void {
  const { appendFileSync, existsSync } = require('node:fs') as typeof import('node:fs');
  const { Session } = require('node:inspector') as typeof import('node:inspector');
  const { SourceMap } = require('node:module') as typeof import('node:module');
  const { fileURLToPath, pathToFileURL } = require('node:url') as typeof import('node:url');
  const { workerData } = require('node:worker_threads') as typeof import('node:worker_threads');
  const { stuckFile, eventsFile, learnerFile, hiddenUrlSuffix, diagnosticsKey } = workerData as Record<string, string>;

  const POLL_INTERVAL_MS = 100;
  /** A loop passes through many locations. The loop itself is the frame that all samples share. */
  const SAMPLES = 12;
  const SAMPLE_INTERVAL_MS = 7;
  /** A thread that has not paused by then is idle, not looping. */
  const PAUSE_TIMEOUT_MS = 4000;

  const session = new Session();
  const scripts = new Map<string, Debugger.ScriptParsedEventDataType>();
  let isRequested = false;
  // The interval continues after a request, because nothing else keeps this thread alive while debugger replies are
  // pending.
  const graderPid = process.ppid;
  setInterval(() => {
    // If the grader is gone, nothing else would stop an infinite loop.
    if (process.ppid !== graderPid) process.kill(process.pid, 'SIGKILL');
    if (isRequested || !existsSync(stuckFile as string)) return;
    isRequested = true;
    void reportHang();
  }, POLL_INTERVAL_MS);

  async function reportHang(): Promise<void> {
    session.connectToMainThread();
    session.on('Debugger.scriptParsed', ({ params }) => scripts.set(params.scriptId, params));
    session.post('Debugger.enable');
    const samples: Debugger.CallFrame[][] = [];
    let frames: Debugger.CallFrame[] | null = null;
    for (let i = 0; i < SAMPLES; i++) {
      if (frames !== null) {
        session.post('Debugger.resume');
        await sleep(SAMPLE_INTERVAL_MS);
      }
      // Retry once: on a very busy machine, the timeout may fire before the thread gets to run.
      frames = (await pause()) ?? (await pause());
      if (frames === null) break;
      // Outermost frame first, because that is where the samples agree.
      samples.push(frames.reverse());
    }
    const event: HangEvent = {
      event: 'stuck',
      place: commonLocation(samples),
      diagnostics: await readDiagnostics(frames?.at(-1)),
    };
    const files = [...scripts.values()].map(({ url }) => url).filter((url) => url.startsWith('file:'));
    const urls = files.filter((url) => !url.endsWith(hiddenUrlSuffix as string));
    const modules: RunEvent = { event: 'modules', paths: urls.map((url) => fileURLToPath(url)) };
    for (const each of [modules, event]) appendFileSync(eventsFile as string, `${JSON.stringify(each)}\n`);
  }

  function pause(): Promise<Debugger.CallFrame[] | null> {
    return new Promise((resolve) => {
      session.once('Debugger.paused', ({ params }) => resolve(params.callFrames));
      setTimeout(() => resolve(null), PAUSE_TIMEOUT_MS);
      session.post('Debugger.pause');
    });
  }

  function readDiagnostics(frame: Debugger.CallFrame | undefined): Promise<string | null> {
    return new Promise((resolve) => {
      if (frame === undefined) return resolve(null);
      const expression = `globalThis[Symbol.for(${JSON.stringify(diagnosticsKey)})]?.()`;
      const request = { callFrameId: frame.callFrameId, expression, returnByValue: true, silent: true };
      const onResult = (error: Error | null, response: Debugger.EvaluateOnCallFrameReturnType): void => {
        const value: unknown = error === null ? response.result.value : null;
        resolve(typeof value === 'string' ? value : null);
      };
      session.post('Debugger.evaluateOnCallFrame', request, onResult);
    });
  }

  /** The innermost frame in the learner's file that all samples share, or else any frame in that file. */
  function commonLocation(samples: readonly (readonly Debugger.CallFrame[])[]): SourceLocation | null {
    const [firstSample, ...others] = samples;
    if (firstSample === undefined) return null;
    let place: SourceLocation | null = null;
    for (const [depth, frame] of firstSample.entries()) {
      const same = [frame, ...others.flatMap((sample) => sample[depth] ?? [])];
      if (same.length < samples.length || same.some((each) => functionKey(each) !== functionKey(frame))) break;
      const locations = same.flatMap((each) => sourceLocationOf(each) ?? []);
      place = locations.sort((a, b) => a.line - b.line || a.column - b.column)[0] ?? place;
      // Deeper frames belong to different calls, even if they are in the same function.
      if (same.some((each) => positionKey(each) !== positionKey(frame))) break;
    }
    return (
      place ??
      samples.flatMap((sample) => sample.map(sourceLocationOf).findLast((each) => each !== null) ?? [])[0] ??
      null
    );
  }

  function functionKey({ location: { scriptId }, functionLocation }: Debugger.CallFrame): string {
    return [scriptId, functionLocation?.lineNumber, functionLocation?.columnNumber].join(':');
  }

  function positionKey({ location: { scriptId, lineNumber, columnNumber } }: Debugger.CallFrame): string {
    return [scriptId, lineNumber, columnNumber].join(':');
  }

  /** Null if the frame is not in the learner's file. */
  function sourceLocationOf({
    location: { scriptId, lineNumber, columnNumber = 0 },
  }: Debugger.CallFrame): SourceLocation | null {
    const { url = '', sourceMapURL = '' } = scripts.get(scriptId) ?? {};
    if (url !== learnerFile && url !== pathToFileURL(learnerFile as string).href) return null;
    const map = /^data:application\/json;.*base64,(.*)$/.exec(sourceMapURL)?.[1];
    if (map === undefined) return { line: lineNumber + 1, column: columnNumber + 1 };
    const entry = new SourceMap(JSON.parse(Buffer.from(map, 'base64').toString())).findEntry(lineNumber, columnNumber);
    return 'originalLine' in entry ? { line: entry.originalLine + 1, column: entry.originalColumn + 1 } : null;
  }

  function sleep(ms: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, ms));
  }
}
