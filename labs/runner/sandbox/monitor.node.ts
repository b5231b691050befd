/**
 * Limits the CPU time and memory of the process that it runs in. A process can measure both for itself on every
 * system, and a worker thread can do so while the main thread loops. watched-process.node.ts reads its reports.
 *
 * Invariant: code that needs less than half of its CPU limit is never stopped, however busy the machine is.
 */
import { Worker } from 'node:worker_threads';
import { MONITOR_FD } from './protocol.js';

/** The indexes of `state`. */
const SLOTS = { step: 0, limitMs: 1, isOverLimit: 2 } as const;
const state = new Int32Array(new SharedArrayBuffer(12));

/** Whether this process runs under the permission model, which denies it the debugger: see check-bundle.node.ts. */
export const IS_CONFINED = 'permission' in process;

export interface MonitorOptions {
  /** Default: none. */
  readonly residentLimitMb?: number;
  /** The source text of an expression. It runs in the worker, and is awaited, before a process that hangs is killed. */
  readonly beforeKill?: string;
}

/** The compiler inserts calls to this helper to preserve function names. */
const NAME_HELPER_SHIM = 'const __name = (it) => it;';

export function startMonitor({
  residentLimitMb = Number.POSITIVE_INFINITY,
  beforeKill = '',
}: MonitorOptions = {}): void {
  const workerData: MonitorData = { state, slots: SLOTS, fd: MONITOR_FD, residentLimitMb };
  const source = `${NAME_HELPER_SHIM}(${monitorMain})(require, async () => { return ${beforeKill} })`;
  // Without the process's options, which would start a second TypeScript loader.
  new Worker(source, { eval: true, execArgv: IS_CONFINED ? ['--permission'] : [], workerData }).unref();
  if (!IS_CONFINED) return;
  // A worker can be started without the restrictions.
  process.permission.drop('worker');
  // The permission model does not cover signals.
  Object.assign(process, { kill: undefined, _kill: undefined });
}

/** Begins a step of the work, which lasts until the next call. */
export function limitCpuTime(limitMs: number): void {
  // If the last step has ended just too late, stay here, so that the next one is not blamed.
  Atomics.wait(state, SLOTS.isOverLimit, 1);
  Atomics.store(state, SLOTS.limitMs, limitMs);
  Atomics.add(state, SLOTS.step, 1);
}

/** For a process that waits for its next request. */
export const suspendCpuLimit = (): void => limitCpuTime(0);

interface MonitorData {
  readonly state: Int32Array;
  readonly slots: typeof SLOTS;
  readonly fd: number;
  readonly residentLimitMb: number;
}

/**
 * Runs in the worker from its source text, which avoids compiling there. It must not reference anything else in this
 * file.
 */
function monitorMain(require: NodeJS.Require, beforeKill: () => Promise<void>): void {
  const { writeSync } = require('node:fs') as typeof import('node:fs');
  const { workerData } = require('node:worker_threads') as typeof import('node:worker_threads');
  const { state, slots, fd, residentLimitMb } = workerData as MonitorData;

  const INTERVAL_MS = 100;
  /** A program can fill 20 MB in this time. */
  const MEMORY_INTERVAL_MS = 10;
  /** As a multiple of the CPU limit. It is counted in ticks, which stop while the process is suspended. */
  const PATIENCE = 4;

  const residentMb = (): number => Math.round(process.memoryUsage.rss() / 2 ** 20);
  let step = { number: -1, startCpuMs: 0, ticks: 0 };
  setInterval(() => {
    report(residentMb());
    if (Atomics.load(state, slots.isOverLimit) === 0) checkCpuTime();
  }, INTERVAL_MS);
  if (Number.isFinite(residentLimitMb)) setInterval(checkMemory, MEMORY_INTERVAL_MS);

  function checkMemory(): void {
    const usedMb = residentMb();
    if (usedMb <= residentLimitMb) return;
    report(usedMb);
    kill();
  }

  function checkCpuTime(): void {
    const { user, system } = process.cpuUsage();
    const cpuMs = (user + system) / 1000;
    const number = Atomics.load(state, slots.step);
    if (number !== step.number) step = { number, startCpuMs: cpuMs, ticks: 0 };
    const limitMs = Atomics.load(state, slots.limitMs);
    if (limitMs === 0) return;
    if (cpuMs - step.startCpuMs > limitMs) {
      Atomics.store(state, slots.isOverLimit, 1);
      report('hang');
      void beforeKill().finally(kill);
    } else if (++step.ticks * INTERVAL_MS > PATIENCE * limitMs) {
      // Code that waits forever would never reach the limit, so this thread uses up the time for it. Code that is only
      // short of a core still gets as much of one as this thread does. A limit on wall time would stop both.
      const endMs = performance.now() + INTERVAL_MS;
      while (performance.now() < endMs);
    }
  }

  function report(value: number | 'hang'): void {
    try {
      writeSync(fd, `${value}\n`);
    } catch {
      // The grader is gone.
      kill();
    }
  }

  function kill(): void {
    process.kill(process.pid, 'SIGKILL');
  }
}
