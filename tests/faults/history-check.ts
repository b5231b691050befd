/**
 * Applies the simulator's checkers to a real run. `ZabChecker` verifies that the servers' logs are parts of one gapless
 * sequence, and `checkSessions` verifies every reply that a client received against that sequence.
 */
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { epochOf } from '#29-zab/epochs.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { checkSessions } from '#simulator/checkers/session-checker.js';
import { type Violation, ZabChecker } from '#simulator/checkers/zab-checker.js';
import { extractExchanges, ReplyViolation } from '#simulator/cluster/server/exchanges.js';
import type { TranscriptEntry } from '#simulator/cluster/server/transcript.js';

/** A committed transaction as one server logged it. */
export interface LogRecord {
  readonly server: number;
  readonly txn: LoggedTxn;
  /** The entry before it in the same file. Null for a file's first entry: a snapshot may cover a gap between files. */
  readonly previous: Zxid | null;
}

export interface HistoryCounts {
  readonly acknowledgedWrites: number;
  /** Includes `sync` requests. */
  readonly reads: number;
  readonly transactions: number;
  /** New epochs after the first. The same server may lead again. */
  readonly leaderChanges: number;
}

/** @returns the first invariant that the run violated, or null */
export function checkHistory(entries: readonly TranscriptEntry[], records: readonly LogRecord[]): Violation | null {
  const { violation, history } = replay(records);
  if (violation) return violation;
  try {
    return checkSessions(entries, history);
  } catch (error) {
    if (error instanceof ReplyViolation) return { invariant: 'fifo-client-order', details: error.message };
    throw error;
  }
}

/** Computes statistics for a history that `checkHistory` has accepted. */
export function countHistory(entries: readonly TranscriptEntry[], records: readonly LogRecord[]): HistoryCounts {
  const exchanges = extractExchanges(entries);
  const acknowledgedWrites = exchanges.filter(({ isWrite }) => isWrite).length;
  const zxids = new Set(records.map(({ txn }) => txn.zxid));
  const epochs = new Set([...zxids].map(epochOf));
  return {
    acknowledgedWrites,
    reads: exchanges.length - acknowledgedWrites,
    transactions: zxids.size,
    leaderChanges: Math.max(0, epochs.size - 1),
  };
}

/**
 * The first copy of each transaction stands for the leader's proposal, and every copy is compared with it. Logs do not record
 * which server led, so each epoch is attributed to the first server that has a transaction of it.
 */
function replay(records: readonly LogRecord[]): ZabChecker {
  const checker = new ZabChecker();
  let leader = serverId(0n);
  let last = NO_ZXID;
  let beforeLast = NO_ZXID;
  for (const record of records.toSorted((a, b) => Number(a.txn.zxid - b.txn.zxid))) {
    const { txn } = record;
    const server = serverId(BigInt(record.server));
    if (epochOf(txn.zxid) !== epochOf(last)) {
      leader = server;
      checker.onEvent({ kind: 'leads', server, epoch: epochOf(txn.zxid), last });
    }
    if (txn.zxid !== last) {
      [beforeLast, last] = [last, txn.zxid];
      checker.onEvent({ kind: 'proposes', server: leader, txn, previous: beforeLast });
      checker.onEvent({ kind: 'delivers', server, zxid: last, previous: beforeLast });
    }
    checker.onEvent({ kind: 'logs', server, txn, previous: record.previous ?? beforeLast });
  }
  return checker;
}
