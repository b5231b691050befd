/** Opens a data file as a `ByteSource`, decompressing it if necessary. */
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';

/**
 * @param use reads the source once, sequentially
 * @throws {DiskError} if the file cannot be opened
 */
export function withSource<T>(file: string, use: (source: ByteSource) => T): T {
  const path = absolutePath(file);
  const opened = new RealDisk().open(path, 'read');
  try {
    return use(decompress(opened));
  } finally {
    opened.close();
  }
}
