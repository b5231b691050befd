/**
 * Formats the summary of a differential run: what was compared, and how often each rule and known difference applied.
 */

import type { DifferentialRunner } from '#tests/differential/differential-runner.node.js';
import { knownDifferences } from '#tests/differential/known-differences.js';
import { normalizationRules } from '#tests/differential/normalize.js';

type RunStatistics = Pick<DifferentialRunner, 'normalizationCounts' | 'explained' | 'steps' | 'replyCounts'>;

export function formatDifferentialReport({
  normalizationCounts,
  explained,
  steps,
  replyCounts,
}: RunStatistics): string {
  const formatRow = (count: number, name: string, reason: string): string =>
    `  ${String(count).padStart(8)}  ${name.padEnd(20)} ${reason}`;
  return [
    `${steps} steps. Successful and failed requests:`,
    ...[...replyCounts]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(
        ([about, { succeeded, failed }]) =>
          `  ${String(succeeded).padStart(8)}  ${String(failed).padStart(8)}  ${about}`,
      ),
    'Normalized:',
    ...Object.entries(normalizationRules).map(([name, reason]) =>
      formatRow(normalizationCounts.get(name as never) ?? 0, name, reason),
    ),
    'Known differences:',
    ...knownDifferences.map(({ factId, reason }) => formatRow(explained.get(factId) ?? 0, factId, reason)),
  ].join('\n');
}
