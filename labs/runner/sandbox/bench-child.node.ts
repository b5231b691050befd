/** The benchmark process: runs a lab's `grade.bench.ts` with the learner's file and reports the times. */
import { pathToFileURL } from 'node:url';
import type { SlopeCheck } from '../checks/bench-checks.js';
import { limitCpuTime, startMonitor } from './monitor.node.js';
import { RESIDENT_LIMIT_MB } from './protocol.js';

export interface BenchRequest {
  readonly index: number;
  readonly size: number;
}

export type BenchResponse =
  /** The serializable part of the checks, and the file that the lab's specifier resolves to. */
  | { readonly kind: 'ready'; readonly checks: readonly Omit<SlopeCheck, 'prepare'>[]; readonly module: string }
  | { readonly kind: 'time'; readonly ms: number }
  | { readonly kind: 'error'; readonly message: string; readonly stack: string };

const [benchFile = '', specifier = ''] = process.argv.slice(2);

/** The best of this many measurements counts, since noise only adds time. */
const REPEATS = 3;
/** Work this slow is measured once, because garbage collection and compilation barely affect it. */
const NO_REPEAT_THRESHOLD_MS = 1000;
/** Windows counts CPU time in steps of this size. */
const CPU_RESOLUTION_MS = 16;
/** For loading, and for each request. */
const CPU_LIMIT_MS = 60_000;

limitCpuTime(CPU_LIMIT_MS);
startMonitor({ residentLimitMb: RESIDENT_LIMIT_MB });

const respond = (message: BenchResponse): void => void process.send?.(message);
const fail = (error: unknown): void => {
  const { message, stack } = error instanceof Error ? error : new Error(String(error));
  respond({ kind: 'error', message, stack: stack ?? '' });
};

try {
  const { default: checks } = (await import(pathToFileURL(benchFile).href)) as { default: readonly SlopeCheck[] };
  process.on('message', ({ index, size }: BenchRequest) => {
    limitCpuTime(CPU_LIMIT_MS);
    try {
      const { prepare } = checks[index] as SlopeCheck;
      respond({ kind: 'time', ms: measureBestMs(() => prepare(size)) });
    } catch (error) {
      fail(error);
    }
  });
  respond({
    kind: 'ready',
    checks: checks.map(({ prepare: _, ...check }) => check),
    module: import.meta.resolve(specifier),
  });
} catch (error) {
  fail(error);
}

function measureBestMs(prepare: () => () => void): number {
  let bestMs = Number.POSITIVE_INFINITY;
  for (let i = 0; i < REPEATS; i++) {
    const work = prepare();
    const startCpu = process.cpuUsage();
    const startMs = performance.now();
    work();
    const wallMs = performance.now() - startMs;
    const { user, system } = process.cpuUsage(startCpu);
    // Wall time includes other processes, and CPU time includes the compiler's threads, so both are upper bounds.
    bestMs = Math.min(bestMs, wallMs, (user + system) / 1000 || CPU_RESOLUTION_MS);
    if (bestMs > NO_REPEAT_THRESHOLD_MS) break;
  }
  return bestMs;
}
