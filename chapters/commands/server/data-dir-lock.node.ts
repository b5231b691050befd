/**
 * Two servers on one folder would each acknowledge writes that the next start does not find. So a server locks the folders
 * with its logs and snapshots before it reads them, and writes into each, for others to tell, who it is. A name that
 * was left by a killed server means nothing, and goes with the next start. (Apache's server has no such lock.)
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
 * Starts a server on its data folders, unless another one uses them.
 * @returns where it listens, and what to call when it has stopped
 * @throws {DiskError} (as a rejection) EBUSY: another server uses a folder; and whatever `start` throws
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
  /** What to do at the end, the last one first. */
  const cleanups: Unlock[] = [];
  const unlock = (): void => {
    for (const cleanup of cleanups.splice(0).reverse()) cleanup();
  };
  try {
    const locked = new Set<string>();
    for (const parent of new Set([dataDir, dataLogDir])) {
      const dir = absolutePath(join(parent, VERSION_DIR));
      // Two names may lead to the same folder.
      if (existsSync(dir) && locked.has(realpathSync(dir))) continue;
      cleanups.push(await createAndLock(world, parent, autocreateDataDir));
      locked.add(realpathSync(dir));
      cleanups.push(writeOwnerFile(world.disk, dir));
      // Earlier versions had a socket there. It is left where one was killed, and stops programs that copy the folder.
      rmSync(join(parent, 'zoowalk.sock'), { force: true });
    }
    return unlock;
  } catch (error) {
    unlock();
    throw error;
  }
}

/**
 * @returns ends the lock, and removes the folders that were made for it and are still empty: a server that does not get its
 *          port leaves nothing behind
 * @throws {DiskError} (as a rejection) EBUSY: another server uses the folder; or it can't be made
 */
async function createAndLock(world: World, parent: string, autocreate: boolean): Promise<Unlock> {
  const dir = absolutePath(join(parent, VERSION_DIR));
  const missing = missingDirs(dir);
  ensureDirectory(world.disk, dir, autocreate);
  let unlock: Unlock | null;
  try {
    unlock = await lockDirectory(dir);
  } catch (error) {
    // Another server made it, did not get its port, and has just tidied up.
    if (!existsSync(dir)) return createAndLock(world, parent, autocreate);
    const reason = (error as Error).message;
    world.log.warn(`${parent} can't be locked (${reason}): see to it that no other server is started on it`);
    unlock = () => {};
  }
  if (unlock === null) throw createInUseError(parent, await readOwner(world.clock, dir));
  return () => {
    missing.forEach(removeIfEmpty);
    unlock();
  };
}

/** From the inside out. */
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
  const message = `${parent} is in use by another server${ownerSuffix}; stop that one, or choose another dataDir`;
  return new DiskError('EBUSY', parent, message);
}

// --------------------------------------------------------------------------------------- who has the lock

const OWNER_FILE = 'in-use-by';
const OWNER_PATTERN = /^process (\d+) on ([\w.-]{1,255})$/m;

function writeOwnerFile(disk: Disk, dir: string): Unlock {
  const path = `${dir}/${OWNER_FILE}`;
  // It may be another user's, who lets nobody write to it.
  if (disk.exists(path)) disk.remove(path);
  const file = disk.open(path, 'create');
  file.writeNow(Buffer.from(`process ${process.pid} on ${hostname()}\n`), 0);
  file.close();
  return () => rmSync(path, { force: true });
}

const OWNER_READ_ATTEMPTS = 50;
const OWNER_RETRY_MS = 20;

/**
 * Whoever has just got the lock still has to write its name: until then there is none, or that of a server that was killed.
 * The processes of another container, which has a name of its own, can't be seen from here: then the last name counts.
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
