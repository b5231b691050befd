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
import { MAX_PACKED_AT_ONCE_BYTES, packBlock, unpackBlock } from '#20-data-files/io/snappy.js';
import { SNAPPY_MAGIC } from '#20-data-files/snapshot-format.js';

// -------------------------------------------------------------------------------------------- reading

/** What is in a file. It has to be read from front to back, and is never in memory as a whole. */
export function unpacked(file: ByteSource, compression: SnapshotCompression): ByteSource {
  if (compression === 'none') return file;
  return new UnpackedSource(file.path, compression === 'gz' ? gunzip(file) : unpackBlocks(file));
}

class UnpackedSource implements ByteSource {
  readonly path: string;
  private readonly pieces: Iterator<Uint8Array, void>;
  private piece: Uint8Array = Buffer.alloc(0);
  /** Where the piece begins. */
  private startBytes = 0;

  constructor(path: string, pieces: Iterator<Uint8Array, void>) {
    this.path = path;
    this.pieces = pieces;
  }

  read(into: Uint8Array, positionBytes: number): number {
    invariant('packed-files-are-read-from-front-to-back', positionBytes >= this.startBytes);
    while (positionBytes >= this.startBytes + this.piece.length) {
      const next = this.pieces.next();
      if (next.done) return 0;
      this.startBytes += this.piece.length;
      this.piece = next.value;
    }
    const from = positionBytes - this.startBytes;
    const part = this.piece.subarray(from, from + into.length);
    into.set(part);
    return part.length;
  }
}

/** Unpacked it is at most a thousand times as long. */
const PACKED_PIECE_BYTES = 0x4000;

function* gunzip(file: ByteSource): Generator<Uint8Array, void> {
  let pieces: Uint8Array[] = [];
  const unpacker = new Gunzip((piece) => pieces.push(piece));
  for (let at = 0; ; ) {
    const packed = Buffer.allocUnsafe(PACKED_PIECE_BYTES);
    const readBytes = file.read(packed, at);
    if (readBytes === 0) return;
    at += readBytes;
    let isDamaged = false;
    try {
      unpacker.push(packed.subarray(0, readBytes));
    } catch {
      isDamaged = true;
    }
    yield* pieces;
    if (isDamaged) return;
    pieces = [];
  }
}

const SNAPPY_HEADER = Buffer.concat([SNAPPY_MAGIC, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])]);
/** Far more than any server writes, packed or not. */
const MAX_BLOCK_BYTES = 0x10_0000;

function* unpackBlocks(file: ByteSource): Generator<Uint8Array, void> {
  const window = new ByteWindow(file);
  for (let at = SNAPPY_HEADER.length; window.ensure(at, 4) >= 4; ) {
    const packedBytes = window.memory.readUInt32BE(at - window.baseBytes);
    at += 4;
    if (packedBytes > MAX_BLOCK_BYTES || window.ensure(at, packedBytes) < packedBytes) return;
    const start = at - window.baseBytes;
    const block = unpackBlock(window.memory.subarray(start, start + packedBytes), MAX_BLOCK_BYTES);
    if (block === null) return;
    yield block;
    at += packedBytes;
  }
}

// -------------------------------------------------------------------------------------------- writing

/**
 * Packs a snapshot piece by piece. What comes out, one behind the other, is the file.
 * @param bytes must not change until the promise settles
 */
export type Packer = (bytes: Buffer) => Promise<Uint8Array>;

export function packerFor(compression: SnapshotCompression, disk: Pick<Disk, 'gzip'>): Packer {
  if (compression === 'none') return async (bytes) => bytes;
  if (compression === 'gz') return (bytes) => disk.gzip(bytes);
  let header: Buffer | null = SNAPPY_HEADER;
  return async (bytes) => {
    const parts = header === null ? [] : [header];
    header = null;
    for (let at = 0; at < bytes.length; at += MAX_PACKED_AT_ONCE_BYTES) {
      const block = packBlock(bytes.subarray(at, at + MAX_PACKED_AT_ONCE_BYTES));
      const length = Buffer.alloc(4);
      length.writeUInt32BE(block.length);
      parts.push(length, block);
    }
    return Buffer.concat(parts);
  };
}
