/** Opens a file for reading, and closes it when a function has used it. */
import type { Disk, DiskFile } from '#00-introduction/world.js';

/** @throws {DiskError} if the file cannot be opened */
export function withFile<T>(disk: Disk, path: string, use: (file: DiskFile) => T): T {
  const file = disk.open(path, 'read');
  try {
    return use(file);
  } finally {
    file.close();
  }
}
