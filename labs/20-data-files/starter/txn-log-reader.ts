/**
 * Reads a transaction log sequentially and reports how it ends.
 *
 * Invariants: an entry is returned only after its checksum has been verified. No entry after an invalid one is
 * returned. A valid entry that follows an invalid one is never discarded silently.
 *
 * This is stricter than Apache's reader, which treats a missing 'B' or a length of 0 as the end of the log without
 * looking further. It therefore drops acknowledged transactions if such a byte is corrupted in the middle of a file.
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
 * Validates the entry that should start at `startBytes`. The header comment of txn-log-format.ts defines the layout,
 * and `NoEntryReason` defines the failures. If several apply, the one that is evident earliest in the file wins: an
 * incomplete prefix, the length, a missing or wrong closing byte, and only then the checksum.
 *
 * `window.ensure(startBytes, bytes)` loads part of the file into `window.memory`, after which the byte at `startBytes`
 * has the index `startBytes - window.baseBytes`. It returns the number of bytes available from there, which is less
 * than `bytes` only at the end of the file. Each call may replace `window.memory`, change `window.baseBytes` and
 * discard earlier bytes. `readTransactionAt` and `corruptLogError` expect to find the entry still in the window.
 * @param maxBodyBytes the maximum accepted body length; never request a longer body from the window
 * @returns the entry's end offset if it is valid, including all 64 bits of its checksum; otherwise the reason it is not
 * @lab 20.1
 */
export function findEntryEnd(window: ByteWindow, startBytes: number, maxBodyBytes: number): number | NoEntryReason {
  throw new Error('lab 20.1 is not written yet: findEntryEnd');
}

/**
 * Decides whether an offset without a valid entry is the end of the log or corruption. The result depends on
 * `tail.kind`, which describes the bytes from that offset to the end of the file:
 *
 * - `clean` (only zeros): the result is `padding`, whatever `stopReason` is.
 * - `torn` (nonzero bytes, but no valid entry): an interrupted write. For `padding` and `partial-entry`, the result is
 *   `stopReason` itself. An entry that looks written but is invalid is a `torn-entry` if truncation is allowed, and
 *   corruption otherwise.
 * - `entries-follow`: a `torn-batch` if truncation is allowed and a sector before the next valid entry was never
 *   written. Otherwise it is corruption, because the entry was once complete and may have been acknowledged.
 * - `undecided`: corruption, because a torn write cannot be confirmed.
 * @param mayTruncate whether this is the newest log and the server may truncate what a power loss left incomplete
 * @param isSectorUnwritten whether a sector between this offset and the next valid entry was never written; reads the
 * file
 * @returns null for corruption
 * @lab 20.2
 */
export function classifyLogEnd(
  stopReason: Exclude<NoEntryReason, 'end-of-file'>,
  tail: LogTail,
  mayTruncate: boolean,
  isSectorUnwritten: (nextEntryBytes: number) => boolean,
): TxnLogEnd['reason'] | null {
  throw new Error('lab 20.2 is not written yet: classifyLogEnd');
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
   * Returns the next entry, or null at the end of the log and on every later call. It never returns an entry that
   * follows an invalid one: after an error, calling it again throws the same error.
   *
   * Once it has returned null, `logEnd` says how the log ends. The constructor sets `logEnd` if the header is missing.
   * @throws {TxnLogError} if the log is corrupt, or if `readTransactionAt` cannot deserialize a valid entry
   * @lab 20.3
   */
  next(): TxnLogEntry | null {
    throw new Error('lab 20.3 is not written yet: TxnLogReader.next');
  }

  /**
   * Determines how the log ends at `offset`, where there is no valid entry, by the rules of `classifyLogEnd`. A later
   * entry counts as valid only if it is within `maxEntryBytes` and newer than the last entry returned. The rest of the
   * file may be 64 MiB long, so reading it is the cost that matters.
   *
   * `needsTruncation` is false only if the rest of the file is known to be empty or all zeros. At the end of the file
   * there is no rest. If `checkPadding` is off, the bytes after a length of 0 are not examined.
   * @throws {TxnLogError} if the log is corrupt; create the error with `corruptLogError`
   * @lab 20.4
   */
  private resolveEnd(stopReason: NoEntryReason): TxnLogEnd {
    throw new Error('lab 20.4 is not written yet: TxnLogReader.resolveEnd');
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
   * Whether power was lost before the header was completely written. That is the case if the header is correct up to
   * some byte and all zeros from there on, and it is certain that no valid entry follows it. Such a file is deleted
   * with all of its contents.
   * @param header the first 16 bytes of the file, or the entire file if it is shorter
   * @lab 20.5
   */
  private isHeaderUnwritten(header: Buffer): boolean {
    throw new Error('lab 20.5 is not written yet: TxnLogReader.isHeaderUnwritten');
  }
}
