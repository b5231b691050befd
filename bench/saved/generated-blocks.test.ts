import { expect, test } from 'vitest';
import type { BenchResults } from '../results.js';
import { updateGeneratedBlocks } from './generated-blocks.js';
import { sampleLoad, samplePage, sampleRun } from './sample-runs.js';

/** The lines of a generated block, without its markers. */
const block = (name: string, ...runs: BenchResults[]): string[] =>
  updateGeneratedBlocks(`<!-- results: ${name} --><!-- end of results -->`, samplePage(...runs))
    .split(/\n+/)
    .filter((line) => !/^(<!--|\|---)/.test(line));

const servers = ['ours', 'apache', 'ceiling'];
const get = sampleRun({ servers, loads: [sampleLoad('get 10:16', [[2000, 1000, 8000]])] });
const fanOut = sampleRun({
  servers,
  fanOut: [{ name: '', rounds: [[20, 10, 8].map((lastNotifiedMs) => ({ sessions: 50, lastNotifiedMs }))] }],
});

test('the share of the ceiling is a share of its speed, for both throughput and time', () => {
  expect(block('standalone-throughput', get, fanOut).slice(1)).toEqual([
    '| `get 10:16` | 2,000 | 1,000 | 2.00 | 25% | 500 | 1,000 | 0.50 |',
  ]);
  expect(block('watch-fan-out', get, fanOut)).toEqual([
    '| Scenario | Measurement | Zoowalk | Apache | Ratio to Apache | Ceiling | Share of ceiling |',
    '| 50 watching sessions | Time to the last notification | 20 ms | 10 ms | 2.00 | 8 ms | 40% |',
  ]);
});

test('a fixed rate shows the percentiles, and names a server that did not sustain it', () => {
  const run = sampleRun({ loads: [sampleLoad('get 10:16', [[4000, 3000]])] }, { rate: 4000 });
  expect(block('latency-at-a-fixed-rate', run).slice(1)).toEqual([
    '| `get 10:16`, 4,000 requests/s | Zoowalk | 0.001 ms | 0.002 ms | 250 ms | 500 ms | 750 ms |',
    '| `get 10:16`, 4,000 requests/s | Apache | 0.001 ms | 0.002 ms | 333 ms | 667 ms | 1,000 ms |',
    expect.stringContaining('Apache did not sustain the rate'),
  ]);
});

test('a failover that timed out is a lower bound', () => {
  const failover = { name: '', rounds: [[{ failoverMs: 50 }, { failoverMs: 60_000, isTimedOut: true }]] };
  expect(block('failover', sampleRun({ failover })).at(-1)).toContain('Apache did not recover');
});

test('the slower operations include every median throughput, p99 and time that is behind', () => {
  const rounds = [50, 80, 125].map((ours) => [ours, 100]);
  expect(block('slower', get, sampleRun({ loads: [sampleLoad('set 1:1', rounds)] }), fanOut).slice(1)).toEqual([
    "- [`set 1:1`](bench/README.md#standalone-throughput): throughput is 0.80 (0.50 to 1.25) times Apache's.",
    "- [`set 1:1`](bench/README.md#standalone-throughput): p99 latency is 1.25 (0.80 to 2.00) times Apache's.",
    "- [50 watching sessions](bench/README.md#watch-fan-out): time to the last notification is 2.00 times Apache's.",
  ]);
  expect(block('slower', get)).toEqual([expect.stringContaining('not behind')]);
});
