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
    '| `get 10:16` | 2,000 | 1,000 | 2.00 (one round) | 25% | 500 | 1,000 | 0.50 (one round) |',
  ]);
  expect(block('watch-fan-out', get, fanOut)).toEqual([
    '| Scenario | Measurement | Zoowalk | Apache | Ratio to Apache | Ceiling | Share of ceiling |',
    '| 50 watching sessions | Time to the last notification | 20 ms | 10 ms | 2.00 (one round) | 8 ms | 40% |',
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

test('a note appears once, with the rows that it applies to', () => {
  const notesFor = (...nettySpeeds: number[]): string[] => {
    const loads = nettySpeeds.map((netty, i) => sampleLoad(`get ${i + 1}:1`, [[2000, 1000, netty]]));
    const run = sampleRun({ servers: ['ours', 'apache', 'netty'], loads });
    return block('standalone-throughput', run).filter((line) => !line.startsWith('|'));
  };
  expect(notesFor(1500, 500, 1500)).toEqual([expect.stringMatching(/^`get 1:1`; `get 3:1`: .* with Netty/)]);
  expect(notesFor(1500, 1500)).toEqual([expect.stringMatching(/^All rows: .* with Netty/)]);
});

test('a failover that timed out is a lower bound', () => {
  const failover = {
    name: '',
    rounds: [
      [
        { failoverMs: 50, isTimedOut: false },
        { failoverMs: 60_000, isTimedOut: true },
      ],
    ],
  };
  expect(block('failover', sampleRun({ failover })).at(-1)).toContain('Apache did not recover');
});

const against100 = (name: string, ...speeds: number[]): BenchResults =>
  sampleRun({
    loads: [
      sampleLoad(
        name,
        speeds.map((ours) => [ours, 100]),
      ),
    ],
  });

test('Zoowalk is behind only where the difference repeats', () => {
  const level = [against100('set 10:1', 50, 80, 95), against100('set 10:16', 97, 97, 97), fanOut];
  expect(block('slower', against100('set 1:1', 79, 80, 81), ...level).slice(1)).toEqual([
    "- [`set 1:1`](bench/README.md#standalone-throughput): throughput is 0.80 (0.74 to 0.86) times Apache's.",
    "- [`set 1:1`](bench/README.md#standalone-throughput): p99 latency is 1.25 (1.16 to 1.34) times Apache's.",
  ]);
  expect(block('slower', ...level)).toEqual([expect.stringMatching(/^Of 4 comparisons, 4 are level.* behind in none/)]);
});

test('a table gives no value for a level ratio', () => {
  expect(block('standalone-throughput', against100('set 1:1', 140, 220, 230))[1]).toContain('| level (0.40 to 9.27) |');
});

test('the comparison with etcd shows medians and its method, between the comments of MDX', () => {
  const rounds = [
    [900, 10],
    [2000, 30],
    [1234, 20],
  ];
  const successors = { titles: ['ZooKeeper', 'etcd'], figures: [{ name: 'writes/s', rounds }] };
  const page = '{/* results: successors */} old {/* end of results */}';
  expect(updateGeneratedBlocks(page, samplePage(get, sampleRun({ successors }))).split(/\n+/)).toEqual([
    '{/* results: successors */}',
    '| Measurement | ZooKeeper | etcd |',
    '| --- | --- | --- |',
    '| writes/s | 1,230 | 20 |',
    'Each figure is the median of 3 rounds, on 2 cores (Some CPU) on January 1, 2026.',
    '{/* end of results */}',
  ]);
  expect(() => updateGeneratedBlocks(page, samplePage(get))).toThrow('no results for "successors"');
});
