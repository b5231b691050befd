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
import { sortLogNames, sortSnapshotNames, VERSION_FOLDER } from '#20-data-files/file-names.js';
import { makeDirectory } from '#32-storage/database.js';

type Folders = Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'autocreateDataDir'>;

const INITIALIZE = 'initialize';
const MARK = 'data-missing';

/**
 * To be called before the data are read: a start writes the first ones.
 * @param isEmptyFine whether an empty folder is taken for a new one
 * @returns whether this server must not vote yet
 */
export function lacksData(disk: Disk, folders: Folders, isEmptyFine: boolean): boolean {
  const { dataDir, dataLogDir, autocreateDataDir } = folders;
  const isNew = removeIfThere(disk, dataLogDir, INITIALIZE);
  const directory = `${dataDir}/${VERSION_FOLDER}`;
  if (isNew || isEmptyFine) {
    dataHaveCome(disk, folders);
    return false;
  }
  if (disk.exists(`${directory}/${MARK}`)) return true;
  if (hasData(disk, directory) || hasData(disk, `${dataLogDir}/${VERSION_FOLDER}`)) return false;
  makeDirectory(disk, directory, autocreateDataDir);
  disk.open(`${directory}/${MARK}`, 'create').close();
  disk.syncDirectory(directory);
  return true;
}

/** From now on it may vote. */
export function dataHaveCome(disk: Disk, { dataDir }: Folders): void {
  removeIfThere(disk, `${dataDir}/${VERSION_FOLDER}`, MARK);
}

function hasData(disk: Disk, directory: string): boolean {
  if (!disk.exists(directory)) return false;
  const names = disk.list(directory);
  return sortSnapshotNames(names).length + sortLogNames(names).length > 0;
}

function removeIfThere(disk: Disk, directory: string, name: string): boolean {
  const path = `${directory}/${name}`;
  if (!disk.exists(path)) return false;
  disk.remove(path);
  disk.syncDirectory(directory);
  return true;
}
