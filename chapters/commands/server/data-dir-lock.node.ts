/**
 * Locks a server's data directories. Two servers that shared a directory would both acknowledge writes that the next
 * recovery could not find. (Apache's server has no such lock.)
 *
 * Each locked directory also gets an owner file, which is used only for error messages. A stale one from a killed
 * server is harmless, and the next startup replaces it.
 */

import { existsSync, readFileSync, realpathSync, rmdirSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { type Address, type Clock, type Disk, DiskError, type World } from '#00-introduction/world.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { type DatabaseSettings, ensureDirectory } from '#32-storage/database.js';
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
  /** Run in reverse order. */
  const cleanups: Unlock[] = [];
  const unlock = (): void => {
    for (const cleanup of cleanups.splice(0).reverse()) cleanup();
  };
  try {
    const locked = new Set<string>();
    for (const parent of new Set([dataDir, dataLogDir])) {
      const dir = absolutePath(join(parent, VERSION_DIR));
      // Both paths may resolve to the same directory.
      if (existsSync(dir) && locked.has(realpathSync(dir))) continue;
      cleanups.push(await createAndLock(world, parent, autocreateDataDir));
      locked.add(realpathSync(dir));
      cleanups.push(writeOwnerFile(world.disk, dir));
      // Earlier versions used a socket as the lock. A killed server leaves it behind, and it breaks tools that copy the
      // directory.
      rmSync(join(parent, 'zoowalk.sock'), { force: true });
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
 * @throws {DiskError} (as a rejection) if the directory cannot be created, or EBUSY if another server holds the lock
 */
async function createAndLock(world: World, parent: string, autocreate: boolean): Promise<Unlock> {
  const dir = absolutePath(join(parent, VERSION_DIR));
  const missing = missingDirs(dir);
  ensureDirectory(world.disk, dir, autocreate);
  let unlock: Unlock | null;
  try {
    unlock = await lockDirectory(dir);
  } catch (error) {
    // Another server created the directory, failed to start, and has just removed it.
    if (!existsSync(dir)) return createAndLock(world, parent, autocreate);
    const reason = (error as Error).message;
    world.log.warn(
      `cannot lock ${parent} (${reason}); continuing without a lock, so make sure that no other server uses this directory`,
    );
    unlock = () => {};
  }
  if (unlock === null) throw createInUseError(parent, await readOwner(world.clock, dir));
  return () => {
    missing.forEach(removeIfEmpty);
    unlock();
  };
}

/** Returns the path and its ancestors that do not exist, innermost first. */
function missingDirs(path: string): string[] {
  return existsSync(path) || dirname(path) === path ? [] : [path, ...missingDirs(dirname(path))];
}

function removeIfEmpty(dir: string): void {
  try {
    rmdirSync(dir);
  } catch {}
}

function createInUseError(parent: string, owner: string | null): DiskError {
  const ownerSuffix = owner === null ? '' : `, ${owner}`;
  const message = `${parent} is in use by another server${ownerSuffix}; stop that server or choose a different dataDir`;
  return new DiskError('EBUSY', parent, message);
}

// ------------------------------------------------------------------------------------------------ owner file

const OWNER_FILE = 'in-use-by';
const OWNER_PATTERN = /^process (\d+) on ([\w.-]{1,255})$/m;

function writeOwnerFile(disk: Disk, dir: string): Unlock {
  const path = `${dir}/${OWNER_FILE}`;
  // Remove it instead of overwriting it, because it may belong to another user.
  if (disk.exists(path)) disk.remove(path);
  const file = disk.open(path, 'create');
  file.writeNow(Buffer.from(`process ${process.pid} on ${hostname()}\n`), 0);
  file.close();
  return () => rmSync(path, { force: true });
}

const OWNER_READ_ATTEMPTS = 50;
const OWNER_RETRY_MS = 20;

/**
 * Polls until the owner file names a running process, because a server that has just acquired the lock may not have
 * written it yet. Processes in another container, which has its own host name, are not visible; in that case the last
 * value read is returned.
 */
async function readOwner(clock: Clock, dir: string): Promise<string | null> {
  let match: RegExpExecArray | null = null;
  for (let i = 0; i < OWNER_READ_ATTEMPTS; i++) {
    match = OWNER_PATTERN.exec(readIfExists(join(dir, OWNER_FILE)));
    if (match && match[2] === hostname() && isRunning(Number(match[1]))) break;
    await new Promise<void>((resolve) => clock.schedule(OWNER_RETRY_MS, resolve));
  }
  return match?.[0] ?? null;
}

function readIfExists(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
