/**
 * Moves through a transaction log by its entry headers, without verifying or decoding the entries. This is how a reader
 * seeks to a zxid. Binary search is not an option: node data can imitate a log entry, so the only trustworthy entry
 * boundaries are those reached from the start of the file, or recorded by its writer.
 */
import type { Buffer } from 'node:buffer';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { adler32 } from '#20-data-files/adler32.js';
import { type ByteSource, ByteWindow } from '#20-data-files/byte-source.js';
import {
  END_OF_ENTRY,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  FILE_HEADER_BYTES,
  MIN_BODY_BYTES,
} from '#20-data-files/txn-log-format.js';

/** Small enough that most of a large entry is never read. */
const WINDOW_BYTES = 0x1_0000;
/** Offsets from the start of an entry. */
const CHECKSUM_AT = 4;
const LENGTH_AT = 8;
const ZXID_AT = ENTRY_PREFIX_BYTES + 12;
const HEADER_BYTES = ZXID_AT + 8;

export class TxnLogCursor {
  /** The position of the current entry in the file. */
  startBytes: number;
  endBytes: number;
  /** Whether `next` stopped at something other than padding or the end of the file. */
  isCorrupt = false;
  private readonly source: ByteSource;
  private window: ByteWindow;
  private readonly maxBodyBytes: number;

  /** @param firstEntryBytes the position of the entry that `next` moves to first */
  constructor(source: ByteSource, maxBodyBytes: number, firstEntryBytes = FILE_HEADER_BYTES) {
    this.startBytes = firstEntryBytes;
    this.endBytes = firstEntryBytes;
    this.source = source;
    this.window = new ByteWindow(source, WINDOW_BYTES);
    this.maxBodyBytes = maxBodyBytes;
  }

  /** Of the current entry. Valid after `next` has returned true. */
  get zxid(): Zxid {
    return zxid(this.window.view.getBigInt64(this.startBytes - this.window.baseBytes + ZXID_AT));
  }

  /**
   * Skips ahead so that `next` moves to the last entry at or before `target`, if there is one. A log can have millions of
   * entries, so this loop compares epochs and counters as numbers and allocates no bigints.
   */
  seek(target: Zxid): void {
    const [targetEpoch, targetCounter] = [Number(target >> 32n), Number(target & 0xffff_ffffn)];
    let foundBytes = this.endBytes;
    while (this.next()) {
      const { view, baseBytes } = this.window;
      const at = this.startBytes - baseBytes + ZXID_AT;
      const epoch = view.getInt32(at);
      if (epoch > targetEpoch || (epoch === targetEpoch && view.getUint32(at + 4) > targetCounter)) break;
      foundBytes = this.startBytes;
    }
    this.endBytes = foundBytes;
    this.isCorrupt = false;
    // A window cannot slide backward.
    this.window = new ByteWindow(this.source, WINDOW_BYTES);
  }

  /** @returns false if there is no further entry */
  next(): boolean {
    const { window, endBytes: startBytes } = this;
    const available = Math.min(window.ensure(startBytes, HEADER_BYTES), HEADER_BYTES);
    const at = startBytes - window.baseBytes;
    const bodyBytes = available === HEADER_BYTES ? window.view.getInt32(at + LENGTH_AT) : 0;
    if (bodyBytes < MIN_BODY_BYTES || bodyBytes > this.maxBodyBytes) {
      this.isCorrupt = window.memory.subarray(at, at + available).some((byte) => byte !== 0);
      return false;
    }
    this.startBytes = startBytes;
    this.endBytes = startBytes + bodyBytes + ENTRY_OVERHEAD_BYTES;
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
export function readEntries(source: ByteSource, startBytes: number, endBytes: number): StoredTxn[] | null {
  const window = new ByteWindow(source, endBytes - startBytes);
  const sizeBytes = window.ensure(startBytes, endBytes - startBytes);
  if (sizeBytes < endBytes - startBytes) return null;
  const { memory, view } = window;
  const txns: StoredTxn[] = [];
  for (let at = 0; at < sizeBytes; ) {
    if (at + HEADER_BYTES > sizeBytes) return null;
    const start = at + ENTRY_PREFIX_BYTES;
    const end = start + view.getUint32(at + LENGTH_AT);
    if (memory[end] !== END_OF_ENTRY || adler32(memory, start, end) !== view.getUint32(at + CHECKSUM_AT)) return null;
    txns.push(new StoredTxn(zxid(view.getBigInt64(at + ZXID_AT)), memory, start, end));
    at = end + 1;
  }
  return txns;
}
