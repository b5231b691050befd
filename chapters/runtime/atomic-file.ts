/** Atomic replacement of small files. After a power loss, the file has either its old or its new contents. */

import type { Disk, Permissions } from '#00-introduction/world.js';
import { parentDirectory } from '#runtime/disk-path.js';

/** The suffix of the temporary file that is written first and then renamed. */
const TEMP_SUFFIX = '.unfinished';

/**
 * Replaces a file, and returns once the new contents are durable.
 * @param tempPath on the same file system. A file at that path is lost.
 * @throws {DiskError} on an I/O error; the file then has either its old or its new contents
 */
export function replaceFile(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  permissions?: Permissions,
  tempPath: string = `${path}${TEMP_SUFFIX}`,
): void {
  const file = disk.open(tempPath, 'create', permissions);
  try {
    file.writeNow(bytes, 0);
    file.syncNow();
  } finally {
    file.close();
  }
  disk.rename(tempPath, path);
  disk.syncDirectory(parentDirectory(path));
}

/** Like `replaceFile`, but does not block the event loop. */
export async function replaceFileAsync(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  permissions?: Permissions,
): Promise<void> {
  await disk.renameAsync(await writeTempFile(disk, path, bytes, permissions), path);
  await disk.syncDirectoryAsync(parentDirectory(path));
}

/**
 * Checks that a file could be replaced, without modifying it.
 * @throws {DiskError} as a rejection, if the temporary file cannot be written
 */
export async function probeReplacement(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  await disk.removeAsync(await writeTempFile(disk, path, bytes));
}

/** @returns the path of the temporary file */
async function writeTempFile(disk: Disk, path: string, bytes: Uint8Array, permissions?: Permissions): Promise<string> {
  const file = await disk.openAsync(`${path}${TEMP_SUFFIX}`, 'create', permissions);
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    file.close();
  }
  return file.path;
}
