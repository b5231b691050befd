/** Writes a small file as a whole: a power cut leaves the old one, or the new one. */

import type { Disk } from '#00-introduction/world.js';
import { parentDirectory } from '#runtime/disk-path.js';

/** Behind the name, until the file is whole. */
const TEMP_SUFFIX = '.unfinished';

/**
 * Returns when the new content is durable.
 * @param permissionsFrom as for `Disk.open`
 * @throws {DiskError} the old file is still there, or the new one
 */
export function replaceFile(disk: Disk, path: string, bytes: Uint8Array, permissionsFrom?: string): void {
  const tempPath = `${path}${TEMP_SUFFIX}`;
  const file = disk.open(tempPath, 'create', permissionsFrom);
  try {
    file.writeNow(bytes, 0);
    file.syncNow();
  } finally {
    file.close();
  }
  disk.rename(tempPath, path);
  disk.syncDirectory(parentDirectory(path));
}

/** The same, without blocking the event loop. */
export async function replaceFileAsync(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  permissionsFrom?: string,
): Promise<void> {
  await disk.renameAsync(await writeTempFile(disk, path, bytes, permissionsFrom), path);
  await disk.syncDirectoryAsync(parentDirectory(path));
}

/**
 * Tests whether a file could be replaced now, and leaves it as it is.
 * @throws {DiskError} (as a rejection) it could not
 */
export async function probeReplacement(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  await disk.removeAsync(await writeTempFile(disk, path, bytes));
}

/** @returns the path of the temporary file */
async function writeTempFile(disk: Disk, path: string, bytes: Uint8Array, permissionsFrom?: string): Promise<string> {
  const file = await disk.openAsync(`${path}${TEMP_SUFFIX}`, 'create', permissionsFrom);
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    file.close();
  }
  return file.path;
}
