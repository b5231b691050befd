/**
 * Detects an empty data directory on an ensemble member that runs with `db.autocreate=false`.
 *
 * The server may be new, or it may have lost its data. Two servers that lost their data could form a quorum and discard
 * the whole history. Such a server therefore does not vote until it has synced with a leader, unless an `initialize`
 * file says that the ensemble is new.
 *
 * A marker file preserves this state if the server restarts before it has synced.
 *
 * @apache server.persistence.FileTxnSnapLog#restore, zkServer-initialize.sh
 */
import type { Disk } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { sortLogNames, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { ensureDirectory } from '#32-storage/startup/data-directories.js';

type DataDirs = Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'autocreateDataDir'>;

const INITIALIZE_FILE = 'initialize';
const MARKER_FILE = 'data-missing';

/**
 * Must be called before the database is loaded, because loading writes the first snapshot.
 * @param allowEmpty whether to treat an empty directory as a new server
 * @returns true if this server must not vote yet
 */
export function detectMissingData(disk: Disk, dirs: DataDirs, allowEmpty: boolean): boolean {
  const { dataDir, dataLogDir, autocreateDataDir } = dirs;
  const isNew = removeIfExists(disk, dataLogDir, INITIALIZE_FILE);
  const directory = `${dataDir}/${VERSION_DIR}`;
  if (isNew || allowEmpty) {
    clearMissingDataMarker(disk, dirs);
    return false;
  }
  if (disk.exists(`${directory}/${MARKER_FILE}`)) return true;
  if (hasData(disk, directory) || hasData(disk, `${dataLogDir}/${VERSION_DIR}`)) return false;
  ensureDirectory(disk, directory, autocreateDataDir);
  disk.open(`${directory}/${MARKER_FILE}`, 'create').close();
  disk.syncDirectory(directory);
  return true;
}

/** Allows the server to vote again. */
export function clearMissingDataMarker(disk: Disk, { dataDir }: DataDirs): void {
  removeIfExists(disk, `${dataDir}/${VERSION_DIR}`, MARKER_FILE);
}

function hasData(disk: Disk, directory: string): boolean {
  if (!disk.exists(directory)) return false;
  const names = disk.list(directory);
  return sortSnapshotNames(names).length + sortLogNames(names).length > 0;
}

function removeIfExists(disk: Disk, directory: string, name: string): boolean {
  const path = `${directory}/${name}`;
  if (!disk.exists(path)) return false;
  disk.remove(path);
  disk.syncDirectory(directory);
  return true;
}
