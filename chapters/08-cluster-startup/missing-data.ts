/**
 * What a member of an ensemble makes of an empty folder with `db.autocreate=false`. It may be new, or somebody has removed its
 * data. Two servers of the second kind would be a quorum that knows nothing. So it does not vote until a leader has sent it
 * everything, unless a file `initialize` says that there are no data yet.
 *
 * A mark in the folder keeps that in mind, should the server be stopped before.
 *
 * @apache server.persistence.FileTxnSnapLog#restore, zkServer-initialize.sh
 */
import type { Disk } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { sortLogNames, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { ensureDirectory } from '#32-storage/database.js';

type DataDirs = Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'autocreateDataDir'>;

const INITIALIZE_FILE = 'initialize';
const MARKER_FILE = 'data-missing';

/**
 * To be called before the data are read: a start writes the first ones.
 * @param allowEmpty whether an empty folder is taken for a new one
 * @returns whether this server must not vote yet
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

/** From now on it may vote. */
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
