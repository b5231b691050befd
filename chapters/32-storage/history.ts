/**
 * What was committed lately, for a server that was away: from memory, and where that does not reach back far enough, from
 * the log.
 *
 * @apache server.ZKDatabase#getProposalsFromTxnLog
 */
import type { Disk, DiskFile } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { dueZxid } from '#20-data-files/due-zxid.js';
import { logsFrom, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { readEntries, TxnLogCursor } from '#20-data-files/txn-log-cursor.js';
import type { CommittedLog, LoggedTxn } from '#32-storage/committed-log.js';
import type { LogIndex } from '#32-storage/log-index.js';

export interface HistorySources {
  readonly disk: Disk;
  readonly logDirectory: string;
  readonly snapshotDirectory: string;
  readonly maxEntryBytes: number;
  readonly committed: CommittedLog;
  /** Default: a log is scanned from its start. */
  readonly index?: LogIndex;
  /** The last transaction that was committed. */
  readonly lastZxid: Zxid;
}

/**
 * Everything that was committed from a transaction on.
 * @param from the list begins with this transaction, or with the last one before it
 * @param maxBytes the limit for the transactions after `from` that are read from the log
 * @returns null when it does not reach back that far, or is too long: then the whole tree is the shorter way
 */
export function historyFrom(sources: HistorySources, from: Zxid, maxBytes: number): LoggedTxn[] | null {
  const { committed } = sources;
  const recent = committed.all();
  const first = recent[0];
  if (first !== undefined && first.zxid <= from) return recent.slice(recent.findLastIndex(({ zxid }) => zxid <= from));
  const earlier = fromLogs(sources, from, first?.zxid ?? sources.lastZxid, maxBytes);
  return earlier && [...earlier, ...(first === undefined ? [] : recent.slice(1))];
}

/** Consecutive entries of one log file. */
interface LogRange {
  readonly path: string;
  readonly startBytes: number;
  readonly endBytes: number;
}

/** @returns the transactions from the last one at or before `from` through `until`; null if the log cannot supply them */
function fromLogs(sources: HistorySources, from: Zxid, until: Zxid, maxBytes: number): LoggedTxn[] | null {
  const ranges = maxBytes < 0 ? null : locate(sources, from, until, maxBytes);
  if (ranges === null) return null;
  const txns: LoggedTxn[] = [];
  for (const { path, startBytes, endBytes } of ranges) {
    const entries = withFile(sources.disk, path, (file) => readEntries(file, startBytes, endBytes));
    if (entries === null) return null;
    for (const entry of entries) txns.push(entry);
  }
  return hasGap(sources, txns) ? null : txns;
}

/** Reads only entry headers, so a history that turns out to be too large costs no memory. */
function locate(sources: HistorySources, from: Zxid, until: Zxid, maxBytes: number): LogRange[] | null {
  const { disk, logDirectory, maxEntryBytes, index } = sources;
  const first = from < until ? from : until;
  const ranges: LogRange[] = [];
  let missingBytes = 0;
  for (const { name } of logsFrom(sortLogNames(disk.list(logDirectory)), from)) {
    const path = `${logDirectory}/${name}`;
    const outcome = withFile(disk, path, (file) => {
      const cursor = new TxnLogCursor(file, maxEntryBytes, index?.positionBefore(file.path, first));
      if (ranges.length === 0) cursor.seek(first);
      let startBytes = ranges.length === 0 ? null : cursor.startBytes;
      let isComplete = false;
      while (!isComplete && cursor.next()) {
        const { zxid } = cursor;
        if (zxid <= from && ranges.length === 0) startBytes = cursor.startBytes;
        else missingBytes += cursor.endBytes - cursor.startBytes;
        if (startBytes === null || zxid > until || missingBytes > maxBytes) return 'unavailable';
        isComplete = zxid === until;
      }
      if (cursor.isCorrupt) return 'unavailable';
      if (startBytes !== null) ranges.push({ path, startBytes, endBytes: cursor.endBytes });
      return isComplete ? 'complete' : 'incomplete';
    });
    if (outcome !== 'incomplete') return outcome === 'complete' ? ranges : null;
  }
  return null;
}

/**
 * After a power failure, a snapshot can contain transactions that the log lacks. Within an epoch, the zxids reveal such a
 * gap. At the end of an epoch only the snapshot does: its zxid falls between two adjacent log entries.
 */
function hasGap({ disk, snapshotDirectory }: HistorySources, txns: readonly LoggedTxn[]): boolean {
  return txns.some(({ zxid: next }, index) => {
    const last = txns[index - 1]?.zxid;
    if (last === undefined || next === last + 1n) return false;
    if (next !== dueZxid(last, next)) return true;
    // A counter of 0 marks the start of an epoch, not a transaction.
    return sortSnapshotNames(disk.list(snapshotDirectory)).some(
      ({ zxid }) => zxid > last && zxid < next && (zxid & 0xffff_ffffn) !== 0n,
    );
  });
}

function withFile<T>(disk: Disk, path: string, read: (file: DiskFile) => T): T {
  const file = disk.open(path, 'read');
  try {
    return read(file);
  } finally {
    file.close();
  }
}
