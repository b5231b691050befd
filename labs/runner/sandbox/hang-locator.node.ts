/**
 * Says where the learner's code is when it does not come back. A loop without end listens to nobody, but a debugger can
 * stop it: one waits in a thread of its own until the watchdog asks for it by making a file.
 */

import type { Debugger } from 'node:inspector';
import { Worker } from 'node:worker_threads';
import type { SourceLocation } from '../grading/result.js';
import type { HangEvent, RunEvent, RunRequest } from './protocol.js';

/** Of the process: what the debugger asks for in the stopped thread. */
const DIAGNOSTICS_KEY = 'zoowalk.lab.story';

/** @param diagnostics what is known of the check that runs, as JSON; asked for only when the check has no end */
export function setHangDiagnostics(diagnostics: () => string): void {
  Object.assign(globalThis, { [Symbol.for(DIAGNOSTICS_KEY)]: diagnostics });
}

/** What the compiler calls in the text of functions, so that they keep their names. */
const NAME_HELPER_SHIM = 'const __name = (it) => it;';

/**
 * To be called in the main thread.
 * @param unnamedEnd what is loaded from an address that ends so is not named among the files that ran
 */
export function startHangLocator({ stuckFile, eventsFile, learnerFile }: RunRequest, unnamedEnd: string): void {
  const workerData = { stuckFile, eventsFile, learnerFile, unnamedEnd, storyKey: DIAGNOSTICS_KEY };
  new Worker(`${NAME_HELPER_SHIM}(${locatorMain})(require)`, { eval: true, workerData }).unref();
}

/** Its text alone goes to the other thread, so that nothing has to be compiled there: it uses nothing of this file. */
function locatorMain(require: NodeJS.Require): void {
  const { appendFileSync, existsSync } = require('node:fs') as typeof import('node:fs');
  const { Session } = require('node:inspector') as typeof import('node:inspector');
  const { SourceMap } = require('node:module') as typeof import('node:module');
  const { fileURLToPath, pathToFileURL } = require('node:url') as typeof import('node:url');
  const { workerData } = require('node:worker_threads') as typeof import('node:worker_threads');
  const { stuckFile, eventsFile, learnerFile, unnamedEnd, storyKey } = workerData as Record<string, string>;

  const POLL_INTERVAL_MS = 100;
  /** A loop goes through several places; only where they meet is it itself. */
  const SAMPLES = 12;
  const SAMPLE_INTERVAL_MS = 7;
  /** A thread that is not stopped by then waits for something, and runs nothing. */
  const PAUSE_TIMEOUT_MS = 4000;

  const session = new Session();
  const scripts = new Map<string, Debugger.ScriptParsedEventDataType>();
  let isRequested = false;
  // It goes on when it was asked: nothing else keeps this thread alive while the answers of the debugger are under way.
  const graderPid = process.ppid;
  setInterval(() => {
    // Without the grader nobody would end a loop that has no end.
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
      // Once more: on a machine that is very busy, the time may be over before anything could happen.
      frames = (await pause()) ?? (await pause());
      if (frames === null) break;
      // The outermost call first: that is where all samples are the same.
      samples.push(frames.reverse());
    }
    const event: HangEvent = {
      event: 'stuck',
      place: commonLocation(samples),
      diagnostics: await readDiagnostics(frames?.at(-1)),
    };
    const files = [...scripts.values()].map(({ url }) => url).filter((url) => url.startsWith('file:'));
    const urls = files.filter((url) => !url.endsWith(unnamedEnd as string));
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
      const expression = `globalThis[Symbol.for(${JSON.stringify(storyKey)})]?.()`;
      const request = { callFrameId: frame.callFrameId, expression, returnByValue: true, silent: true };
      const onResult = (error: Error | null, response: Debugger.EvaluateOnCallFrameReturnType): void => {
        const value: unknown = error === null ? response.result.value : null;
        resolve(typeof value === 'string' ? value : null);
      };
      session.post('Debugger.evaluateOnCallFrame', request, onResult);
    });
  }

  /** Of the calls that all samples have in common the innermost one in the learner's file; otherwise any call there. */
  function commonLocation(samples: readonly (readonly Debugger.CallFrame[])[]): SourceLocation | null {
    const [firstSample, ...others] = samples;
    if (firstSample === undefined) return null;
    let place: SourceLocation | null = null;
    for (const [depth, frame] of firstSample.entries()) {
      const same = [frame, ...others.flatMap((sample) => sample[depth] ?? [])];
      if (same.length < samples.length || same.some((each) => functionKey(each) !== functionKey(frame))) break;
      const locations = same.flatMap((each) => sourceLocationOf(each) ?? []);
      place = locations.sort((a, b) => a.line - b.line || a.column - b.column)[0] ?? place;
      // From here on these are different calls, though they may be of the same function.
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

  /** Null when it is in another file than the learner's. */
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
