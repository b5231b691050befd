/**
 * Moves through a transaction log by its entry headers, without verifying or decoding the entries. This is how a reader
 * seeks to a zxid. Binary search is not an option: node data can imitate a log entry, so the only trustworthy entry
 * boundaries are those reached from the start of the file, or recorded by its writer.
 */
import { Buffer } from 'node:buffer';
import type { ByteRange, Disk } from '#00-introduction/world.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import {
  END_OF_ENTRY,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  FILE_HEADER_BYTES,
  MIN_BODY_BYTES,
} from '#20-data-files/txn-log-format.js';

/** Large, because each read takes several turns of the event loop, and those are slow on a busy server. */
const WINDOW_BYTES = 0x40_0000;
/** Offsets from the start of an entry. */
const CHECKSUM_OFFSET = 4;
const LENGTH_OFFSET = 8;
const ZXID_OFFSET = ENTRY_PREFIX_BYTES + 12;
const HEADER_BYTES = ZXID_OFFSET + 8;

export class TxnLogCursor {
  /** The position of the current entry in the file. */
  startBytes: number;
  endBytes: number;
  /** Whether `next` stopped at something other than padding or the end of the file. */
  isCorrupt = false;
  private readonly disk: Disk;
  private readonly path: string;
  private readonly maxBodyBytes: number;
  /** The buffered part of the file, and its offset. */
  private window: Buffer = Buffer.alloc(0);
  private windowStartBytes = 0;

  /** @param firstEntryBytes the position of the entry that `next` moves to first */
  constructor(disk: Disk, path: string, maxBodyBytes: number, firstEntryBytes = FILE_HEADER_BYTES) {
    this.startBytes = firstEntryBytes;
    this.endBytes = firstEntryBytes;
    this.disk = disk;
    this.path = path;
    this.maxBodyBytes = maxBodyBytes;
  }

  /** The zxid of the current entry. Valid after `next` has returned true. */
  get zxid(): Zxid {
    return zxid(this.window.readBigInt64BE(this.startBytes - this.windowStartBytes + ZXID_OFFSET));
  }

  /**
   * Skips ahead so that `next` moves to the last entry at or before `target`, if there is one. A log can have millions of
   * entries, so this loop compares epochs and counters as numbers and allocates no bigints.
   */
  async seek(target: Zxid): Promise<void> {
    const [targetEpoch, targetCounter] = [Number(target >> 32n), Number(target & 0xffff_ffffn)];
    let foundBytes = this.endBytes;
    while (this.nextInMemory() || (await this.next())) {
      const at = this.startBytes - this.windowStartBytes + ZXID_OFFSET;
      const epoch = this.window.readInt32BE(at);
      if (epoch > targetEpoch || (epoch === targetEpoch && this.window.readUInt32BE(at + 4) > targetCounter)) break;
      foundBytes = this.startBytes;
    }
    this.endBytes = foundBytes;
    this.isCorrupt = false;
  }

  /** @returns false if there is no further entry @throws {DiskError} (as a rejection) */
  async next(): Promise<boolean> {
    if (this.nextInMemory()) return true;
    const startBytes = this.endBytes;
    this.window = await this.disk.readFileAsync(this.path, { startBytes, endBytes: startBytes + WINDOW_BYTES });
    this.windowStartBytes = startBytes;
    if (this.nextInMemory()) return true;
    this.isCorrupt = this.window.subarray(0, HEADER_BYTES).some((byte) => byte !== 0);
    return false;
  }

  /** The fast path of `next`, without a promise. @returns false if the next entry is not in the window */
  nextInMemory(): boolean {
    const at = this.endBytes - this.windowStartBytes;
    if (at < 0 || at + HEADER_BYTES > this.window.length) return false;
    const bodyBytes = this.window.readInt32BE(at + LENGTH_OFFSET);
    if (bodyBytes < MIN_BODY_BYTES || bodyBytes > this.maxBodyBytes) return false;
    this.startBytes = this.endBytes;
    this.endBytes += bodyBytes + ENTRY_OVERHEAD_BYTES;
    return true;
  }
}

/** A serialized transaction inside a larger buffer. A `Buffer` per transaction would be larger than most transactions. */
export class StoredTxn {
  readonly zxid: Zxid;
  private readonly memory: Buffer;
  private readonly start: number;
  private readonly end: number;

  constructor(id: Zxid, memory: Buffer, start: number, end: number) {
    this.zxid = id;
    this.memory = memory;
    this.start = start;
    this.end = end;
  }

  get bytes(): Buffer {
    return this.memory.subarray(this.start, this.end);
  }
}

/**
 * Reads the entries between two positions that a cursor has found, and verifies their checksums.
 * @returns null if an entry is corrupt
 */
export async function readEntries(disk: Disk, path: string, range: ByteRange): Promise<StoredTxn[] | null> {
  const memory = await disk.readFileAsync(path, range);
  const sizeBytes = memory.length;
  if (sizeBytes < range.endBytes - range.startBytes) return null;
  const view = new DataView(memory.buffer, memory.byteOffset, sizeBytes);
  const txns: StoredTxn[] = [];
  for (let at = 0; at < sizeBytes;) {
    if (at + HEADER_BYTES > sizeBytes) return null;
    const start = at + ENTRY_PREFIX_BYTES;
    const end = start + view.getUint32(at + LENGTH_OFFSET);
    if (memory[end] !== END_OF_ENTRY || adler32(memory, start, end) !== view.getUint32(at + CHECKSUM_OFFSET))
      return null;
    txns.push(new StoredTxn(zxid(view.getBigInt64(at + ZXID_OFFSET)), memory, start, end));
    at = end + 1;
  }
  return txns;
}
