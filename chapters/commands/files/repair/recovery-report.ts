/** Formats a recovery plan as a human-readable report or as JSON. */

import type { Zxid } from '#06-network-protocol/ids.js';
import { formatHex } from '#20-data-files/dump/format-record.js';
import { DATA_MISSING_FILE } from '#32-storage/startup/data-missing.js';
import type { MissingRange } from '#commands/files/repair/recoverable-log.js';
import type { BaseState, RecoveryPlan } from '#commands/files/repair/recovery-plan.js';
import { printable } from '#runtime/printable.js';

/** Whether the recovered data is known to be complete up to the first gap. */
export const isVerified = ({ base, unverified, isDataMissing }: RecoveryPlan): boolean =>
  base.kind !== 'corrupt' && unverified.length === 0 && !isDataMissing;

/** @param isDryRun true if nothing was written */
export function* reportLines(plan: RecoveryPlan, isDryRun: boolean): Generator<string, void> {
  const { base, log, skipped } = plan;
  for (const { path, reason } of skipped) yield `skipped: ${printable(path)}: ${printable(reason)}`;
  for (const { path, to } of plan.correctedEpochs) {
    yield `${isDryRun ? 'correctable' : 'corrected'}: ${printable(path)} would stop an ensemble member from starting; the copy gets epoch ${to}`;
  }
  if (base.kind === 'corrupt') yield `missing: the unreadable part of ${base.path}`;
  for (const missing of log.missing) yield `missing: ${formatMissingRange(missing)}`;
  for (const { last, next } of plan.unverified) {
    yield `unverified: transactions may be missing between ${formatHex(last)} and ${formatHex(next)}; no digest is available to check`;
  }
  if (plan.isDataMissing)
    yield `unverified: ${DATA_MISSING_FILE} shows that this member has not received its data from a leader; the copy keeps that file`;
  if (log.afterGap && !log.includesAfterGap) {
    const { transactions, firstZxid, lastZxid } = log.afterGap;
    const intact = `${pluralize(transactions, 'valid transaction')} after the gap, ${formatRange(firstZxid, lastZxid)}`;
    yield `skipped: ${intact}; use --past-damage to include ${transactions === 1 ? 'it' : 'them'}`;
  }
  if (log.tornTail && !log.hasCorruptTail) {
    yield `${log.tornTail}. This is either an unacknowledged write torn by a power loss, or data lost by the disk.`;
  }
  if (!plan.isComplete) {
    const cause =
      log.includesAfterGap && log.afterGap ? 'it skips a gap' : 'its fuzzy snapshot has parts of later transactions';
    yield `inconsistent: this state may never have existed, because ${cause}`;
  }
  const all = `everything up to transaction ${formatHex(log.completeZxid)}`;
  const more =
    log.afterGap && log.includesAfterGap
      ? `, plus the surviving later transactions up to ${formatHex(log.lastZxid)}`
      : '';
  const summary = isVerified(plan)
    ? all + more
    : `the remaining data up to transaction ${formatHex(log.lastIncludedZxid)}`;
  yield `${isDryRun ? 'recoverable' : 'recovered'}: ${summary}`;
  yield `  from ${formatBaseState(base)} and ${pluralize(log.transactions, 'logged transaction')}`;
}

function formatMissingRange({ from, to, reason }: MissingRange): string {
  if (to === null) return `an unknown number of transactions starting at ${formatHex(from)}; ${reason}`;
  return `${pluralize(to - from + 1n, 'transaction')}, ${formatRange(from, to)}; ${reason}`;
}

const formatRange = (from: Zxid, to: Zxid): string =>
  from === to ? formatHex(from) : `${formatHex(from)} to ${formatHex(to)}`;

function formatBaseState(base: BaseState): string {
  if (base.kind === 'empty') return 'an empty tree';
  if (base.kind === 'snapshot') return base.path;
  return `the first ${pluralize(base.nodes, 'node')} of ${base.path} (possibly corrupt)`;
}

const pluralize = (count: number | bigint, noun: string): string => `${count} ${noun}${Number(count) === 1 ? '' : 's'}`;

/** Returns the report as an object for `--json`. */
export function toJsonReport(plan: RecoveryPlan): object {
  const { base, log, skipped } = plan;
  const { afterGap, completeZxid, lastZxid, missing, includesAfterGap, tornTail, transactions } = log;
  return {
    first: base.kind === 'empty' ? null : { file: base.path, isWhole: base.kind === 'snapshot' },
    transactions,
    completeZxid: isVerified(plan) ? formatHex(completeZxid) : null,
    isExact: isVerified(plan) && plan.isComplete,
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
    ...(plan.isDataMissing && { isDataMissing: true }),
    leftOut: skipped.map(({ path, reason }) => ({ file: path, because: reason })),
    ...(plan.correctedEpochs.length > 0 && {
      correctedEpochs: plan.correctedEpochs.map(({ path, to }) => ({ file: path, epoch: String(to) })),
    }),
  };
}
