/** Writes a small file as a whole: a power cut leaves the old one, or the new one. */
import { parentDirectory } from '#00-introduction/disk-path.js';
import type { Disk } from '#00-introduction/world.js';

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
