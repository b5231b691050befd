/**
 * Zoowalk only: finds signs in a data directory that transactions are missing, although recovery succeeds. No crash or
 * purge of a Zoowalk server leaves any of them.
 */
import type { Disk } from '#00-introduction/world.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { hex, NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { CURRENT_EPOCH, readEpochFile } from '#20-data-files/epoch-file.js';
import {
  parseLogName,
  parseSnapshotName,
  type SnapshotFileName,
  sortLogNames,
  sortSnapshotNames,
} from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { RecoveredData } from '#32-storage/database/recover-data.js';
import { type DataDirectories, distinctDirectories } from '#32-storage/discarded/discarded-history.js';
import { COPIED_BACKUP_ZXID, isCopiedBackup } from '#32-storage/restore/copied-backup.js';
import { lossError } from '#32-storage/startup/recovery-error.js';
import { epochBoundariesOf } from '#32-storage/txn-log/epoch-boundaries.js';
import { lowerInt } from '#runtime/long-halves.js';
import { printable } from '#runtime/printable.js';
import { withFile } from '#runtime/with-file.js';

/** A transaction that seems to have existed, and what suggests that. */
type Sign = readonly [id: Zxid, reason: string];

/**
 * @param emptyLogs the logs that recovery has skipped
 * @throws {RecoveryError} if the files show a transaction that the recovered data lacks
 */
export function rejectSignsOfLoss(
  disk: Disk,
  directories: DataDirectories,
  { tree, snapshot, isNew }: RecoveredData,
  emptyLogs: ReadonlySet<string>,
): void {
  const last = tree.lastProcessedZxid;
  const gaps = [...epochBoundariesOf(tree)];
  // With `snapshot.trust.empty`, recovery accepts a log that starts anywhere.
  if (snapshot === null) gaps.push([sortLogNames(disk.list(directories.logDirectory))[0]?.zxid ?? NO_ZXID, NO_ZXID]);
  // A counter of 0 marks the start of an epoch, and is not a transaction.
  const isMissing = ([id]: Sign): boolean =>
    lowerInt(id) !== 0 && (id > last || gaps.some(([next, previous]) => id > previous && id < next));
  const reasons = [...signsInFiles(disk, directories, last, (name) => emptyLogs.has(name))]
    .filter(isMissing)
    .map(([id, reason]) => `transaction 0x${hex(id)} is missing: ${printable(reason)}`);
  for (const [next, previous] of gaps) {
    if (next === tree.digest?.firstMismatchZxid && next > previous + 1n)
      reasons.push(`the digests show that transactions are missing between 0x${hex(previous)} and 0x${hex(next)}`);
  }
  if (isNew && readEpochFile(disk, `${directories.snapshotDirectory}/${CURRENT_EPOCH}`))
    reasons.push(`${CURRENT_EPOCH} shows that this server had a history, but there is no snapshot and no log`);
  if (reasons.length > 0) throw lossError(directories, reasons);
}

/** @param last the last zxid in the files that recovery reads */
export function* signsInFiles(
  disk: Disk,
  directories: DataDirectories,
  last: Zxid,
  isEmpty: (log: string) => boolean,
): Generator<Sign, void> {
  const logs = sortLogNames(disk.list(directories.logDirectory));
  for (const { name, zxid: first } of logs) {
    // A power loss explains only the newest empty log, because startup removes it before it creates another.
    if (first > last && name !== logs.at(-1)?.name && isEmpty(name))
      yield [first, `${name} is empty, and is not the newest log`];
    else yield [zxid(first - 1n), `${name} is named after the next one`];
  }
  const names = disk.list(directories.snapshotDirectory);
  const [newest, older] = sortSnapshotNames(names);
  // Only a member can get a later snapshot without a log, from its leader.
  const hadLog = newest && older && !isCopiedBackup([newest, older]) && !names.includes(CURRENT_EPOCH);
  if (hadLog && logs.length === 0)
    yield [zxid(last + 1n), `there is no log, although ${newest.name} follows ${older.name}. Check dataLogDir`];
  const newestLog = logs.findLast(({ name }) => !isEmpty(name));
  for (const directory of distinctDirectories(directories))
    yield* signsInRenamedFiles(disk, directory, last, newestLog?.zxid ?? NO_ZXID);
}

/** A stray copy such as `log.1.bak` is harmless if the data has its transactions. */
function* signsInRenamedFiles(disk: Disk, directory: string, last: Zxid, newestLogZxid: Zxid): Generator<Sign, void> {
  for (const name of disk.list(directory)) {
    // Apache's server gives the suffix .tmp to a snapshot that it has not finished.
    const [original] = /^\w+\.[\da-f]+(?=[\W_])(?!.*\.tmp$)/.exec(name) ?? [];
    if (original === undefined || parseSnapshotName(name)) continue;
    const [log, snapshot] = [parseLogName(original), parseSnapshotName(original)];
    const reason = `${name} is ignored because of its name. Rename it to ${original}, or move it out of the directory`;
    if (snapshot) yield [snapshot.zxid, reason];
    if (!log) continue;
    // The name does not say where a log ends, so the newest one may continue the data.
    const isNewest = log.zxid > newestLogZxid && log.zxid <= last;
    yield [isNewest && !endsBy(disk, `${directory}/${name}`, last) ? zxid(last + 1n) : log.zxid, reason];
  }
}

/** Whether a file is a readable log without a transaction after `last`. */
function endsBy(disk: Disk, path: string, last: Zxid): boolean {
  try {
    return withFile(disk, path, (file) => {
      const entries = readTxnLog(file, { maxEntryBytes: MAX_STORED_BYTES, isLastLog: true, onTornTail: 'cut' });
      for (const { transaction } of entries) if (transaction.header.zxid > last) return false;
      return true;
    });
  } catch (error) {
    if (error instanceof TxnLogError) return false;
    throw error;
  }
}

/**
 * Whether a fuzzy snapshot has parts of transactions that no log contains. Without a digest, only its znodes show that.
 * Those of a copied backup keep the zxids of another history, so only the most recent change counts.
 */
export function isLogTailMissing(recovered: RecoveredData, snapshots: readonly SnapshotFileName[]): boolean {
  const { tree, lastTimeMs, isComplete } = recovered;
  if (!isComplete) return !isCopiedBackup(snapshots);
  if (tree.digest?.fuzzyUntilZxid || tree.lastProcessedZxid <= COPIED_BACKUP_ZXID) return false;
  for (const [path, { mzxid, mtime }] of tree.entries()) {
    // Each server writes the configuration for itself, without a transaction.
    if (mtime >= lastTimeMs && mzxid > tree.lastProcessedZxid && path !== CONFIG_PATH) return true;
  }
  return false;
}
