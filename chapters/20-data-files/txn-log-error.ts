/** What is wrong with a log, and what to do about it. */
import { ArchiveError } from '#04-serialization/binary-archive.js';
import { TxnError } from '#06-network-protocol/txn.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import type { ByteWindow } from '#20-data-files/io/byte-source.js';
import type { LogTail } from '#20-data-files/torn-tail.js';
import { ENTRY_PREFIX_BYTES, type NoEntryReason } from '#20-data-files/txn-log-format.js';

/** A log that can't be read to its end. The message says where, what and how to mend it. */
export class TxnLogError extends Error {
  override readonly name = 'TxnLogError';
  readonly reason: 'not-a-log' | 'checksum' | 'unreasonable-length' | 'entries-follow' | 'unreadable-transaction';
  readonly path: string;
  /** Where the bad entry begins. */
  readonly offsetBytes: number;
  constructor(reason: TxnLogError['reason'], path: string, offsetBytes: number, message: string) {
    super(message);
    this.reason = reason;
    this.path = path;
    this.offsetBytes = offsetBytes;
  }
}

/**
 * What to throw when an entry turns out to hold a transaction that this version doesn't know. The steps of a multi are
 * only read when it is applied or shown.
 * @returns other errors as they are
 */
export function toUnreadableTxnError(error: unknown, path: string, startBytes: number): unknown {
  if (!(error instanceof TxnError || error instanceof ArchiveError)) return error;
  return new TxnLogError(
    'unreadable-transaction',
    path,
    startBytes,
    `${path}: the entry at offset ${startBytes} is whole, but this version can't read it (${error.message}). Was the ` +
      'log written by a newer server? Start that version again.',
  );
}

/**
 * The error for a log that goes on behind a place where no whole entry is.
 * @param window has that place in memory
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
      repairAdvice(path, offsetBytes),
  );
}

function describeProblem(
  problem: Exclude<NoEntryReason, 'end-of-file'>,
  { memory, baseBytes }: ByteWindow,
  offsetBytes: number,
): string {
  if (problem === 'padding') return 'has a length of 0';
  if (problem === 'partial-entry') return "doesn't end with the byte 'B'";
  const at = offsetBytes - baseBytes;
  const bodyBytes = memory.readInt32BE(at + 8);
  if (problem === 'unreasonable-length') return `says that it has ${bodyBytes} bytes`;
  const expected = memory.toString('hex', at, at + 8).replace(/^0+(?=.)/, '');
  const bodyStart = at + ENTRY_PREFIX_BYTES;
  const actual = adler32(memory, bodyStart, bodyStart + bodyBytes).toString(16);
  return `has the checksum 0x${expected}, but its bytes give 0x${actual}`;
}

function describeTail(tail: LogTail): string {
  if (tail.kind === 'entries-follow') return `; a whole entry follows at offset ${tail.entryBytes}`;
  if (tail.kind === 'undecided') return '; too much of what follows looks like entries to tell whether one is whole';
  return '';
}

function repairAdvice(path: string, offsetBytes: number): string {
  return (
    'If this server belongs to an ensemble whose other servers are well, move its version-2 folders away and start it: ' +
    'it gets everything from the leader. Otherwise restore a backup, or give up this entry and all after it with ' +
    `\`truncate -s ${offsetBytes} ${path}\`.`
  );
}
