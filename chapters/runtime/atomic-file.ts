/** Writes a small file as a whole: a power cut leaves the old one, or the new one. */

import type { Disk } from '#00-introduction/world.js';
import { parentDirectory } from '#runtime/disk-path.js';

/** Behind the name, until the file is whole. */
const UNFINISHED = '.unfinished';

/**
 * Returns when the new content is durable.
 * @param asSecretAs as for `Disk.open`
 * @throws {DiskError} the old file is still there, or the new one
 */
export function replaceFile(disk: Disk, path: string, bytes: Uint8Array, asSecretAs?: string): void {
  const unfinished = `${path}${UNFINISHED}`;
  const file = disk.open(unfinished, 'create', asSecretAs);
  try {
    file.writeNow(bytes, 0);
    file.syncNow();
  } finally {
    file.close();
  }
  disk.rename(unfinished, path);
  disk.syncDirectory(parentDirectory(path));
}

/** The same, without blocking the event loop. */
export async function replaceFileAsync(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  asSecretAs?: string,
): Promise<void> {
  await disk.renameAsync(await writeUnfinished(disk, path, bytes, asSecretAs), path);
  await disk.syncDirectoryAsync(parentDirectory(path));
}

/**
 * Tests whether a file could be replaced now, and leaves it as it is.
 * @throws {DiskError} (as a rejection) it could not
 */
export async function probeReplacement(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  await disk.removeAsync(await writeUnfinished(disk, path, bytes));
}

/** @returns the path of the temporary file */
async function writeUnfinished(disk: Disk, path: string, bytes: Uint8Array, asSecretAs?: string): Promise<string> {
  const file = await disk.openAsync(`${path}${UNFINISHED}`, 'create', asSecretAs);
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    file.close();
  }
  return file.path;
}
