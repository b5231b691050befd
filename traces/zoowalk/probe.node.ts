/** The function that instrument.node.ts inserts calls to. It runs in the traced Zoowalk processes. */
import fs, { appendFileSync, existsSync, readFileSync, unlinkSync } from 'node:fs';
import type { RawValue } from '../run/readings.js';

/** One line of the log. */
export interface Call {
  readonly on: string;
  readonly step: number;
  readonly stack: readonly string[];
  readonly values: readonly RawValue[];
}

const {
  ZOOWALK_TRACE_PROCESS: on = '',
  ZOOWALK_TRACE_LOG: log = '',
  ZOOWALK_TRACE_PAUSE: pauseFile = '',
  ZOOWALK_TRACE_STALL: stallFile = '',
} = process.env;

const POLL_MS = 50;

// `Stage.pause` creates the file. The process confirms by removing it, and then blocks its only thread.
setInterval(() => {
  if (!existsSync(pauseFile)) return;
  unlinkSync(pauseFile);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}, POLL_MS).unref();

// The disk stalls while the file of `Stage.stall` exists. Holding fsyncs would not do: a write can be durable by itself.
const { write } = fs;
Object.assign(fs, {
  write(...args: Parameters<typeof write>): void {
    if (existsSync(stallFile)) setTimeout(fs.write, POLL_MS, ...args);
    else write(...args);
  },
});

/** The bundler renames a class that refers to itself, or that has the name of another. */
const BUNDLER_AFFIXES = /^_|\d+$/g;

export function probe(step: number, expressions: readonly (() => unknown)[]): void {
  const call: Call = { on, step, stack: callers(), values: expressions.map(evaluate) };
  appendFileSync(log, `${JSON.stringify(call)}\n`);
}

function evaluate(expression: () => unknown): RawValue {
  try {
    const value = expression();
    if (value === undefined) return { error: 'undefined' };
    return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value);
  } catch (error) {
    return { error: String(error) };
  }
}

/** The named functions on the stack, without those of Node.js and of earlier turns of the event loop. */
function callers(): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Object.assign(Error, { prepareStackTrace: (_: Error, sites: NodeJS.CallSite[]) => sites, stackTraceLimit: 40 });
  Error.captureStackTrace(holder, probe);
  const sites = holder.stack ?? [];
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return sites.flatMap((site) => {
    const [file, name] = [site.getFileName(), site.getFunctionName()];
    if (!name || site.isAsync() || !file?.startsWith('file:')) return [];
    const type = site.getTypeName();
    if (!type || type === 'Object' || type === 'Function') return name;
    return `${(classAt(file, site.getLineNumber() ?? 0) ?? type).replace(BUNDLER_AFFIXES, '')}.${name}`;
  });
}

let bundleLines: readonly string[] | undefined;

/** The class that declares the code at a line of the bundle. V8 names that of the receiver, which may be a subclass. */
function classAt(bundleUrl: string, line: number): string | undefined {
  bundleLines ??= readFileSync(new URL(bundleUrl), 'utf8').split('\n');
  const statement = bundleLines.slice(0, line).findLast((text) => /^\S/.test(text));
  return /^var (\w+) = class\b/.exec(statement ?? '')?.[1];
}
