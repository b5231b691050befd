/** What a recovery plan says to people, and to programs. */

import type { Zxid } from '#06-network-protocol/ids.js';
import { hexText } from '#20-data-files/dump/format-record.js';
import type { Missing } from '#commands/files/repair/recoverable-log.js';
import type { FirstState, RecoveryPlan } from '#commands/files/repair/recovery-plan.js';
import { printable } from '#runtime/printable.js';

/** Whether all is known to be there up to the first transaction that is missing. */
export const isCertain = ({ first, doubts }: RecoveryPlan): boolean => first.kind !== 'damaged' && doubts.length === 0;

/** @param isPlanned whether nothing was written */
export function* reportLines(plan: RecoveryPlan, isPlanned: boolean): Generator<string, void> {
  const { first, log, leftOut } = plan;
  for (const { path, because } of leftOut) yield `left out: ${printable(path)}: ${printable(because)}`;
  if (first.kind === 'damaged') yield `missing: whatever can't be read of ${first.path}`;
  for (const missing of log.missing) yield `missing: ${missingText(missing)}`;
  for (const { last, next } of plan.doubts) {
    yield `not known: whether there were transactions between ${hexText(last)} and ${hexText(next)}; no digest tells`;
  }
  if (log.beyond && !log.takesBeyond) {
    const { transactions, firstZxid, lastZxid } = log.beyond;
    const whole = `${counted(transactions, 'whole transaction')}, ${rangeText(firstZxid, lastZxid)}`;
    yield `left out: behind that ${transactions === 1 ? 'is' : 'are'} ${whole}; --past-damage takes what is there`;
  }
  if (log.tornEnd) {
    yield `${log.tornEnd}. A power cut leaves the like of a write that nobody was told of; a disk that has lost something, too.`;
  }
  const all = `everything up to transaction ${hexText(log.completeZxid)}`;
  const more = log.beyond && log.takesBeyond ? `, and what is left of later ones up to ${hexText(log.lastZxid)}` : '';
  const what = isCertain(plan) ? all + more : `what is left up to transaction ${hexText(log.takenZxid)}`;
  yield `${isPlanned ? 'can be recovered' : 'recovered'}: ${what}`;
  yield `  from ${firstText(first)}, and ${counted(log.transactions, 'transaction')} of the logs`;
}

function missingText({ from, to, because }: Missing): string {
  if (to === null) return `nobody knows how many transactions from ${hexText(from)} on; ${because}`;
  return `${counted(to - from + 1n, 'transaction')}, ${rangeText(from, to)}; ${because}`;
}

const rangeText = (from: Zxid, to: Zxid): string =>
  from === to ? hexText(from) : `${hexText(from)} to ${hexText(to)}`;

function firstText(first: FirstState): string {
  if (first.kind === 'empty') return 'an empty tree';
  if (first.kind === 'snapshot') return first.path;
  return `the first ${counted(first.nodes, 'node')} of ${first.path}, of which some may be wrong`;
}

const counted = (count: number | bigint, what: string): string => `${count} ${what}${Number(count) === 1 ? '' : 's'}`;

/** The same as an object. */
export function reportObject(plan: RecoveryPlan): object {
  const { first, log, leftOut } = plan;
  const { beyond, completeZxid, lastZxid, missing, takesBeyond, tornEnd, transactions } = log;
  return {
    first: first.kind === 'empty' ? null : { file: first.path, isWhole: first.kind === 'snapshot' },
    transactions,
    completeZxid: isCertain(plan) ? hexText(completeZxid) : null,
    lastZxid: hexText(takesBeyond ? lastZxid : completeZxid),
    missing: missing.map(({ from, to, because }) => ({
      ...{ from: hexText(from), to: to === null ? null : hexText(to) },
      because,
    })),
    notKnown: plan.doubts.map(({ last, next }) => ({ after: hexText(last), before: hexText(next) })),
    beyond: beyond && {
      ...{ transactions: beyond.transactions, from: hexText(beyond.firstZxid), to: hexText(beyond.lastZxid) },
      isTaken: takesBeyond,
    },
    tornEnd,
    leftOut: leftOut.map(({ path, because }) => ({ file: path, because })),
  };
}
