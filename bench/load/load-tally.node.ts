/** Adds up the measured intervals of one load on one server. */
import { LatencyHistogram } from '#runtime/latency-histogram.js';
import { compilerSecondsOf, cpuSecondsOf, rssBytesOf } from '#tests/processes/process-stat.node.js';
import type { LoadResult } from './load-plan.js';
import type { LoadCounters } from './load-session.node.js';

export class LoadTally implements LoadCounters {
  recording = false;
  operations = 0;
  readonly latencies: LatencyHistogram = new LatencyHistogram();
  readonly errors: Map<string, number> = new Map();
  private readonly serverPids: readonly number[];
  private readonly seconds = { elapsed: 0, generator: 0, server: 0, compiler: 0 };

  /** @param serverPids the processes whose CPU time and memory are measured */
  constructor(serverPids: readonly number[] = []) {
    this.serverPids = serverPids;
  }

  /** Records until the promise of `load` resolves. */
  async measure(load: () => Promise<unknown>): Promise<void> {
    // Reading /proc holds up the load, so it happens outside the interval.
    const serverStart = this.readServer();
    const [startMs, generatorStart] = [performance.now(), process.cpuUsage()];
    this.recording = true;
    await load();
    this.recording = false;
    const { user, system } = process.cpuUsage(generatorStart);
    this.seconds.elapsed += (performance.now() - startMs) / 1000;
    this.seconds.generator += (user + system) / 1e6;
    const serverEnd = this.readServer();
    for (const key of ['server', 'compiler'] as const) this.seconds[key] += serverEnd[key] - serverStart[key];
  }

  toResult(): LoadResult {
    const { operations, latencies } = this;
    const { elapsed, generator, server, compiler } = this.seconds;
    const coresOf = (seconds: number): number | null => (Number.isNaN(seconds) ? null : seconds / elapsed);
    return {
      seconds: elapsed,
      operations,
      opsPerSecond: operations / elapsed,
      p50Us: latencies.percentileUs(50),
      p90Us: latencies.percentileUs(90),
      p99Us: latencies.percentileUs(99),
      p999Us: latencies.percentileUs(99.9),
      maxUs: latencies.maxUs,
      generatorCores: generator / elapsed,
      serverCores: coresOf(server),
      compilerCores: coresOf(compiler),
      serverRssBytes: rssBytesOf(this.serverPids),
      errors: Object.fromEntries(this.errors),
    };
  }

  private readServer(): { server: number; compiler: number } {
    const pids = this.serverPids;
    return { server: cpuSecondsOf(pids) ?? Number.NaN, compiler: compilerSecondsOf(pids) ?? Number.NaN };
  }
}
