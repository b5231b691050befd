import { expect, test } from 'vitest';
import { Theme } from '../report/theme.js';
import { type BenchResult, formatBenchReport } from './bench-report.js';

const theme = new Theme({ width: 80, hasColor: false, hasUnicode: false });
const rounds = (speeds: number[], p50Us: number) =>
  speeds.map((opsPerSecond) => ({ opsPerSecond, p50Us, p99Us: 4 * p50Us }));

const result: BenchResult = {
  lab: '17-leader',
  workload: 'setData',
  servers: 3,
  isSingleShot: false,
  columns: [
    { name: 'yours', rounds: rounds([4000, 5000, 9000], 1500) },
    { name: 'reference', rounds: rounds([10_000, 10_000, 10_000], 700) },
  ],
};

const withSpeeds = (yours: number[], reference: number[]): string =>
  formatBenchReport(
    {
      ...result,
      columns: [
        { name: 'yours', rounds: rounds(yours, 1500) },
        { name: 'reference', rounds: rounds(reference, 700) },
      ],
    },
    'Lab 17',
    theme,
  );

test('the ratio is that of the bars', () => {
  expect(withSpeeds([4900, 5000, 5102], [9800, 10_000, 10_204]).split('\n').slice(3, 10)).toEqual([
    '  On 3 servers: setData.',
    '',
    '  Implementation    Per second      Median  99th perc.',
    '  yours                  5,000      1.5 ms        6 ms  ###########',
    '  reference             10,000      700 us      2.8 ms  ######################',
    '',
    '  Speed of yours / reference: 0.50 (0.46 to 0.54), slower',
  ]);
});

test('only a noisy result advises more rounds', () => {
  expect(withSpeeds([4000, 5000, 9000], [9000, 9000, 9000])).toMatch(/too noisy to tell\n\n.*--rounds/);
  expect(withSpeeds([8900, 9000, 9100], [9000, 9000, 9000])).toMatch(/no difference\n\n {2}Geometric/);
});

test('the production server is explained only if it has a row', () => {
  const columns = [...result.columns, { name: 'production', rounds: rounds([20_000, 20_000, 20_000], 300) }];
  expect(formatBenchReport({ ...result, columns }, 'Lab 33', theme)).toContain('run in the same host');
  expect(formatBenchReport(result, 'Lab 17', theme)).not.toContain('production');
});

test('a single operation has a time and no throughput', () => {
  expect(formatBenchReport({ ...result, isSingleShot: true }, 'Lab 15', theme)).toContain(
    '  Implementation          Time\n  yours                 1.5 ms\n',
  );
});
