/**
 * Reads a transaction log from front to back, and says how it ended.
 *
 * Invariants: an entry is given out only after its checksum held. Nothing is given out after a bad entry. What a log
 * holds after its last entry is never passed over in silence when it holds a whole entry.
 *
 * Where this is stricter than Apache's reader: that one takes a missing 'B', or a length of 0, for the end of the log
 * without looking further, and so drops acknowledged transactions when one such byte goes bad in the middle of a file.
 */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive, DEFAULT_MAX_ELEMENT_BYTES } from '#04-serialization/binary-archive.js';
import { hex, NO_ZXID } from '#06-network-protocol/ids.js';
import { readTransaction, type Transaction } from '#06-network-protocol/txn.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { classifyTail, hasUnwrittenSector, type LogTail } from '#20-data-files/torn-tail.js';
import { corruptLogError, TxnLogError, toUnreadableTxnError } from '#20-data-files/txn-log-error.js';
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
  /** Where the entry lies in the file. */
  readonly startBytes: number;
  readonly endBytes: number;
}

export interface TxnLogEnd {
  /**
   * - `padding`: a length of 0, as everywhere in the preallocated part
   * - `end-of-file`: the file ends with an entry
   * - `partial-entry`: the last entry was not written to its end
   * - `torn-entry`: an entry was not written whole, and `onTornTail: 'cut'` allows to pass over it and what follows
   * - `torn-batch`: the same, and whole entries follow. A power cut leaves that, and very seldom a disk that lost a bit of
   *   an entry with long zeros in its data: keep a copy of what you cut
   * - `no-header`: the file was made and nothing was written before the power went; remove it
   */
  readonly reason: 'padding' | 'end-of-file' | 'partial-entry' | 'torn-entry' | 'torn-batch' | 'no-header';
  /** The offset after the last whole entry; 0 when not even the header is there. */
  readonly endBytes: number;
  /**
   * False when nothing but zeros follows `endBytes`. When true, truncate the file to `endBytes` before appending to it
   * or to a later log: otherwise a leftover may one day stand right behind a new entry and be read as one.
   */
  readonly needsTruncation: boolean;
}

export interface TxnLogOptions {
  /** The longest body that is believed. Default: twice `jute.maxbuffer`, as Apache's. */
  readonly maxEntryBytes?: number;
  /** No log with a higher zxid in its name exists. Only such a file can have a torn tail. Default: false. */
  readonly isLastLog?: boolean;
  /**
   * What to do about an entry of the last log that a power cut may have left unfinished: torn-tail.ts says which those
   * are. `error` is what Apache does. Default: `error`.
   */
  readonly onTornTail?: 'error' | 'cut';
  /**
   * Look whether the padding is really empty. It costs tens of milliseconds for 64 MiB. Leave it on where the server starts; turn
   * it off where a log is only read again, such as for a learner. Default: true.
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
 * @throws {TxnLogError} not-a-log
 */
export function readTxnLog(source: ByteSource, options: TxnLogOptions = {}): TxnLogReader {
  return new TxnLogReader(source, options);
}

// ----------------------------------------------------------------------------------------------- one place

/**
 * Looks at a place where an entry should begin. The head of txn-log-format.ts says what an entry is. Its parts are looked at in
 * their order, and the first that is wrong counts.
 *
 * `window.ensure(startBytes, bytes)` brings a piece of the file into `window.memory`: the byte at `startBytes` is then at the
 * index `startBytes - window.baseBytes`. It tells how many bytes there are from there on: fewer than `bytes` only where the
 * file ends. Each call may put other memory there, and everything to another place in it.
 * @param maxBodyBytes a longer body is not believed, and never asked for
 * @returns where the entry ends, if it is whole, to the last of its 64 bits of checksum
 * @lab 20.1
 */
export function findEntryEnd(window: ByteWindow, startBytes: number, maxBodyBytes: number): number | NoEntryReason {
  const available = window.ensure(startBytes, ENTRY_PREFIX_BYTES);
  if (available === 0) return 'end-of-file';
  if (available < ENTRY_PREFIX_BYTES) return 'partial-entry';
  const bodyBytes = window.memory.readInt32BE(startBytes - window.baseBytes + 8);
  if (bodyBytes === 0) return 'padding';
  if (bodyBytes < 0 || bodyBytes > maxBodyBytes) return 'unreasonable-length';
  const entryBytes = bodyBytes + ENTRY_OVERHEAD_BYTES;
  if (window.ensure(startBytes, entryBytes) < entryBytes) return 'partial-entry';
  const { memory } = window;
  const at = startBytes - window.baseBytes;
  const bodyEnd = at + ENTRY_PREFIX_BYTES + bodyBytes;
  if (memory[bodyEnd] !== END_OF_ENTRY) return 'partial-entry';
  const hasValidChecksum =
    memory.readUInt32BE(at) === 0 && memory.readUInt32BE(at + 4) === adler32(memory, at + ENTRY_PREFIX_BYTES, bodyEnd);
  return hasValidChecksum ? startBytes + entryBytes : 'checksum';
}

/**
 * Says how a log has ended at a place where no whole entry is; or that it has not ended there, but is damaged. What lies from
 * there to the end of the file decides:
 *
 * - `clean`, only zeros: it is padding, whatever was found.
 * - `firstMismatch`, something, and no whole entry: a write that was cut short. Padding and partial entries are called what they were
 *   found as. What looks written and is wrong is a `torn-entry`, and damage for everybody who must not cut.
 * - `entries-follow`: a `torn-batch` for who may cut, if a sector before the next entry was never written. Otherwise what lies
 *   here was whole once, and somebody relies on it.
 * - `undecided`: damage, since nobody can tell.
 * @param mayTruncate whether it is the last log, and the server may cut off what a power cut has left
 * @param lacksSector whether a sector between here and the next whole entry was never written; it reads the file
 * @returns null for damage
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
    if (stopReason === 'padding' || stopReason === 'partial-entry') return stopReason;
    return mayTruncate ? 'torn-entry' : null;
  }
  return mayTruncate && tail.kind === 'entries-follow' && isSectorUnwritten(tail.entryBytes) ? 'torn-batch' : null;
}

// ------------------------------------------------------------------------------------------- from front to back

/** @apache server.persistence.FileTxnLog.FileTxnIterator */
export class TxnLogReader implements Iterable<TxnLogEntry> {
  private readonly source: ByteSource;
  private readonly window: ByteWindow;
  private readonly body: BinaryInputArchive;
  private readonly maxEntryBytes: number;
  private readonly checkPadding: boolean;
  private readonly mayTruncate: boolean;
  private readonly isLastLog: boolean;
  /** Where the next entry begins. */
  private offset = FILE_HEADER_BYTES;
  /** Of the last entry that was given out. */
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
   * How the log ended. Known once `next` has returned null.
   * @throws {Error} the log was not read to its end
   */
  get end(): TxnLogEnd {
    if (!this.logEnd) throw new Error(`${this.source.path} was not read to its end`);
    return this.logEnd;
  }

