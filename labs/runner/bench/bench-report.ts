/** Formats the result of `npm run lab 17 bench`. */
import { formatRatio, geometricMean, ratioOf, verdictOf } from '../../../bench/report/statistics.js';
import { type Theme, wrap } from '../report/theme.js';
import type { Measurement } from './measurement.js';

export interface BenchResult {
  readonly lab: string;
  readonly workload: string;
  readonly servers: number;
  /** Whether a round is a single operation, so that it has a latency but no throughput. */
  readonly isSingleShot: boolean;
  /** The learner's comes first. */
  readonly columns: readonly { readonly name: string; readonly rounds: readonly Measurement[] }[];
}

/** The column of Zoowalk's own server, if the lab's reference solution is not part of it. */
export const PRODUCTION = 'production';

const NAME_WIDTH = 16;
const CELL_WIDTH = 12;
const PRODUCTION_NOTE = `Yours and the reference solution run in the same host. The row "${PRODUCTION}" is Zoowalk's own server, which has a different design.`;
const NOISE_NOTE = 'To narrow the interval, close other programs, or add -- --rounds 20.';

export function formatBenchReport(result: BenchResult, title: string, theme: Theme): string {
  const { columns, isSingleShot, servers } = result;
  const [yours, ...others] = columns;
  const wrapped = (text: string): string[] => wrap(text, theme.terminal.width - 2).map((line) => `  ${line}`);
  const row = (name: string, cells: readonly string[]): string =>
    `  ${name.padEnd(NAME_WIDTH)}${cells.map((cell) => cell.padStart(CELL_WIDTH)).join('')}`;
  const speedsOf = (rounds: readonly Measurement[] = []): number[] => rounds.map(({ opsPerSecond }) => opsPerSecond);
  const fastest = Math.max(...columns.map(({ rounds }) => geometricMean(speedsOf(rounds))));
  const barWidth = Math.min(24, theme.terminal.width - NAME_WIDTH - 3 * CELL_WIDTH - 6);
  const lines = columns.map(({ name, rounds }) => {
    const [speed, p50Us, p99Us] = (['opsPerSecond', 'p50Us', 'p99Us'] as const).map((key) =>
      geometricMean(rounds.map((each) => each[key])),
    ) as [number, number, number];
    if (isSingleShot) return row(name, [formatLatency(p50Us)]);
    const bar = (theme.terminal.hasUnicode ? '█' : '#').repeat(Math.max(0, Math.round((barWidth * speed) / fastest)));
    return `${row(name, [Math.round(speed).toLocaleString('en-US'), formatLatency(p50Us), formatLatency(p99Us)])}  ${theme.name(bar)}`;
  });
  const verdicts = others.map(({ name, rounds }) => {
    const ratio = ratioOf(speedsOf(yours?.rounds), speedsOf(rounds));
    const verdict = verdictOf(ratio);
    return { verdict, line: `  Speed of yours / ${name}: ${formatRatio(ratio)}, ${theme.bold(verdict)}` };
  });
  const isNoisy = verdicts.some(({ verdict }) => verdict === 'too noisy to tell');
  const count = yours?.rounds.length ?? 0;
  return [
    '',
    theme.bold(title),
    '',
    ...wrapped(`On ${servers === 1 ? 'a standalone server' : `${servers} servers`}: ${result.workload}.`),
    '',
    theme.bold(row('Implementation', isSingleShot ? ['Time'] : ['Per second', 'Median', '99th perc.'])),
    ...lines,
    '',
    ...verdicts.map(({ line }) => line),
    '',
    ...(isNoisy ? [...wrapped(NOISE_NOTE), ''] : []),
    ...(columns.some(({ name }) => name === PRODUCTION) ? [...wrapped(PRODUCTION_NOTE), ''] : []),
    ...wrapped(
      `Geometric means of ${count} ${count === 1 ? 'round' : 'rounds'}, with the 99% confidence interval of each ratio. The figures depend on this machine and earn no points.`,
    ).map(theme.dim),
    '',
  ].join('\n');
}

function formatLatency(us: number): string {
  if (us < 1000) return `${us.toFixed(us < 10 ? 1 : 0)} us`;
  return `${(us / 1000).toLocaleString('en-US', { maximumFractionDigits: us < 100_000 ? 1 : 0 })} ms`;
}
