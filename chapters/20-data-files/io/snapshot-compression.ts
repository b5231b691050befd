/**
 * Packed snapshots. What is inside is a snapshot as always, with its seals; the end of the name says what packed it:
 *
 *     snapshot.1b.gz       gzip, RFC 1952: one file, or several of them one behind the other
 *     snapshot.1b.snappy   82 'SNAPPY' 00 · int version 1 · int compatible version 1 · ( int length · block )*
 *
 * Blocks are those of snappy.ts, each with up to 32 KiB when unpacked; numbers are big-endian.
 *
 * What can't be unpacked ends the file, for a reader. Whether anything is missing then, the seals tell.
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
import { SNAPPY_MAGIC } from '#20-data-files/snapshot-format.js';

// -------------------------------------------------------------------------------------------- reading

/** What is in a file. It has to be read from front to back, and is never in memory as a whole. */
export function decompress(file: ByteSource, compression: SnapshotCompression): ByteSource {
  if (compression === 'none') return file;
  return new DecompressedSource(file.path, compression === 'gz' ? gunzip(file) : decompressSnappy(file));
}

class DecompressedSource implements ByteSource {
  readonly path: string;
  private readonly chunks: Iterator<Uint8Array, void>;
  private chunk: Uint8Array = Buffer.alloc(0);
  /** Where the piece begins. */
  private startBytes = 0;

  constructor(path: string, chunks: Iterator<Uint8Array, void>) {
    this.path = path;
    this.chunks = chunks;
  }

  read(into: Uint8Array, positionBytes: number): number {
    invariant('packed-files-are-read-from-front-to-back', positionBytes >= this.startBytes);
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

/** Unpacked it is at most a thousand times as long. */
const COMPRESSED_CHUNK_BYTES = 0x4000;

function* gunzip(file: ByteSource): Generator<Uint8Array, void> {
  let chunks: Uint8Array[] = [];
  const decompressor = new Gunzip((chunk) => chunks.push(chunk));
  for (let at = 0; ; ) {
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
/** Far more than any server writes, packed or not. */
const MAX_BLOCK_BYTES = 0x10_0000;

function* decompressSnappy(file: ByteSource): Generator<Uint8Array, void> {
  const window = new ByteWindow(file);
  for (let at = SNAPPY_HEADER.length; window.ensure(at, 4) >= 4; ) {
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
 * Packs a snapshot piece by piece. What comes out, one behind the other, is the file.
 * @param bytes must not change until the promise settles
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