  *[Symbol.iterator](): Generator<TxnLogEntry, void, undefined> {
    for (let entry = this.next(); entry; entry = this.next()) yield entry;
  }

  /**
   * The next entry, or null at the end of the log, also when somebody asks again. Nothing behind a bad place is ever given out:
   * who asks again after an error gets it again.
   *
   * `findEntryEnd` finds the entry at `offset`, `readTransactionAt` reads it, and `resolveEnd` says how the log has `logEnd`.
   * @throws {TxnLogError} the log is damaged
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
    this.offset = endBytes;
    this.lastZxid = transaction.header.zxid;
    return { transaction, startBytes, endBytes };
  }

  /**
   * The end of the log, at `offset`, where no whole entry is. `classifyTail` looks at the rest of the file, and knows by
   * `lastZxid` what is older than the last entry; then `classifyLogEnd` decides. `lacksSector` reads sectors between two places.
   *
   * The rest need not be cut only where it is known to be empty. At the end of the file there is none. Without `checkPadding`
   * nobody looks at what follows a length of 0.
   * @throws {TxnLogError} it is damage: `corruptLogError` makes the error
   * @lab 20.4
   */
  private resolveEnd(stopReason: NoEntryReason): TxnLogEnd {
    const endBytes = this.offset;
    if (stopReason === 'end-of-file') return { reason: stopReason, endBytes, needsTruncation: false };
    if (stopReason === 'padding' && !this.checkPadding) return { reason: stopReason, endBytes, needsTruncation: true };
    const tail = classifyTail(this.source, endBytes, this.maxEntryBytes, this.lastZxid);
    const reason = classifyLogEnd(stopReason, tail, this.mayTruncate, (next) =>
      hasUnwrittenSector(this.source, endBytes, next),
    );
    if (reason === null) throw corruptLogError(this.source.path, this.window, endBytes, stopReason, tail);
    return { reason, endBytes, needsTruncation: tail.kind !== 'clean' };
  }

  /** @throws {TxnLogError} a newer version has written it */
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
        : `begins with 0x${hex(BigInt(header.readUInt32BE(0)))} and not with 0x${hex(BigInt(TXN_LOG_MAGIC))} (ZKLG)`;
    throw new TxnLogError(
      'not-a-log',
      path,
      0,
      `${path} is no transaction log: it ${problem}. If no server wrote to it, move it out of the folder. If it is the ` +
        'newest log and the machine lost power while the file was being made, nothing is lost by removing it.',
    );
  }

  /**
   * Whether the power went before the header was written whole: it is right up to some byte, from there on it has zeros, and
   * no whole entry comes behind it, as far as anybody can tell. Such a file is removed with all that is in it.
   * @param header the first 16 bytes of the file, or as many as there are
   * @lab 20.5
   */
  private isHeaderUnwritten(header: Buffer): boolean {
    const expected = txnLogHeader();
    const firstMismatch = header.findIndex((byte, i) => byte !== expected[i]);
    if (firstMismatch >= 0 && header.subarray(firstMismatch).some((byte) => byte !== 0)) return false;
    const tail = classifyTail(this.source, header.length, this.maxEntryBytes, this.lastZxid);
    return tail.kind === 'clean' || tail.kind === 'torn';
  }
}
