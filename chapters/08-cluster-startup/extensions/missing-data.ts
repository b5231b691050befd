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
import type { Disk, World } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { sortLogNames, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { ensureDirectory } from '#32-storage/startup/data-directories.js';
import { bestEffort } from '#runtime/disk-errors.js';

type DataDirs = Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'autocreateDataDir'>;

const INITIALIZE_FILE = 'initialize';
const MARKER_FILE = 'data-missing';

const MISSING_DATA_WARNING =
  'no data found: with db.autocreate=false this server does not vote until it has synced with a leader. If the whole ' +
  'ensemble is new, create an empty file named initialize in the dataLogDir of each server and restart it';

export class MissingData {
  /** True if this server may have lost its data, in which case it must not vote. */
  isSuspected = false;
  private readonly world: Pick<World, 'disk' | 'log'>;
  private readonly dirs: DataDirs;

  constructor(world: Pick<World, 'disk' | 'log'>, dirs: DataDirs) {
    this.world = world;
    this.dirs = dirs;
  }

  /**
   * Must be called before the database is loaded, because loading writes the first snapshot.
   * @param allowEmpty whether to treat an empty directory as a new server
   */
  detect(allowEmpty: boolean): void {
    this.isSuspected = detectMissingData(this.world, this.dirs, allowEmpty);
    if (this.isSuspected) this.world.log.warn(MISSING_DATA_WARNING);
  }

  /** Allows the server to vote again. */
  onSynchronized(): void {
    if (this.isSuspected) clearMissingDataMarker(this.world, this.dirs);
    this.isSuspected = false;
  }
}

function detectMissingData({ disk, log }: Pick<World, 'disk' | 'log'>, dirs: DataDirs, allowEmpty: boolean): boolean {
  const { dataDir, dataLogDir, autocreateDataDir } = dirs;
  const isNew = removeIfExists(disk, dataLogDir, INITIALIZE_FILE);
  const directory = `${dataDir}/${VERSION_DIR}`;
  if (isNew || allowEmpty) {
    clearMissingDataMarker({ disk, log }, dirs);
    return false;
  }
  if (disk.exists(`${directory}/${MARKER_FILE}`)) return true;
  if (hasData(disk, directory) || hasData(disk, `${dataLogDir}/${VERSION_DIR}`)) return false;
  ensureDirectory(disk, directory, autocreateDataDir);
  disk.open(`${directory}/${MARKER_FILE}`, 'create').close();
  disk.syncDirectory(directory);
  return true;
}

function clearMissingDataMarker({ disk, log }: Pick<World, 'disk' | 'log'>, { dataDir }: DataDirs): void {
  bestEffort(log, `remove ${MARKER_FILE}`, () => removeIfExists(disk, `${dataDir}/${VERSION_DIR}`, MARKER_FILE));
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
