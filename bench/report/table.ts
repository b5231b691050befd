/** Formats the numbers and ratios in the report's tables. */
import { formatTable, type Row, type TableOptions } from '#runtime/table.js';
import { formatRatio, isLevel, type Ratio, ratioOf, verdictOf } from './statistics.js';

/** Labels are aligned left, and the numbers after them right. */
export const ONE_LABEL: TableOptions = { align: ['left', 'right'] };
export const TWO_LABELS: TableOptions = { align: ['left', 'left', 'right'] };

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
  return formatRatioCell(ratioOf(column(rounds, 0).map(value), column(rounds, index).map(value)));
}

export const column = <Result>(rounds: readonly (readonly Result[])[], index: number): Result[] =>
  rounds.map((round) => round[index] as Result);

/** A level ratio has its verdict on a second line, because the tables have no room for another column. */
export function formatRatioCell(ratio: Ratio): string {
  const verdict = verdictOf(ratio);
  return `${formatRatio(ratio, '..')}${isLevel(verdict) && ratio.interval !== null ? `\n${verdict}` : ''}`;
}

/** Like `formatTable`, for cells of one or two lines. */
export function formatRatioTable(rows: readonly Row[], options: TableOptions): string[] {
  const lineOf = (row: Row, index: number): string[] => row.map((cell) => String(cell).split('\n')[index] ?? '');
  const lines = rows.flatMap((row) => [lineOf(row, 0), lineOf(row, 1)]).filter((line) => line.some(Boolean));
  return formatTable(lines, options);
}

/** Three significant digits: `842`, `8.42k`, `84.2k`, `842k`, `1.35M`. */
export function formatCount(value: number): string {
  if (value < 999.5) return value.toFixed(0);
  if (value < 999_500) return `${formatThreeDigits(value / 1e3)}k`;
  return `${formatThreeDigits(value / 1e6)}M`;
}

export function formatThreeDigits(value: number): string {
  return value.toFixed(value < 9.995 ? 2 : value < 99.95 ? 1 : 0);
}
