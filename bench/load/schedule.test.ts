import { expect, test } from 'vitest';
import { LatencyHistogram } from '#runtime/latency-histogram.js';
import { Schedule } from './schedule.js';

/** Requests are due at 100, 110, … 190 ms, and the first two are the warm-up. */
const schedule = new Schedule(100, 10, { fromMs: 120, untilMs: 200 });

test('requests become due one by one, up to the end of the measured interval', () => {
  expect([0, 99.9, 100, 109.9, 110, 190, 5000].map((nowMs) => schedule.dueBy(nowMs))).toEqual([0, 0, 1, 1, 2, 10, 10]);
});

test('a stall counts against every measured request that was due during it', () => {
  const latencies = new LatencyHistogram();
  schedule.record(latencies, 0, 1, 101);
  schedule.record(latencies, 1, 10, 200);
  expect(latencies.count).toBe(8);
  expect(latencies.maxUs).toBe(80_000);
  expect(latencies.percentileUs(50) / 1000).toBeCloseTo(40, 0);
});

test('a backlog of billions of requests is counted in full', () => {
  const overloaded = new Schedule(0, 1 / 1024, { fromMs: 0, untilMs: 3_600_000 });
  const latencies = new LatencyHistogram();
  overloaded.record(latencies, 7, overloaded.count, 3_600_000);
  expect(latencies.count).toBe(3_600_000 * 1024 - 7);
});
