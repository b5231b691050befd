/** Runs the microbenchmarks with benchmark.js, which reports a mean and a margin of error for each. */
import Benchmark from 'benchmark';
import type { MicroResult } from '../results.js';
import { optimizations } from './optimizations.js';
import { type MicroBenchmark, serialization } from './serialization.js';

/** The sampling time per benchmark, after benchmark.js has calibrated the number of calls per sample. */
const MAX_SECONDS = 1;

export const microBenchmarks: readonly MicroBenchmark[] = [...serialization, ...optimizations];

/** Holds each benchmark's result, so that the JIT compiler cannot eliminate the work. */
export let lastValue: unknown;

/** @throws {Error} if a benchmark throws */
export function runMicro(progress: (text: string) => void): MicroResult[] {
  return microBenchmarks.map(({ name, run }) => {
    progress(`micro: ${name}`);
    const work = () => {
      lastValue = run();
    };
    const benchmark = new Benchmark(name, work, { maxTime: MAX_SECONDS }).run();
    if (benchmark.error) throw new Error(`micro: ${name}: ${String(benchmark.error)}`);
    return { name, callsPerSecond: benchmark.hz, marginPercent: benchmark.stats.rme };
  });
}
