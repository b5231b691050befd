/** The errors for corrupt or unreadable transaction logs, with advice on how to recover. */
import { ArchiveError } from '#04-serialization/binary-archive.js';
import { TxnError } from '#06-network-protocol/transactions/txn.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import type { ByteWindow } from '#20-data-files/io/byte-source.js';
import { REPAIR_ADVICE } from '#20-data-files/io/repair-advice.js';
import type { LogTail } from '#20-data-files/torn-tail.js';
import { ENTRY_PREFIX_BYTES, type NoEntryReason } from '#20-data-files/txn-log-format.js';

/** A log that cannot be read to its end. The message gives the location, the cause and the remedy. */
export class TxnLogError extends Error {
  override readonly name = 'TxnLogError';
  readonly reason: 'not-a-log' | 'checksum' | 'unreasonable-length' | 'entries-follow' | 'unreadable-transaction';
  readonly path: string;
  /** The start offset of the invalid entry. */
  readonly offsetBytes: number;
  constructor(reason: TxnLogError['reason'], path: string, offsetBytes: number, message: string) {
    super(message);
    this.reason = reason;
    this.path = path;
    this.offsetBytes = offsetBytes;
  }
}

/**
 * Converts a deserialization error into a `TxnLogError`, for an entry whose transaction this version does not support.
 * The operations of a multi are deserialized lazily, so this can also happen when one is applied or printed.
 * @returns any other error unchanged
 */
export function toUnreadableTxnError(error: unknown, path: string, startBytes: number): unknown {
  if (!(error instanceof TxnError || error instanceof ArchiveError)) return error;
  return new TxnLogError(
    'unreadable-transaction',
    path,
    startBytes,
    `${path}: the entry at offset ${startBytes} has a valid checksum, but this version cannot read it (${error.message}). ` +
      'If a newer server version wrote the log, start that version instead.',
  );
}

/**
 * Creates the error for a log that is corrupt at `offsetBytes`.
 * @param window must contain the invalid entry
 */
export function corruptLogError(
  path: string,
  window: ByteWindow,
  offsetBytes: number,
  problem: Exclude<NoEntryReason, 'end-of-file'>,
  tail: LogTail,
): TxnLogError {
  const isInvalidEntry = problem === 'checksum' || problem === 'unreasonable-length';
  return new TxnLogError(
    isInvalidEntry ? problem : 'entries-follow',
    path,
    offsetBytes,
    `${path}: the log entry at offset ${offsetBytes} ${describeProblem(problem, window, offsetBytes)}${describeTail(tail)}. ` +
      REPAIR_ADVICE,
  );
}

function describeProblem(
  problem: Exclude<NoEntryReason, 'end-of-file'>,
  { memory, baseBytes }: ByteWindow,
  offsetBytes: number,
): string {
  if (problem === 'padding') return 'has a length of 0';
  if (problem === 'partial-entry') return "does not end with the byte 'B'";
  const at = offsetBytes - baseBytes;
  const bodyBytes = memory.readInt32BE(at + 8);
  if (problem === 'unreasonable-length') return `has an invalid length of ${bodyBytes} bytes`;
  const expected = memory.toString('hex', at, at + 8).replace(/^0+(?=.)/, '');
  const bodyStart = at + ENTRY_PREFIX_BYTES;
  const actual = adler32(memory, bodyStart, bodyStart + bodyBytes).toString(16);
  return `has a checksum mismatch (stored 0x${expected}, computed 0x${actual})`;
}

function describeTail(tail: LogTail): string {
  if (tail.kind === 'entries-follow') return `; a valid entry follows at offset ${tail.entryBytes}`;
  if (tail.kind === 'undecided') return '; too many entry candidates follow to determine whether any is valid';
  return '';
}
