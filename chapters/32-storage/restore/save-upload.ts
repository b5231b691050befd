/**
 * Saves an uploaded snapshot in the data directory. A full disk stops the server, so an upload is refused as soon as it
 * turns out to be something else, or too large.
 */
import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { ByteWindow, bufferSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { detectCompression, SNAPPY_MAGIC, SNAPSHOT_MAGIC } from '#20-data-files/snapshot-format.js';
import { parentDirectory } from '#runtime/disk-path.js';

export class UploadError extends Error {
  override readonly name = 'UploadError';
}

/** Enough compressed data for the first block of either codec. */
const COMPRESSED_HEAD_BYTES = 0x2_0000;
/** The restore writes a second copy, and the log needs room too. */
const MAX_SHARE_OF_FREE_SPACE = 0.45;

/**
 * A refusal leaves `body` open, because closing a request's stream would also discard the response.
 * @returns the compression, which is that of the server that wrote the snapshot
 * @throws {UploadError | DiskError} (as a rejection); the caller removes the file
 */
export async function saveUpload(
  disk: Disk,
  path: string,
  body: AsyncIterable<Uint8Array>,
): Promise<SnapshotCompression> {
  const chunks = body[Symbol.asyncIterator]();
  const { head, compression } = await readHead(chunks);
  const freeBytes = (await disk.freeBytes?.(parentDirectory(path))) ?? Number.POSITIVE_INFINITY;
  const maxBytes = Math.floor(freeBytes * MAX_SHARE_OF_FREE_SPACE);
  const file = await disk.openAsync(path, 'create');
  try {
    let sizeBytes = 0;
    for (let chunk: Uint8Array | undefined = head; chunk !== undefined; chunk = (await chunks.next()).value) {
      if (sizeBytes + chunk.length > maxBytes)
        throw new UploadError(`dataDir has room to restore only ${maxBytes} bytes, so free some disk space first`);
      await file.write(chunk, sizeBytes);
      sizeBytes += chunk.length;
    }
  } finally {
    file.close();
  }
  return compression;
}

async function readHead(
  chunks: AsyncIterator<Uint8Array>,
): Promise<{ head: Buffer; compression: SnapshotCompression }> {
  const start = await extend(Buffer.alloc(0), chunks, SNAPPY_MAGIC.length);
  const compression = detectCompression(bufferSource('upload', start));
  const head = compression === 'none' ? start : await extend(start, chunks, COMPRESSED_HEAD_BYTES);
  const content = new ByteWindow(decompress(bufferSource('upload', head)));
  if (content.ensure(0, 4) < 4 || content.memory.readInt32BE(0) !== SNAPSHOT_MAGIC)
    throw new UploadError('The request body is not a complete snapshot');
  return { head, compression };
}

/** Appends chunks to `start` until it has `minBytes`, or the body ends. */
async function extend(start: Buffer, chunks: AsyncIterator<Uint8Array>, minBytes: number): Promise<Buffer> {
  const parts: Uint8Array[] = [start];
  for (let sizeBytes = start.length; sizeBytes < minBytes;) {
    const next = await chunks.next();
    if (next.done) break;
    parts.push(next.value);
    sizeBytes += next.value.length;
  }
  return Buffer.concat(parts);
}
