/** The output of the fault test. Progress lines and tables fit 80 columns. */
import { formatTable } from '#runtime/table.js';
import type { HistoryCounts } from '#tests/faults/history-check.js';
import { MIB, RECOVERY_LIMIT_MS, RSS_LIMIT_BYTES } from '#tests/faults/limits.js';
import type { FaultResult, RoundResult } from '#tests/faults/round.node.js';

export function formatProgress({ name, heldMs, recoveryMs, inconclusive }: FaultResult): string {
  const line = `  ${name.padEnd(23)}held ${formatSeconds(heldMs).padStart(6)}, recovered in ${formatSeconds(recoveryMs).padStart(6)}`;
  return inconclusive === null ? line : `${line}\n    inconclusive: ${inconclusive}`;
}

/** @returns why the run failed; null when it passed. A run that exercised nothing fails */
export function failureOf(rounds: readonly RoundResult[]): string | null {
  for (const { seed, failure } of rounds) {
    if (!failure) continue;
    const saved = `Server logs, data and the history are in ${failure.savedIn}`;
    return `seed ${seed}, during ${failure.during}\n${failure.message}\n${saved}`;
  }
  if (rounds.every(({ faults }) => faults.length === 0)) return 'no fault was injected';
  if (total(rounds, 'acknowledgedWrites') === 0) return 'no write was acknowledged';
  if (total(rounds, 'reads') === 0) return 'no read was answered';
  return null;
}

export function formatReport(rounds: readonly RoundResult[]): string {
  const faults = rounds.flatMap((round) => round.faults);
  const rows = [...new Set(faults.map(({ name }) => name))].sort().map((name) => {
    const results = faults.filter((result) => result.name === name);
    const inconclusive = results.filter((result) => result.inconclusive !== null).length;
    return [
      name,
      results.length,
      inconclusive,
      formatSeconds(Math.max(...results.map(({ recoveryMs }) => recoveryMs))),
    ];
  });
  const peakRssBytes = Math.max(0, ...rounds.map((round) => round.peakRssBytes));
  const rss = peakRssBytes === 0 ? 'not measured (needs /proc)' : `${Math.round(peakRssBytes / MIB)} MiB`;
  const failure = failureOf(rounds);
  const passed = rounds.filter(({ history }) => history !== null).length;
  return [
    ...formatTable([['fault', 'survived', 'inconclusive', 'slowest recovery'], ...rows], { align: ['left', 'right'] }),
    '',
    `Rounds passed:   ${passed} of ${rounds.length}`,
    ...(passed === 0 ? [] : historyLines(rounds)),
    `Peak server RSS: ${rss}`,
    `Limits:          ${RSS_LIMIT_BYTES / MIB} MiB of RSS, ${RECOVERY_LIMIT_MS / 1000} s to recover`,
    '',
    failure === null ? 'PASSED' : `FAILED: ${failure}`,
  ].join('\n');
}

const historyLines = (rounds: readonly RoundResult[]): string[] => [
  `Operations:      ${total(rounds, 'acknowledgedWrites')} acknowledged writes, ${total(rounds, 'reads')} reads`,
  `Transactions:    ${total(rounds, 'transactions')}`,
  `Leader changes:  ${total(rounds, 'leaderChanges')}`,
];

const total = (rounds: readonly RoundResult[], key: keyof HistoryCounts): number =>
  rounds.reduce((sum, { history }) => sum + (history?.[key] ?? 0), 0);

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
