/**
 * Snapshot compression. A compressed file contains an ordinary snapshot, including its seals. There are two codecs:
 *
 *     snapshot.1b.gz       gzip (RFC 1952): one member, or several concatenated members
 *     snapshot.1b.snappy   82 'SNAPPY' 00 · int version 1 · int compatible version 1 · ( int length · block )*
 *
 * Snappy blocks (snappy.ts) hold up to 32 KiB of uncompressed data each. Numbers are big-endian.
 *
 * A reader treats data that cannot be decompressed as the end of the file. The seals then reveal whether anything is
 * missing.
 *
 * @apache server.persistence.SnapStream, org.xerial.snappy.SnappyOutputStream
 */
import { Buffer } from 'node:buffer';
import { Gunzip } from 'fflate/browser';
import { invariant } from '#00-introduction/invariant.js';
import type { Disk } from '#00-introduction/world.js';
import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { compressBlock, decompressBlock, MAX_INPUT_BLOCK_BYTES } from '#20-data-files/io/snappy.js';
import { detectCompression, SNAPPY_MAGIC } from '#20-data-files/snapshot-format.js';

// -------------------------------------------------------------------------------------------- reading

/** Returns a streaming source of the file's decompressed contents. It must be read sequentially. */
export function decompress(file: ByteSource): ByteSource {
  const compression = detectCompression(file);
  if (compression === 'none') return file;
  return new DecompressedSource(file.path, compression === 'gz' ? gunzip(file) : decompressSnappy(file));
}

class DecompressedSource implements ByteSource {
  readonly path: string;
  private readonly chunks: Iterator<Uint8Array, void>;
  private chunk: Uint8Array = Buffer.alloc(0);
  /** The offset of `chunk` in the decompressed data. */
  private startBytes = 0;

  constructor(path: string, chunks: Iterator<Uint8Array, void>) {
    this.path = path;
    this.chunks = chunks;
  }

  read(into: Uint8Array, positionBytes: number): number {
    invariant('compressed-files-are-read-sequentially', positionBytes >= this.startBytes);
    while (positionBytes >= this.startBytes + this.chunk.length) {
      const next = this.chunks.next();
      if (next.done) return 0;
      this.startBytes += this.chunk.length;
      this.chunk = next.value;
    }
    const from = positionBytes - this.startBytes;
    const part = this.chunk.subarray(from, from + into.length);
    into.set(part);
    return part.length;
  }
}

/** Small, because gzip data can expand by a factor of about 1,000. */
const COMPRESSED_CHUNK_BYTES = 0x4000;

function* gunzip(file: ByteSource): Generator<Uint8Array, void> {
  let chunks: Uint8Array[] = [];
  const decompressor = new Gunzip((chunk) => chunks.push(chunk));
  for (let at = 0; ;) {
    const compressed = Buffer.allocUnsafe(COMPRESSED_CHUNK_BYTES);
    const readBytes = file.read(compressed, at);
    if (readBytes === 0) return;
    at += readBytes;
    let isCorrupt = false;
    try {
      decompressor.push(compressed.subarray(0, readBytes));
    } catch {
      isCorrupt = true;
    }
    yield* chunks;
    if (isCorrupt) return;
    chunks = [];
  }
}

const SNAPPY_HEADER = Buffer.concat([SNAPPY_MAGIC, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])]);
/** Far larger than any block that a server writes, compressed or uncompressed. */
const MAX_BLOCK_BYTES = 0x10_0000;

function* decompressSnappy(file: ByteSource): Generator<Uint8Array, void> {
  const window = new ByteWindow(file);
  for (let at = SNAPPY_HEADER.length; window.ensure(at, 4) >= 4;) {
    const compressedBytes = window.memory.readUInt32BE(at - window.baseBytes);
    at += 4;
    if (compressedBytes > MAX_BLOCK_BYTES || window.ensure(at, compressedBytes) < compressedBytes) return;
    const start = at - window.baseBytes;
    const block = decompressBlock(window.memory.subarray(start, start + compressedBytes), MAX_BLOCK_BYTES);
    if (block === null) return;
    yield block;
    at += compressedBytes;
  }
}

// -------------------------------------------------------------------------------------------- writing

/**
 * Compresses a snapshot chunk by chunk. The file is the concatenation of the results.
 * @param bytes must not be modified until the promise settles
 */
export type Compressor = (bytes: Buffer) => Promise<Uint8Array>;

export function createCompressor(compression: SnapshotCompression, disk: Pick<Disk, 'gzip'>): Compressor {
  if (compression === 'none') return async (bytes) => bytes;
  if (compression === 'gz') return (bytes) => disk.gzip(bytes);
  let header: Buffer | null = SNAPPY_HEADER;
  return async (bytes) => {
    const parts = header === null ? [] : [header];
    header = null;
    for (let at = 0; at < bytes.length; at += MAX_INPUT_BLOCK_BYTES) {
      const block = compressBlock(bytes.subarray(at, at + MAX_INPUT_BLOCK_BYTES));
      const length = Buffer.alloc(4);
      length.writeUInt32BE(block.length);
      parts.push(length, block);
    }
    return Buffer.concat(parts);
  };
}
