/** Lays out the report's tables, and formats their numbers and ratios. */
import { ratioSpread, type Spread } from './statistics.js';

export type Row = readonly string[];

/**
 * Makes each column as wide as its widest cell, and omits empty ones.
 * @param textColumns the number of leading columns that are aligned left
 */
export function formatTable(rows: readonly Row[], textColumns = 2): string[] {
  const columns = Math.max(...rows.map((row) => row.length));
  const widths = Array.from({ length: columns }, (_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  const padded = (row: Row): string[] =>
    widths.flatMap((width, i) => {
      const cell = row[i] ?? '';
      return width === 0 ? [] : i < textColumns ? cell.padEnd(width) : cell.padStart(width);
    });
  return rows.map((row) => padded(row).join('  ').trimEnd());
}

/** The title of a column with the ratio of the first server to the server in each row. */
export function ratioTitle([first, ...others]: readonly string[]): string {
  return others.length === 0 ? '' : `${first} / ${others.length === 1 ? others[0] : 'this'}`;
}

/** The ratio of the first result of each round to the one at `index`. Empty for the first itself. */
export function ratioCell<Result>(
  rounds: readonly (readonly Result[])[],
  index: number,
  value: (result: Result) => number,
): string {
  if (index === 0) return '';
  return formatSpread(ratioSpread(column(rounds, 0).map(value), column(rounds, index).map(value)));
}

export const column = <Result>(rounds: readonly (readonly Result[])[], index: number): Result[] =>
  rounds.map((round) => round[index] as Result);

export function formatSpread({ median, min, max }: Spread): string {
  return `${formatRatio(median)} (${formatRatio(min)}..${formatRatio(max)})`;
}

const formatRatio = (ratio: number): string => (ratio < 10 ? ratio.toFixed(2) : ratio.toFixed(1));

/** Three significant digits: `842`, `8.42k`, `84.2k`, `842k`, `1.35M`. */
export function formatCount(value: number): string {
  if (value < 999.5) return value.toFixed(0);
  if (value < 999_500) return `${formatThreeDigits(value / 1e3)}k`;
  return `${formatThreeDigits(value / 1e6)}M`;
}

export function formatThreeDigits(value: number): string {
  return value.toFixed(value < 9.995 ? 2 : value < 99.95 ? 1 : 0);
}
