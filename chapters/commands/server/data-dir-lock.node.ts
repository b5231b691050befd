/**
 * Two servers on one folder would each acknowledge writes that the next start does not find. So a server locks the folders
 * with its logs and snapshots before it reads them, and writes into each, for others to tell, who it is. A name that
 * was left by a killed server means nothing, and goes with the next start. (Apache's server has no such lock.)
 */

import { existsSync, readFileSync, realpathSync, rmdirSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { type Address, type Clock, type Disk, DiskError, type World } from '#00-introduction/world.js';
import { VERSION_FOLDER } from '#20-data-files/file-names.js';
import { type DatabaseSettings, makeDirectory } from '#32-storage/database.js';
import { lockFolder, type Unlock } from '#commands/server/directory-lock.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

/** A server that has not been started. */
interface Startable {
  start(): Promise<Address>;
  stop(): Promise<void>;
}

type DataFolders = Pick<DatabaseSettings, 'dataDir' | 'dataLogDir' | 'autocreateDataDir'>;

/**
 * Starts a server on its data folders, unless another one uses them.
 * @returns where it listens, and what to call when it has stopped
 * @throws {DiskError} (as a rejection) EBUSY: another server uses a folder; and whatever `start` throws
 */
export async function startOnDataDir(
  server: Startable,
  world: World,
  folders: DataFolders,
): Promise<{ address: Address; unlock: Unlock }> {
  const unlock = await lockDataFolders(world, folders);
  try {
    return { address: await server.start(), unlock };
  } catch (error) {
    await server.stop().finally(unlock);
    throw error;
  }
}

async function lockDataFolders(world: World, { dataDir, dataLogDir, autocreateDataDir }: DataFolders): Promise<Unlock> {
  /** What to do at the end, the last one first. */
  const undo: Unlock[] = [];
  const unlock = (): void => {
    for (const step of undo.splice(0).reverse()) step();
  };
  try {
    const locked = new Set<string>();
    for (const parent of new Set([dataDir, dataLogDir])) {
      const folder = absolutePath(join(parent, VERSION_FOLDER));
      // Two names may lead to the same folder.
      if (existsSync(folder) && locked.has(realpathSync(folder))) continue;
      undo.push(await makeAndLock(world, parent, autocreateDataDir));
      locked.add(realpathSync(folder));
      undo.push(writeName(world.disk, folder));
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
async function makeAndLock(world: World, parent: string, isAllowedToMake: boolean): Promise<Unlock> {
  const folder = absolutePath(join(parent, VERSION_FOLDER));
  const missing = missingFolders(folder);
  makeDirectory(world.disk, folder, isAllowedToMake);
  let unlock: Unlock | null;
  try {
    unlock = await lockFolder(folder);
  } catch (error) {
    // Another server made it, did not get its port, and has just tidied up.
    if (!existsSync(folder)) return makeAndLock(world, parent, isAllowedToMake);
    const why = (error as Error).message;
    world.log.warn(`${parent} can't be locked (${why}): see to it that no other server is started on it`);
    unlock = () => {};
  }
  if (unlock === null) throw inUse(parent, await nameOfOwner(world.clock, folder));
  return () => {
    missing.forEach(removeIfEmpty);
    unlock();
  };
}

/** From the inside out. */
function missingFolders(path: string): string[] {
  return existsSync(path) || dirname(path) === path ? [] : [path, ...missingFolders(dirname(path))];
}

function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {}
}

function inUse(parent: string, owner: string | null): DiskError {
  const who = owner === null ? '' : `, ${owner}`;
  const message = `${parent} is in use by another server${who}; stop that one, or choose another dataDir`;
  return new DiskError('EBUSY', parent, message);
}

// --------------------------------------------------------------------------------------- who has the lock

const NAME_FILE = 'in-use-by';
const NAME = /^process (\d+) on ([\w.-]{1,255})$/m;

function writeName(disk: Disk, folder: string): Unlock {
  const path = `${folder}/${NAME_FILE}`;
  // It may be another user's, who lets nobody write to it.
  if (disk.exists(path)) disk.remove(path);
  const file = disk.open(path, 'create');
  file.writeNow(Buffer.from(`process ${process.pid} on ${hostname()}\n`), 0);
  file.close();
  return () => rmSync(path, { force: true });
}

const NAME_TRIES = 50;
const NAME_RETRY_MS = 20;

/**
 * Whoever has just got the lock still has to write its name: until then there is none, or that of a server that was killed.
 * The processes of another container, which has a name of its own, can't be seen from here: then the last name counts.
 */
async function nameOfOwner(clock: Clock, folder: string): Promise<string | null> {
  let name: RegExpExecArray | null = null;
  for (let i = 0; i < NAME_TRIES; i++) {
    name = NAME.exec(readIfThere(join(folder, NAME_FILE)));
    if (name && name[2] === hostname() && isRunning(Number(name[1]))) break;
    await new Promise<void>((resolve) => clock.schedule(NAME_RETRY_MS, resolve));
  }
  return name?.[0] ?? null;
}

function readIfThere(path: string): string {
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
