/** Formats the summary of a fuzzing run. */
import { formatTable } from '#runtime/table.js';
import type { FuzzReport } from '#tests/fuzz/fuzz.node.js';

export function formatFuzzReport(target: string, seed: number, report: FuzzReport, elapsedMs: number): string {
  const { inputs, addedToCorpus, blocks, outcomes } = report;
  const perSecond = Math.round(inputs / (elapsedMs / 1000));
  const rows = [...outcomes].sort(([, a], [, b]) => b - a).map(([outcome, count]) => [count, outcome]);
  return [
    `${target}, seed ${seed}: ${inputs} inputs, ${perSecond} per second, no failures; ` +
      `${addedToCorpus} added to the corpus, ${blocks} blocks covered.`,
    ...formatTable(rows, { align: ['right', 'left'], indent: '  ' }),
  ].join('\n');
}
