/**
 * Truncates or replaces a server's history on disk. An ensemble member may have logged transactions that never reached
 * a quorum. If the new leader does not have them, they must be removed and must not reappear after a restart.
 *
 * Truncated and replaced files are set aside, not deleted: see discarded-history.ts.
 *
 * @apache server.persistence.FileTxnSnapLog#truncateLog
 */
import type { Disk, Log } from '#00-introduction/world.js';
import { hex, NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import {
  formatLogName,
  type LogFileName,
  logsFrom,
  sortLogNames,
  sortSnapshotNames,
} from '#20-data-files/file-names.js';
import { txnLogHeader } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import {
  allocateDiscardedSet,
  type DataDirectories,
  type DiscardedSet,
  type DiscardKind,
  formatSetLocation,
  INCOMPLETE_MARKER,
  listDiscardedFiles,
  prefixOf,
} from '#32-storage/discarded/discarded-history.js';
import type { HistoryRelation } from '#32-storage/discarded/history-relation.js';
import { saveTail } from '#32-storage/discarded/save-tail.js';
import { bestEffort, tryRemove } from '#runtime/disk-errors.js';

const RECOVERY_ADVICE =
  'copy these files into an empty version-2 directory, without the prefix, and start a standalone server on it ' +
  '(see "Recover discarded history" in site/operations/backups.md)';

/**
 * Durably removes every transaction after `last`. After a crash partway through, some of them may remain, and the next
 * sync with the leader truncates them again.
 */
export function truncateLog(
  disk: Disk,
  log: Log,
  directories: DataDirectories,
  last: Zxid,
  maxEntryBytes: number,
): void {
  const { snapshotDirectory, logDirectory } = directories;
  const snapshots = sortSnapshotNames(disk.list(snapshotDirectory));
  const logs = sortLogNames(disk.list(logDirectory));
  const set = allocateDiscardedSet(disk, log, directories, 'truncated');
  const base = snapshots.find((file) => file.zxid <= last);
  const baseLogs = logsFrom(logs, zxid((base?.zxid ?? NO_ZXID) + 1n)).filter((file) => file.zxid <= last);
  const baseNames = [...(base ? [base] : []), ...baseLogs].map(({ name }) => name).join(', ');
  log.warn(
    `truncating the log to zxid 0x${hex(last)}: the leader does not have the later transactions, so they are set aside as ` +
      `${formatSetLocation(set, directories)}. This is normal after a failover, unless a quorum has lost its data. ` +
      `They continue from ${baseNames}. To recover them, ${RECOVERY_ADVICE}.`,
  );
  for (const file of snapshots) if (file.zxid > last) moveToDiscardedSet(disk, snapshotDirectory, file.name, set);
  disk.syncDirectory(snapshotDirectory);
  // Newest first, with an fsync after each, so that the remaining history never has a gap.
  for (const file of logs.toReversed()) {
    if (file.zxid <= last) {
      truncateLogFile(disk, log, logDirectory, file.name, { last, maxEntryBytes, set });
      return;
    }
    moveToDiscardedSet(disk, logDirectory, file.name, set);
    disk.syncDirectory(logDirectory);
  }
}

/** The name prefix of a snapshot that will replace all other logs and snapshots. */
export const REPLACEMENT_PREFIX = 'replacement.';

const REPLACEMENT_REASONS: Readonly<Partial<Record<DiscardKind, string>>> = {
  superseded: 'The new data appears to be a later state of the same history',
  diverged: 'It may hold writes that the new data lacks',
  unrelated: 'The new data has no znode in common with it, so THIS MAY BE THE ONLY COPY',
};

/**
 * Chooses the discarded set for the current files. Call this before writing the replacement, so that startup after a
 * crash finds the choice.
 * @returns null if there is no history to keep, as on a new server
 */
export function beginReplacement(
  disk: Disk,
  log: Log,
  directories: DataDirectories,
  relation: HistoryRelation,
): DiscardedSet | null {
  const { snapshotDirectory, logDirectory } = directories;
  removeMarkers(disk, log, directories);
  const hasLogs = sortLogNames(disk.list(logDirectory)).length > 0;
  if (!hasLogs && !sortSnapshotNames(disk.list(snapshotDirectory)).some((file) => file.zxid > NO_ZXID)) return null;
  const set = allocateDiscardedSet(disk, log, directories, relation);
  bestEffort(log, 'create a marker for the discarded history', () => {
    disk.open(`${snapshotDirectory}/${prefixOf(set)}${INCOMPLETE_MARKER}`, 'create').close();
    disk.syncDirectory(snapshotDirectory);
  });
  return set;
}

/**
 * Installs a pending replacement, if there is one. Until that is done the old logs and snapshots may be inconsistent,
 * so startup calls this before reading them.
 */
export function finishReplacement(
  disk: Disk,
  log: Log,
  directories: DataDirectories,
  chosen?: DiscardedSet | null,
): void {
  const { snapshotDirectory } = directories;
  const replacement = disk.list(snapshotDirectory).find((name) => name.startsWith(REPLACEMENT_PREFIX));
  if (replacement !== undefined) {
    // A killed process may not have made the name durable, and the logs may be on another disk.
    disk.syncDirectory(snapshotDirectory);
    // Earlier Zoowalk versions did not write a marker.
    const set = chosen ?? findMarkers(disk, directories).at(-1) ?? beginReplacement(disk, log, directories, 'diverged');
    if (set) {
      log.warn(
        `replacing this server's data with a snapshot; its previous history is set aside as ${formatSetLocation(set, directories)}. ` +
          `${REPLACEMENT_REASONS[set.kind]}. To recover it, ${RECOVERY_ADVICE}.`,
      );
    }
    clearDirectories(disk, log, directories, set);
    disk.rename(
      `${snapshotDirectory}/${replacement}`,
      `${snapshotDirectory}/${replacement.slice(REPLACEMENT_PREFIX.length)}`,
    );
    disk.syncDirectory(snapshotDirectory);
  }
  removeMarkers(disk, log, directories);
}

/** Moves all logs and snapshots into the set. Of a superseded history, only the files that make up its last state are kept. */
function clearDirectories(disk: Disk, log: Log, directories: DataDirectories, set: DiscardedSet | null): void {
  const { snapshotDirectory, logDirectory } = directories;
  const logs = sortLogNames(disk.list(logDirectory));
  const snapshots = sortSnapshotNames(disk.list(snapshotDirectory));
  const newest = set?.kind === 'superseded' ? snapshots[0] : undefined;
  const retained = new Set(newest ? [newest, ...logsFrom(logs, zxid(newest.zxid + 1n))] : [...snapshots, ...logs]);
  const clear = (directory: string, files: readonly LogFileName[]): void => {
    for (const file of files) {
      const path = `${directory}/${file.name}`;
      if (set === null) disk.remove(path);
      else if (retained.has(file) || !tryRemove(disk, log, path)) moveToDiscardedSet(disk, directory, file.name, set);
    }
    disk.syncDirectory(directory);
  };
  clear(logDirectory, logs);
  clear(snapshotDirectory, snapshots.toReversed());
}

const findMarkers = (disk: Disk, { snapshotDirectory }: DataDirectories): DiscardedSet[] =>
  listDiscardedFiles(disk, { snapshotDirectory, logDirectory: snapshotDirectory }).filter(
    ({ originalName }) => originalName === INCOMPLETE_MARKER,
  );

function removeMarkers(disk: Disk, log: Log, directories: DataDirectories): void {
  for (const set of findMarkers(disk, directories)) {
    tryRemove(disk, log, `${directories.snapshotDirectory}/${prefixOf(set)}${INCOMPLETE_MARKER}`);
    bestEffort(log, 'fsync the removal of a marker', () => disk.syncDirectory(directories.snapshotDirectory));
  }
}

function moveToDiscardedSet(disk: Disk, directory: string, name: string, set: DiscardedSet): void {
  disk.rename(`${directory}/${name}`, `${directory}/${prefixOf(set)}${name}`);
}

interface TruncateOptions {
  readonly last: Zxid;
  readonly maxEntryBytes: number;
  readonly set: DiscardedSet;
}

/** Truncates a log after `last`, and first saves the later transactions in a separate log if it can. */
function truncateLogFile(
  disk: Disk,
  log: Log,
  directory: string,
  name: string,
  { last, maxEntryBytes, set }: TruncateOptions,
): void {
  const file = disk.open(`${directory}/${name}`, 'write');
  try {
    const reader = readTxnLog(file, { maxEntryBytes, isLastLog: true, onTornTail: 'cut', checkPadding: false });
    let first: { readonly zxid: Zxid; readonly startBytes: number } | null = null;
    for (const { transaction, startBytes } of reader) {
      if (transaction.header.zxid > last) first ??= { zxid: transaction.header.zxid, startBytes };
    }
    if (first === null) return;
    const tailPath = `${directory}/${prefixOf(set)}${formatLogName(first.zxid)}`;
    const tail = { source: file, startBytes: first.startBytes, endBytes: reader.end.endBytes };
    saveTail(disk, log, tailPath, { ...tail, header: txnLogHeader(), trailer: END_OF_LOG });
    file.truncate(first.startBytes);
    file.syncNow();
  } finally {
    file.close();
  }
}

/** A zero checksum and a zero length mark the end of a log. */
const END_OF_LOG = new Uint8Array(12);
