/** What one round of a lab's benchmark measures. */
import { LatencyHistogram } from '#runtime/latency-histogram.js';

export interface Measurement {
  readonly opsPerSecond: number;
  readonly p50Us: number;
  readonly p99Us: number;
}

/** Summarizes operations whose latencies were recorded over the given time. */
export class Stopwatch {
  private readonly latencies = new LatencyHistogram();

  record(elapsedMs: number): void {
    this.latencies.record(elapsedMs * 1000);
  }

  toMeasurement(totalMs: number): Measurement {
    const { latencies } = this;
    return {
      opsPerSecond: (latencies.count * 1000) / totalMs,
      p50Us: latencies.percentileUs(50),
      p99Us: latencies.percentileUs(99),
    };
  }
}
