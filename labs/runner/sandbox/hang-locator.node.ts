/**
 * Finds where the learner's code hangs. An infinite loop blocks the event loop, but a debugger can still pause it. This
 * one runs in the thread of monitor.node.ts.
 */

import type { Debugger } from 'node:inspector';
import type { SourceLocation } from '../grading/result.js';
import { EVENTS_FD, type HangEvent, type RunEvent } from './protocol.js';

/** The key of the global function that the debugger evaluates in the paused thread. */
const DIAGNOSTICS_KEY = 'zoowalk.lab.story';

/** @param diagnostics returns the state of the current check as JSON; called only if the check hangs */
export function setHangDiagnostics(diagnostics: () => string): void {
  Object.assign(globalThis, { [Symbol.for(DIAGNOSTICS_KEY)]: diagnostics });
}

/**
 * @param hiddenUrlSuffix scripts whose URL has this suffix are omitted from the loaded files
 * @returns an expression that appends the location to the run's events
 */
export function hangLocatorSource(learnerFile: string, hiddenUrlSuffix: string): string {
  const options: LocatorOptions = { fd: EVENTS_FD, learnerFile, hiddenUrlSuffix, diagnosticsKey: DIAGNOSTICS_KEY };
  return `(${locateHang})(require, ${JSON.stringify(options)})`;
}

type LocatorOptions = Readonly<Record<'learnerFile' | 'hiddenUrlSuffix' | 'diagnosticsKey', string> & { fd: number }>;

/**
 * Runs in the worker from its source text, which avoids compiling there. It must not reference anything else in this
 * file.
 */
function locateHang(require: NodeJS.Require, options: LocatorOptions): Promise<void> {
  const { appendFileSync } = require('node:fs') as typeof import('node:fs');
  const { Session } = require('node:inspector') as typeof import('node:inspector');
  const { SourceMap } = require('node:module') as typeof import('node:module');
  const { fileURLToPath, pathToFileURL } = require('node:url') as typeof import('node:url');
  const { fd, learnerFile, hiddenUrlSuffix, diagnosticsKey } = options;

  /** A loop passes through many locations. The loop itself is the frame that all samples share. */
  const SAMPLES = 12;
  const SAMPLE_INTERVAL_MS = 7;
  /** A thread that has not paused by then is idle, not looping. */
  const PAUSE_TIMEOUT_MS = 4000;
  /** Formatting the diagnostics can call the learner's code, which may loop again. */
  const DIAGNOSTICS_TIMEOUT_MS = 60_000;

  const session = new Session();
  const scripts = new Map<string, Debugger.ScriptParsedEventDataType>();
  return reportHang();

  async function reportHang(): Promise<void> {
    session.connectToMainThread();
    session.on('Debugger.scriptParsed', ({ params }) => scripts.set(params.scriptId, params));
    let hasAllScripts = false;
    session.post('Debugger.enable', () => {
      hasAllScripts = true;
    });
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
    const urls = files.filter((url) => !url.endsWith(hiddenUrlSuffix));
    const modules: RunEvent = { event: 'modules', paths: urls.map((url) => fileURLToPath(url)) };
    // A thread that is stuck in native code lists only some of its scripts, or none.
    for (const each of hasAllScripts ? [modules, event] : [event]) appendFileSync(fd, `${JSON.stringify(each)}\n`);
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
      setTimeout(() => resolve(null), DIAGNOSTICS_TIMEOUT_MS);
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
    if (url !== learnerFile && url !== pathToFileURL(learnerFile).href) return null;
    const map = /^data:application\/json;.*base64,(.*)$/.exec(sourceMapURL)?.[1];
    if (map === undefined) return { line: lineNumber + 1, column: columnNumber + 1 };
    const entry = new SourceMap(JSON.parse(Buffer.from(map, 'base64').toString())).findEntry(lineNumber, columnNumber);
    return 'originalLine' in entry ? { line: entry.originalLine + 1, column: entry.originalColumn + 1 } : null;
  }

  function sleep(ms: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, ms));
  }
}
