/** Runs work of a lab's `grade.bench.ts` with the learner's file, and tells how long it took. */
import { pathToFileURL } from 'node:url';
import type { SlopeCheck } from '../checks/bench-checks.js';

export interface BenchRequest {
  readonly index: number;
  readonly size: number;
}

export type BenchResponse =
  /** The checks, without what can't be sent; and which file the lab's name stands for. */
  | { readonly kind: 'ready'; readonly checks: readonly Omit<SlopeCheck, 'prepare'>[]; readonly module: string }
  | { readonly kind: 'time'; readonly ms: number }
  | { readonly kind: 'error'; readonly message: string; readonly stack: string };

const [benchFile = '', specifier = ''] = process.argv.slice(2);

/** How often the same work is measured; the shortest time counts, since whatever disturbs only adds to it. */
const REPEATS = 3;
/** Work that takes this long is not repeated: a garbage collection or a compilation hardly changes its time. */
const NO_REPEAT_THRESHOLD_MS = 1000;

const respond = (message: BenchResponse): void => void process.send?.(message);
const fail = (error: unknown): void => {
  const { message, stack } = error instanceof Error ? error : new Error(String(error));
  respond({ kind: 'error', message, stack: stack ?? '' });
};

try {
  const { default: checks } = (await import(pathToFileURL(benchFile).href)) as { default: readonly SlopeCheck[] };
  process.on('message', ({ index, size }: BenchRequest) => {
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
    // The clock runs on while other programs have the processor, and processor time has that of the compiler's threads:
    // the work took no longer than either says. Where processor time comes in large steps, it may be none.
    bestMs = Math.min(bestMs, wallMs, (user + system) / 1000 || wallMs);
    if (bestMs > NO_REPEAT_THRESHOLD_MS) break;
  }
  return bestMs;
}
