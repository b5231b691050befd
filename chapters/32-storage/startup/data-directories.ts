/**
 * Creates and checks the directories of the snapshots and the logs.
 *
 * @apache server.persistence.FileTxnSnapLog
 */

import { type Disk, DiskError, type Log } from '#00-introduction/world.js';
import { sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import type { ResolvedSettings } from '#32-storage/database/database-settings.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { finishReplacement } from '#32-storage/history/truncate-log.js';
import { noLogDirectoryError, RecoveryError } from '#32-storage/startup/recovery-error.js';
import { parentDirectory } from '#runtime/disk-path.js';

/**
 * Creates a directory and makes its entry in the parent durable, which must happen before it holds any data.
 * @throws {DiskError} if it is missing and `mayCreate` is false
 */
export function ensureDirectory(disk: Disk, directory: string, mayCreate: boolean): void {
  const parent = parentDirectory(directory);
  if (disk.exists(directory)) {
    // An empty directory may be left from a startup that failed before it fsynced the parent.
    if (disk.list(directory).length === 0) disk.syncDirectory(parent);
    return;
  }
  if (!mayCreate) {
    const message = `${directory} does not exist and zookeeper.datadir.autocreate is false`;
    throw new DiskError('ENOENT', directory, `${message}; create the directory or set the property to true`);
  }
  if (parent !== directory) ensureDirectory(disk, parent, mayCreate);
  disk.makeDirectories(directory);
  disk.syncDirectory(parent);
}

/**
 * Prepares the directories for recovery: creates them, and completes a replacement that a crash interrupted.
 * @throws {DiskError | RecoveryError}
 */
export function prepareDirectories(disk: Disk, settings: ResolvedSettings, log: Log): void {
  rejectMisplacedFiles(disk, settings);
  for (const directory of [settings.snapshotDirectory, settings.logDirectory])
    ensureDirectory(disk, directory, settings.autocreateDataDir);
  finishReplacement(disk, log, settings);
}

/**
 * Rejects logs in the snapshot directory and vice versa. This happens when `dataLogDir` is changed for existing data,
 * and starting without the old logs would lose their transactions. Zoowalk only: so would starting without the log
 * directory, which a server creates before its first snapshot.
 */
export function rejectMisplacedFiles(disk: Disk, directories: DataDirectories): void {
  const { snapshotDirectory, logDirectory } = directories;
  if (snapshotDirectory === logDirectory) return;
  const list = (directory: string): string[] => (disk.exists(directory) ? disk.list(directory) : []);
  const [log] = sortLogNames(list(snapshotDirectory));
  const [snapshot] = sortSnapshotNames(list(logDirectory));
  if (!log && !disk.exists(logDirectory) && sortSnapshotNames(list(snapshotDirectory)).length > 0)
    throw noLogDirectoryError(directories);
  if (!log && !snapshot) return;
  const [fileKind, name, from, to] = log
    ? ['a transaction log', log.name, snapshotDirectory, logDirectory]
    : ['a snapshot', snapshot?.name, logDirectory, snapshotDirectory];
  throw new RecoveryError(
    `${from} contains ${fileKind} (${name}), but with the current dataDir and dataLogDir it belongs in ${to}. ` +
      `Move all ${name?.split('.')[0]}.* files there, or restore the previous dataLogDir setting.`,
  );
}
