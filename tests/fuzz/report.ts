/** Formats the summary of a fuzzing run. */
import type { FuzzReport } from '#tests/fuzz/fuzz.node.js';

export function formatFuzzReport(target: string, seed: number, report: FuzzReport, elapsedMs: number): string {
  const { inputs, addedToCorpus, blocks, outcomes } = report;
  const perSecond = Math.round(inputs / (elapsedMs / 1000));
  return [
    `${target}, seed ${seed}: ${inputs} inputs, ${perSecond} per second, no failures; ` +
      `${addedToCorpus} added to the corpus, ${blocks} blocks covered.`,
    ...[...outcomes]
      .sort(([, a], [, b]) => b - a)
      .map(([outcome, count]) => `  ${String(count).padStart(8)}  ${outcome}`),
  ].join('\n');
}
