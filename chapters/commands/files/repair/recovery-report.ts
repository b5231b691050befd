/** What a recovery plan says to people, and to programs. */

import type { Zxid } from '#06-network-protocol/ids.js';
import { formatHex } from '#20-data-files/dump/format-record.js';
import type { MissingRange } from '#commands/files/repair/recoverable-log.js';
import type { BaseState, RecoveryPlan } from '#commands/files/repair/recovery-plan.js';
import { printable } from '#runtime/printable.js';

/** Whether all is known to be there up to the first transaction that is missing. */
export const isVerified = ({ base, unverified }: RecoveryPlan): boolean =>
  base.kind !== 'damaged' && unverified.length === 0;

/** @param isDryRun whether nothing was written */
export function* reportLines(plan: RecoveryPlan, isDryRun: boolean): Generator<string, void> {
  const { base, log, skipped } = plan;
  for (const { path, reason } of skipped) yield `left out: ${printable(path)}: ${printable(reason)}`;
  if (base.kind === 'damaged') yield `missing: whatever can't be read of ${base.path}`;
  for (const missing of log.missing) yield `missing: ${formatMissingRange(missing)}`;
  for (const { last, next } of plan.unverified) {
    yield `not known: whether there were transactions between ${formatHex(last)} and ${formatHex(next)}; no digest tells`;
  }
  if (log.afterGap && !log.includesAfterGap) {
    const { transactions, firstZxid, lastZxid } = log.afterGap;
    const intact = `${pluralize(transactions, 'whole transaction')}, ${formatRange(firstZxid, lastZxid)}`;
    yield `left out: behind that ${transactions === 1 ? 'is' : 'are'} ${intact}; --past-damage takes what is there`;
  }
  if (log.tornTail) {
    yield `${log.tornTail}. A power cut leaves the like of a write that nobody was told of; a disk that has lost something, too.`;
  }
  const all = `everything up to transaction ${formatHex(log.completeZxid)}`;
  const more =
    log.afterGap && log.includesAfterGap ? `, and what is left of later ones up to ${formatHex(log.lastZxid)}` : '';
  const summary = isVerified(plan) ? all + more : `what is left up to transaction ${formatHex(log.lastIncludedZxid)}`;
  yield `${isDryRun ? 'can be recovered' : 'recovered'}: ${summary}`;
  yield `  from ${formatBaseState(base)}, and ${pluralize(log.transactions, 'transaction')} of the logs`;
}

function formatMissingRange({ from, to, reason }: MissingRange): string {
  if (to === null) return `nobody knows how many transactions from ${formatHex(from)} on; ${reason}`;
  return `${pluralize(to - from + 1n, 'transaction')}, ${formatRange(from, to)}; ${reason}`;
}

const formatRange = (from: Zxid, to: Zxid): string =>
  from === to ? formatHex(from) : `${formatHex(from)} to ${formatHex(to)}`;

function formatBaseState(base: BaseState): string {
  if (base.kind === 'empty') return 'an empty tree';
  if (base.kind === 'snapshot') return base.path;
  return `the first ${pluralize(base.nodes, 'node')} of ${base.path}, of which some may be wrong`;
}

const pluralize = (count: number | bigint, noun: string): string => `${count} ${noun}${Number(count) === 1 ? '' : 's'}`;

/** The same as an object. */
export function toJsonReport(plan: RecoveryPlan): object {
  const { base, log, skipped } = plan;
  const { afterGap, completeZxid, lastZxid, missing, includesAfterGap, tornTail, transactions } = log;
  return {
    first: base.kind === 'empty' ? null : { file: base.path, isWhole: base.kind === 'snapshot' },
    transactions,
    completeZxid: isVerified(plan) ? formatHex(completeZxid) : null,
    lastZxid: formatHex(includesAfterGap ? lastZxid : completeZxid),
    missing: missing.map(({ from, to, reason }) => ({
      from: formatHex(from),
      to: to === null ? null : formatHex(to),
      because: reason,
    })),
    notKnown: plan.unverified.map(({ last, next }) => ({ after: formatHex(last), before: formatHex(next) })),
    beyond: afterGap && {
      transactions: afterGap.transactions,
      from: formatHex(afterGap.firstZxid),
      to: formatHex(afterGap.lastZxid),
      isTaken: includesAfterGap,
    },
    tornEnd: tornTail,
    leftOut: skipped.map(({ path, reason }) => ({ file: path, because: reason })),
  };
}
