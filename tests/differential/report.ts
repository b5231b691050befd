/**
 * Formats the summary of a differential run: what was compared, and how often each rule and known difference applied.
 */

import { formatTable } from '#runtime/table.js';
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
  const replies = [...replyCounts]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([about, { succeeded, failed }]) => [succeeded, failed, about]);
  const rules = Object.entries(normalizationRules).map(([name, reason]) => [
    normalizationCounts.get(name as never) ?? 0,
    name,
    reason,
  ]);
  const differences = knownDifferences.map(({ factId, reason }) => [explained.get(factId) ?? 0, factId, reason]);
  return [
    `${steps} steps. Successful and failed requests:`,
    ...formatTable(replies, { align: ['right', 'right', 'left'], indent: '  ' }),
    'Normalized:',
    ...formatTable(rules, { align: ['right', 'left'], indent: '  ' }),
    'Known differences:',
    ...formatTable(differences, { align: ['right', 'left'], indent: '  ' }),
  ].join('\n');
}
