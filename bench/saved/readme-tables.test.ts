import { describe, expect, test } from 'vitest';
import type { BenchResults, RestartResult } from '../results.js';
import { currentResults } from './current-results.js';
import { updateResultTables } from './readme-tables.js';
import { sampleLoad, sampleRun } from './sample-runs.js';

/** The lines of a generated block, without its markers and the description of the run. */
function block(name: string, ...runs: BenchResults[]): string {
  const markdown = updateResultTables(`<!-- results: ${name} --><!-- end of results -->`, currentResults(runs));
  return markdown
    .split(/\n+/)
    .filter((line) => !/^(<!--|Measured on|\| ---)/.test(line))
    .join('\n');
}

const main = sampleRun(1, { loads: [sampleLoad('get 10:16')] });
const withVariants = sampleRun(2, {
  servers: ['ours', 'apache', 'abc1234', 'node26'],
  variants: [
    { name: 'abc1234', commit: 'abc1234def', node: null },
    { name: 'node26', commit: null, node: 'v26.1.0' },
  ],
  loads: [sampleLoad('get 10:16', [[4000, 1000, 2000, 8000]])],
});
const atRate = sampleRun(3, { loads: [sampleLoad('get 10:16', [[4000, 3000]])] }, { rate: 4000 });

describe('the generated tables', () => {
  test('newer runs with a variant or at a fixed rate leave the main table unchanged', () => {
    expect(block('standalone', main, withVariants, atRate)).toBe(block('standalone', main));
  });

  test('revisions and another Node.js each have their own table and command', () => {
    expect(block('revisions', main, withVariants)).toMatchInlineSnapshot(`
      "| Scenario | Measurement | Zoowalk | Commit abc1234 | Ratio to Commit abc1234 | Apache | Ratio to Apache |
      | \`get 10:16\` | Throughput | 4,000 ops/s | 2,000 ops/s | 2.00 | 1,000 ops/s | 4.00 |
      | \`get 10:16\` | p99 latency | 250 ms | 500 ms | 0.50 | 1,000 ms | 0.25 |"
    `);
    expect(block('node', main, withVariants)).toMatchInlineSnapshot(`
      "| Scenario | Measurement | Zoowalk | Node.js 26.1.0 | Ratio to Node.js 26.1.0 | Apache | Ratio to Apache |
      | \`get 10:16\` | Throughput | 4,000 ops/s | 8,000 ops/s | 0.50 | 1,000 ops/s | 4.00 |
      | \`get 10:16\` | p99 latency | 250 ms | 125 ms | 2.00 | 1,000 ms | 0.25 |"
    `);
    expect(currentResults([withVariants]).map(({ command }) => command)).toEqual([
      'npm run bench get -- --load 10:16 --rounds 1 --vs apache,abc1234',
      'npm run bench get -- --load 10:16 --rounds 1 --vs apache --node PATH',
    ]);
  });

  test('a fixed rate shows the percentiles, and names a server that did not sustain it', () => {
    expect(block('rate', main, atRate)).toMatchInlineSnapshot(`
      "| Workload and load | Server | Throughput | p50 latency | p90 latency | p99 latency | p99.9 latency | Maximum latency |
      | \`get 10:16\`, 4,000 requests/s | Zoowalk | 4,000 ops/s | 0.001 ms | 0.002 ms | 250 ms | 500 ms | 750 ms |
      | \`get 10:16\`, 4,000 requests/s | Apache | 3,000 ops/s | 0.001 ms | 0.002 ms | 333 ms | 667 ms | 1,000 ms |
      \`get 10:16\`, 4,000 requests/s: Apache did not sustain the rate in every round, so its latency includes a growing backlog."
    `);
  });

  test('a one-way partition stands beside the crash, with its timeouts', () => {
    const failover = (ours: number, apache: number): Partial<BenchResults> => ({
      failover: {
        name: 'failover',
        rounds: [[{ failoverMs: ours }, { failoverMs: apache, isTimedOut: apache >= 60_000 }]],
      },
    });
    const oneWay = sampleRun(2, failover(12_000, 60_000), {
      failover: { fault: 'one-way', tickTimeMs: 2000, syncLimit: 5 },
    });
    expect(block('failover', sampleRun(1, failover(200, 400)), oneWay)).toMatchInlineSnapshot(`
      "| Scenario | Measurement | Zoowalk | Compared with | Ratio |
      | The leader of 3 servers can send but not receive | Time to the next write | 12,000 ms | Apache: 60,000 ms | 0.20 |
      The leader of 3 servers can send but not receive: tickTime was 2000 ms and syncLimit was 5 ticks.
      The leader of 3 servers can send but not receive: Apache did not recover in every round, so its time is a lower bound.
      | Scenario | Measurement | Zoowalk | Compared with | Ratio |
      | The leader of 3 servers is killed | Time to the next write | 200 ms | Apache: 400 ms | 0.50 |"
    `);
  });

  test('a restart shows its time and the writes before it', () => {
    const result = (factor: number): RestartResult => ({
      nodes: 1000,
      restartSeconds: factor,
      creates: { operations: 1000, opsPerSecond: 600 / factor, maxUs: 10_000 * factor },
      updates: { operations: 5000, opsPerSecond: 900 / factor, maxUs: 20_000 * factor },
    });
    const run = sampleRun(1, { restart: { name: '1000 nodes', rounds: [[result(1), result(2)]] } });
    expect(block('restart', run)).toMatchInlineSnapshot(`
      "| Scenario | Measurement | Zoowalk | Compared with | Ratio |
      | A server with 1,000 znodes is killed under write load | Time to the first session | 1 s | Apache: 2 s | 0.50 |
      | A server with 1,000 znodes is killed under write load | Throughput of creates | 600 ops/s | Apache: 300 ops/s | 2.00 |
      | A server with 1,000 znodes is killed under write load | Longest wait during creates | 10 ms | Apache: 20 ms | 0.50 |
      | A server with 1,000 znodes is killed under write load | Throughput of updates | 900 ops/s | Apache: 450 ops/s | 2.00 |
      | A server with 1,000 znodes is killed under write load | Longest wait during updates | 20 ms | Apache: 40 ms | 0.50 |"
    `);
  });
});
