/**
 * The previous process may have exited before an fsync or after a failed one, so what recovery has read may exist only in
 * the page cache. Only Zoowalk writes it to disk again.
 */
import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { ignoreUnsupported } from '#runtime/disk-errors.js';

const CHUNK_BYTES = 0x2_0000;
/** Far more than one group commit and the padding after it. A log can be gigabytes long. */
const MAX_REWRITTEN_BYTES = 0x1000_0000;

/** @throws {DiskError} (as a rejection) */
export async function makeDurable(disk: Disk, { snapshotDirectory, logDirectory }: DataDirectories): Promise<void> {
  disk.syncDirectory(snapshotDirectory);
  disk.syncDirectory(logDirectory);
  const newest = sortLogNames(disk.list(logDirectory)).at(-1);
  if (!newest) return;
  const path = `${logDirectory}/${newest.name}`;
  try {
    // Not awaited here, because a failed fsync must never be excused.
    return rewriteLog(disk, path);
  } catch (error) {
    // The log may belong to another user. New transactions go to a new file.
    ignoreUnsupported(error);
    const file = disk.open(path, 'read');
    await file.sync().finally(() => file.close());
  }
}

/** After a failed fsync the kernel considers the pages clean, and another fsync alone would skip them. */
function rewriteLog(disk: Disk, path: string): Promise<void> {
  const file = disk.open(path, 'write');
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const zeroes = Buffer.alloc(CHUNK_BYTES);
    const sizeBytes = file.sizeBytes();
    const startBytes = Math.max(0, sizeBytes - MAX_REWRITTEN_BYTES);
    for (let at = startBytes, count = file.read(chunk, at); count > 0; at += count, count = file.read(chunk, at)) {
      const bytes = chunk.subarray(0, count);
      if (!bytes.equals(zeroes.subarray(0, count))) file.writeNow(bytes, at);
    }
    // An earlier truncation may not be durable either, so dirty the file size too.
    for (const length of [sizeBytes + 1, sizeBytes]) file.truncate(length);
    return file.sync();
  } finally {
    file.close();
  }
}
