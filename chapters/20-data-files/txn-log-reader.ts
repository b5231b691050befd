/**
 * Reads a transaction log sequentially and reports how it ends.
 *
 * Invariants: an entry is returned only after its checksum has been verified. No entry after an invalid one is
 * returned. A valid entry that follows an invalid one is never discarded silently.
 *
 * This is stricter than Apache's reader, which treats a missing 'B' or a length of 0 as the end of the log without
 * looking further. It therefore drops acknowledged transactions if such a byte is corrupted in the middle of a file.
 */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive, DEFAULT_MAX_ELEMENT_BYTES } from '#04-serialization/binary-archive.js';
import { hex, NO_ZXID } from '#06-network-protocol/ids.js';
import { readTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { REPAIR_ADVICE } from '#20-data-files/io/repair-advice.js';
import { corruptLogError, TxnLogError, toUnreadableTxnError } from '#20-data-files/io/txn-log-error.js';
import { classifyTail, hasUnwrittenSector, type LogTail } from '#20-data-files/torn-tail.js';
import {
  END_OF_ENTRY,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  FILE_HEADER_BYTES,
  type NoEntryReason,
  TXN_LOG_MAGIC,
  txnLogHeader,
} from '#20-data-files/txn-log-format.js';

export interface TxnLogEntry {
  readonly transaction: Transaction;
  /** The entry's byte range in the file. */
  readonly startBytes: number;
  readonly endBytes: number;
}

export interface TxnLogEnd {
  /**
   * - `padding`: a length of 0, as throughout the preallocated region.
   * - `end-of-file`: the file ends exactly after an entry.
   * - `partial-entry`: the last entry is incomplete.
   * - `torn-entry`: an entry was only partly written, and `onTornTail: 'cut'` allows discarding it and what follows.
   * - `torn-batch`: like `torn-entry`, but valid entries follow. The usual cause is a power loss. Very rarely it is a
   *   flipped bit in an entry whose data has a long run of zeros, so keep a copy of the truncated bytes.
   * - `no-header`: power was lost after the file was created and before its header was written. Delete the file.
   */
  readonly reason: 'padding' | 'end-of-file' | 'partial-entry' | 'torn-entry' | 'torn-batch' | 'no-header';
  /** The end offset of the last valid entry, or 0 if the header is missing. */
  readonly endBytes: number;
  /**
   * False if only zeros follow `endBytes`. If true, truncate the file to `endBytes` before appending to it or to a
   * later log. Otherwise leftover bytes could end up directly after a new entry and be read as the next one.
   */
  readonly needsTruncation: boolean;
}

export interface TxnLogOptions {
  /** The maximum accepted body length. Default: twice `jute.maxbuffer`, as in Apache. */
  readonly maxEntryBytes?: number;
  /** Whether this is the newest log, the only one that can have a torn tail. Default: false. */
  readonly isLastLog?: boolean;
  /**
   * How to handle an entry in the newest log that a power loss may have left incomplete, as defined in torn-tail.ts.
   * Default: `error`, which is Apache's behavior.
   */
  readonly onTornTail?: 'error' | 'cut';
  /**
   * Whether to verify that the padding is all zeros, which takes tens of milliseconds for 64 MiB. Keep it on for
   * recovery, and turn it off when rereading a log, for example to sync a learner. Default: true.
   */
  readonly checkPadding?: boolean;
}

/**
 * Opens a log for reading.
 *
 *     const log = readTxnLog(file, { isLastLog: true });
 *     for (const { transaction } of log) apply(transaction);
 *     if (log.end.needsTruncation) file.truncate(log.end.endBytes);
 *
 * @throws {TxnLogError} with the reason `not-a-log` if the header is invalid
 */
export function readTxnLog(source: ByteSource, options: TxnLogOptions = {}): TxnLogReader {
  return new TxnLogReader(source, options);
}

// ----------------------------------------------------------------------------------------------- single entries

/**
 * Validates the entry at `startBytes`, which consists of a checksum (8 bytes), a length (4 bytes), the body and an end
 * marker. A valid entry is left in `window` for the caller to decode.
 * @returns the entry's end offset, or the reason why there is no valid entry
 * @lab 20.1
 */
export function findEntryEnd(window: ByteWindow, startBytes: number, maxBodyBytes: number): number | NoEntryReason {
  const available = window.ensure(startBytes, ENTRY_PREFIX_BYTES);
  if (available === 0) return 'end-of-file';
  if (available < ENTRY_PREFIX_BYTES) return 'partial-entry';
  const bodyBytes = window.memory.readInt32BE(startBytes - window.baseBytes + 8);
  // The file is preallocated with zeros, and no real body is empty.
  if (bodyBytes === 0) return 'padding';
  // The checksum does not cover the length, so a flipped bit could otherwise cause a huge allocation.
  if (bodyBytes < 0 || bodyBytes > maxBodyBytes) return 'unreasonable-length';
  const entryBytes = bodyBytes + ENTRY_OVERHEAD_BYTES;
  if (window.ensure(startBytes, entryBytes) < entryBytes) return 'partial-entry';
  // `ensure` may have moved the window.
  const { memory } = window;
  const at = startBytes - window.baseBytes;
  const bodyEnd = at + ENTRY_PREFIX_BYTES + bodyBytes;
  if (memory[bodyEnd] !== END_OF_ENTRY) return 'partial-entry';
  // Adler-32 fills only the lower half of the 64-bit field.
  const hasValidChecksum =
    memory.readUInt32BE(at) === 0 && memory.readUInt32BE(at + 4) === adler32(memory, at + ENTRY_PREFIX_BYTES, bodyEnd);
  return hasValidChecksum ? startBytes + entryBytes : 'checksum';
}

/**
 * Zoowalk only: decides whether an offset without a valid entry is the end of the log or corruption, from the bytes
 * that follow it (`tail`). A write that a power loss interrupted was never acknowledged and can be discarded. An entry
 * that was damaged later may have been acknowledged, and discarding it would lose that write.
 * @param mayTruncate whether this is the newest log and the server may truncate what a power loss left incomplete
 * @param isSectorUnwritten whether a sector between this offset and the next valid entry was never written
 * @returns null for corruption
 * @lab 20.2
 */
export function classifyLogEnd(
  stopReason: Exclude<NoEntryReason, 'end-of-file'>,
  tail: LogTail,
  mayTruncate: boolean,
  isSectorUnwritten: (nextEntryBytes: number) => boolean,
): TxnLogEnd['reason'] | null {
  if (tail.kind === 'clean') return 'padding';
  if (tail.kind === 'torn') {
    // No valid entry follows. A visibly incomplete entry ends the log, but one that looks complete needs `mayTruncate`.
    if (stopReason === 'padding' || stopReason === 'partial-entry') return stopReason;
    return mayTruncate ? 'torn-entry' : null;
  }
  // A later valid entry suggests that this one was once complete, unless the disk wrote a batch's sectors out of order.
  return mayTruncate && tail.kind === 'entries-follow' && isSectorUnwritten(tail.entryBytes) ? 'torn-batch' : null;
}

// ------------------------------------------------------------------------------------------- sequential reading

/** @apache server.persistence.FileTxnLog.FileTxnIterator */
export class TxnLogReader implements Iterable<TxnLogEntry> {
  private readonly source: ByteSource;
  private readonly window: ByteWindow;
  private readonly body: BinaryInputArchive;
  private readonly maxEntryBytes: number;
  private readonly checkPadding: boolean;
  private readonly mayTruncate: boolean;
  private readonly isLastLog: boolean;
  /** The start offset of the next entry. */
  private offset = FILE_HEADER_BYTES;
  /** The zxid of the last entry returned. */
  private lastZxid = NO_ZXID;
  private logEnd: TxnLogEnd | null = null;

  constructor(source: ByteSource, options: TxnLogOptions) {
    this.source = source;
    this.window = new ByteWindow(source);
    this.maxEntryBytes = options.maxEntryBytes ?? DEFAULT_MAX_ELEMENT_BYTES;
    this.body = new BinaryInputArchive(this.window.memory, 0, 0, this.maxEntryBytes);
    this.checkPadding = options.checkPadding ?? true;
    this.isLastLog = options.isLastLog ?? false;
    this.mayTruncate = this.isLastLog && options.onTornTail === 'cut';
    this.readHeader();
  }

  /**
   * How the log ended. Available once `next` has returned null.
   * @throws {Error} if the log has not been read to its end
   */
  get end(): TxnLogEnd {
    if (!this.logEnd) throw new Error(`${this.source.path} was not read to its end`);
    return this.logEnd;
  }

  *[Symbol.iterator](): Generator<TxnLogEntry, void, undefined> {
    for (let entry = this.next(); entry; entry = this.next()) yield entry;
  }

  /**
   * Returns the next entry, or null at the end of the log, after which `end` says how it ended.
   * @throws {TxnLogError} if the log is corrupt, or a valid entry cannot be deserialized
   * @lab 20.3
   */
  next(): TxnLogEntry | null {
    if (this.logEnd) return null;
    const startBytes = this.offset;
    const endBytes = findEntryEnd(this.window, startBytes, this.maxEntryBytes);
    if (typeof endBytes !== 'number') {
      this.logEnd = this.resolveEnd(endBytes);
      return null;
    }
    const transaction = this.readTransactionAt(startBytes, endBytes);
    // Advance only now, so that a caller that catches an error cannot skip a transaction.
    this.offset = endBytes;
    this.lastZxid = transaction.header.zxid;
    return { transaction, startBytes, endBytes };
  }

  /**
   * Determines how the log ends at `offset`, where there is no valid entry, by examining the rest of the file.
   * @throws {TxnLogError} if the log is corrupt
   * @lab 20.4
   */
  private resolveEnd(stopReason: NoEntryReason): TxnLogEnd {
    const endBytes = this.offset;
    if (stopReason === 'end-of-file') return { reason: stopReason, endBytes, needsTruncation: false };
    // The padding can be 64 MiB long. If it is not read, it is not known to be all zeros, hence `needsTruncation`.
    if (stopReason === 'padding' && !this.checkPadding) return { reason: stopReason, endBytes, needsTruncation: true };
    const tail = classifyTail(this.source, endBytes, this.maxEntryBytes, this.lastZxid);
    const reason = classifyLogEnd(stopReason, tail, this.mayTruncate, (next) =>
      hasUnwrittenSector(this.source, endBytes, next),
    );
    if (reason === null) throw corruptLogError(this.source.path, this.window, endBytes, stopReason, tail);
    return { reason, endBytes, needsTruncation: tail.kind !== 'clean' };
  }

  /** @throws {TxnLogError} if the transaction cannot be deserialized, presumably because a newer version wrote it */
  private readTransactionAt(startBytes: number, endBytes: number): Transaction {
    const { memory, baseBytes } = this.window;
    this.body.reset(memory, startBytes - baseBytes + ENTRY_PREFIX_BYTES, endBytes - baseBytes - 1);
    try {
      return readTransaction(this.body);
    } catch (error) {
      throw toUnreadableTxnError(error, this.source.path, startBytes);
    }
  }

  private readHeader(): void {
    const { path } = this.source;
    const available = Math.min(this.window.ensure(0, FILE_HEADER_BYTES), FILE_HEADER_BYTES);
    const header = this.window.memory.subarray(0, available);
    if (available === FILE_HEADER_BYTES && header.readInt32BE(0) === TXN_LOG_MAGIC) return;
    if (this.isLastLog && (available === 0 || (this.mayTruncate && this.isHeaderUnwritten(header)))) {
      this.logEnd = { reason: 'no-header', endBytes: 0, needsTruncation: true };
      return;
    }
    const problem =
      available < FILE_HEADER_BYTES
        ? `has only ${available} bytes`
        : `starts with 0x${hex(BigInt(header.readUInt32BE(0)))} instead of 0x${hex(BigInt(TXN_LOG_MAGIC))} (ZKLG)`;
    throw new TxnLogError(
      'not-a-log',
      path,
      0,
      `${path} is not a transaction log: it ${problem}. If no server wrote it, move it out of the directory. ${REPAIR_ADVICE}`,
    );
  }

  /**
   * Whether power was lost before the header was completely written: it is correct up to some byte, and all zeros from
   * there on.
   * @param header the first 16 bytes of the file, or the entire file if it is shorter
   * @lab 20.5
   */
  private isHeaderUnwritten(header: Buffer): boolean {
    const expected = txnLogHeader();
    const firstMismatch = header.findIndex((byte, i) => byte !== expected[i]);
    if (firstMismatch >= 0 && header.subarray(firstMismatch).some((byte) => byte !== 0)) return false;
    // Such a file is deleted, so make sure that it holds no valid entry.
    const tail = classifyTail(this.source, header.length, this.maxEntryBytes, this.lastZxid);
    return tail.kind === 'clean' || tail.kind === 'torn';
  }
}
