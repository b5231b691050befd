/**
 * Fuzz targets for the log and snapshot readers. Checksums and seals are recomputed after mutation, so that corrupt
 * input reaches the record parsers.
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { detectCompression, TERMINATOR } from '#20-data-files/snapshot-format.js';
import { readSnapshot, SnapshotError } from '#20-data-files/snapshot-reader.js';
import { encodeSerializedEntry, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { Frame, FuzzInput, FuzzTarget } from '#tests/fuzz/fuzz-target.js';

export class LogTarget implements FuzzTarget {
  readonly name = 'log';
  readonly isFramed = true;
  readonly seeds: readonly FuzzInput[];

  /** @param log a transaction log written by Apache ZooKeeper */
  constructor(log: Buffer) {
    const entries = [...readTxnLog(bufferSource('seed', log))].map(({ startBytes, endBytes }): Frame => {
      return { body: log.subarray(startBytes + CHECKSUM_AND_LENGTH_BYTES, endBytes - 1), length: null };
    });
    this.seeds = entries.map((_entry, i) => ({ frames: entries.slice(i, i + 6), chunkSeed: 0 }));
  }

  /** Each frame is the body of a log entry. */
  async run({ frames, chunkSeed }: FuzzInput): Promise<string> {
    const archive = new BinaryOutputArchive();
    archive.writeRaw(txnLogHeader());
    for (const { body, length } of frames) {
      const start = archive.position;
      if (length === 'none') archive.writeRaw(body);
      else encodeSerializedEntry(archive, body);
      if (typeof length === 'number') archive.patchInt(start + 8, length | 0);
    }
    archive.writeRaw(Buffer.alloc(chunkSeed % 3));
    const isLastLog = chunkSeed % 2 === 0;
    try {
      const entries = [
        ...readTxnLog(bufferSource('log.1', archive.bytes()), { ...SMALL_WINDOW, isLastLog, onTornTail: 'cut' }),
      ];
      return `${entries.length === frames.length ? 'all' : 'some'} entries read`;
    } catch (error) {
      if (error instanceof TxnLogError) return `rejected: ${error.reason}`;
      throw error;
    }
  }
}

/** Allocating a large window would take longer than reading the input. */
const SMALL_WINDOW = { windowBytes: 4096 };

const CHECKSUM_AND_LENGTH_BYTES = 12;

export class SnapshotTarget implements FuzzTarget {
  readonly name = 'snapshot';
  readonly isFramed = false;
  readonly seeds: readonly FuzzInput[];

  /** @param snapshot a snapshot with a digest, written by Apache ZooKeeper */
  constructor(snapshot: Buffer) {
    const sealed = snapshot.subarray(0, snapshot.length - SEAL_AND_DIGEST_BYTES);
    const contents = sealed.subarray(0, sealed.length - SEAL_BYTES);
    const digest = snapshot.subarray(sealed.length, snapshot.length - SEAL_BYTES);
    const [contentFrame, digestFrame] = [contents, digest].map((body): Frame => ({ body, length: null })) as [
      Frame,
      Frame,
    ];
    this.seeds = [
      { frames: [contentFrame], chunkSeed: 0 },
      { frames: [contentFrame, digestFrame], chunkSeed: 0 },
      { frames: [contentFrame, digestFrame, { body: Buffer.alloc(8, 1), length: null }], chunkSeed: 0 },
    ];
  }

  /** Each frame is a section that is followed by a seal. */
  async run({ frames }: FuzzInput): Promise<string> {
    const archive = new BinaryOutputArchive();
    for (const { body } of frames) {
      archive.writeRaw(body);
      archive.writeLong(BigInt(adler32(archive.bytes())));
      archive.writeString(TERMINATOR);
    }
    let nodes = 0;
    const visitor = { session() {}, acl() {}, node: () => void nodes++ };
    try {
      readSnapshot(bufferSource('snapshot.1', archive.bytes()), visitor, SMALL_WINDOW);
      return 'read';
    } catch (error) {
      if (error instanceof SnapshotError) return `rejected: ${error.reason}`;
      throw error;
    }
  }
}

const SEAL_BYTES = 13;
const SEAL_AND_DIGEST_BYTES = 20 + SEAL_BYTES;

/** Caps the decompressed output. No reader requests more than this before validating it. */
const MAX_DECOMPRESSED_BYTES = 0x10_0000;

export class CompressedSnapshotTarget implements FuzzTarget {
  readonly name = 'packed';
  readonly isFramed = false;
  readonly seeds: readonly FuzzInput[];

  /** @param files snapshots that Apache ZooKeeper compressed with gzip and Snappy */
  constructor(files: { readonly gz: Buffer; readonly snappy: Buffer }) {
    this.seeds = [files.snappy, files.gz].map((body, chunkSeed) => ({ frames: [{ body, length: null }], chunkSeed }));
  }

  /** The frames form the file. */
  async run({ frames }: FuzzInput): Promise<string> {
    const file = bufferSource('snapshot.1', Buffer.concat(frames.map(({ body }) => body)));
    const [compression, source] = [detectCompression(file), decompress(file)];
    const chunk = Buffer.alloc(0x1000);
    let position = 0;
    for (let read = -1; read !== 0 && position < MAX_DECOMPRESSED_BYTES; position += read)
      read = source.read(chunk, position);
    return `${compression}: ${position === 0 ? 'no output' : position < SEED_DECOMPRESSED_BYTES ? 'partial output' : 'full output or more'}`;
  }
}

/** The uncompressed size of the seed inputs. */
const SEED_DECOMPRESSED_BYTES = 2012;
