/**
 * Locks a server's data directories. Two servers that shared a directory would both acknowledge writes that the next
 * recovery could not find. (Apache's server has no such lock.)
 *
 * The lock adds no file, because operators' scripts list, copy and clean these directories.
 */

import { existsSync, readdirSync, realpathSync, rmdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Address, DiskError, type World } from '#00-introduction/world.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import type { DatabaseSettings } from '#32-storage/database/database-settings.js';
import { ensureDirectory, rejectMisplacedFiles } from '#32-storage/startup/data-directories.js';
import { lockDirectory, type Unlock } from '#commands/server/directory-lock.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

/** A server that has not been started. */
interface Startable {
  start(): Promise<Address>;
  stop(): Promise<void>;
}

type DataDirSettings = Pick<DatabaseSettings, 'dataDir' | 'dataLogDir' | 'autocreateDataDir'>;

/**
 * Locks the data directories and starts the server.
 * @returns the server's address, and a function to call after it has stopped
 * @throws {DiskError} (as a rejection) EBUSY if another server holds a lock; also anything that `start` throws
 */
export async function startWithDataDirLock(
  server: Startable,
  world: World,
  dirs: DataDirSettings,
): Promise<{ address: Address; unlock: Unlock }> {
  const unlock = await lockDataDirs(world, dirs);
  try {
    return { address: await server.start(), unlock };
  } catch (error) {
    await server.stop().finally(unlock);
    throw error;
  }
}

async function lockDataDirs(
  world: World,
  { dataDir, dataLogDir, autocreateDataDir }: DataDirSettings,
): Promise<Unlock> {
  const snapshotDirectory = versionDirOf(dataDir);
  // Once the directories have been created, a disk that is not mounted looks like an empty one.
  rejectMisplacedFiles(world.disk, { snapshotDirectory, logDirectory: versionDirOf(dataLogDir) });
  const isUnused = (): boolean => !existsSync(snapshotDirectory) || readdirSync(snapshotDirectory).length === 0;
  /** Run in reverse order. */
  const cleanups: Unlock[] = [];
  const unlock = (): void => {
    for (const cleanup of cleanups.splice(0).reverse()) cleanup();
  };
  try {
    const locked = new Set<string>();
    for (const parent of new Set([dataDir, dataLogDir])) {
      const dir = versionDirOf(parent);
      // Both paths may resolve to the same directory.
      if (existsSync(dir) && locked.has(realpathSync(dir))) continue;
      cleanups.push(await createAndLock(world, parent, autocreateDataDir, isUnused));
      locked.add(realpathSync(dir));
      // A killed server of an earlier version leaves these behind.
      await Promise.allSettled([rm(join(parent, 'zoowalk.sock')), rm(join(dir, 'in-use-by'))]);
    }
    return unlock;
  } catch (error) {
    unlock();
    throw error;
  }
}

/**
 * Creates and locks a version-2 directory. The returned function releases the lock and removes the directories created
 * here if they are still empty, so that a failed startup leaves nothing behind.
 * @param isUnused false once there is a snapshot, beside which even an empty log directory has to stay
 * @throws {DiskError} (as a rejection) if the directory cannot be created, or EBUSY if another server holds the lock
 */
async function createAndLock(
  world: World,
  parent: string,
  autocreate: boolean,
  isUnused: () => boolean,
): Promise<Unlock> {
  const dir = versionDirOf(parent);
  const missing = missingDirs(dir);
  ensureDirectory(world.disk, dir, autocreate);
  let unlock: Unlock | null;
  try {
    unlock = await lockDirectory(dir);
  } catch (error) {
    // Another server created the directory, failed to start, and has just removed it.
    if (!existsSync(dir)) return createAndLock(world, parent, autocreate, isUnused);
    const reason = (error as Error).message;
    world.log.warn(
      `cannot lock ${parent} (${reason}); continuing without a lock, so make sure that no other server uses this directory`,
    );
    unlock = () => {};
  }
  if (unlock === null) {
    const message = `${parent} is in use by another server; stop that server or choose a different dataDir`;
    throw new DiskError('EBUSY', parent, message);
  }
  return () => {
    if (missing.length > 0 && isUnused()) missing.forEach(removeIfEmpty);
    unlock();
  };
}

const versionDirOf = (parent: string): string => absolutePath(join(parent, VERSION_DIR));

/** Returns the path and its ancestors that do not exist, innermost first. */
function missingDirs(path: string): string[] {
  return existsSync(path) || dirname(path) === path ? [] : [path, ...missingDirs(dirname(path))];
}

function removeIfEmpty(dir: string): void {
  try {
    rmdirSync(dir);
  } catch {}
}
