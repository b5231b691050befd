/**
 * The file format of the transaction log, a write-ahead log: every transaction is appended in order before it is
 * acknowledged. All numbers are big-endian.
 *
 *     file      FileHeader · entry* · zero bytes to the end of the file
 *     header    int magic "ZKLG" · int version 2 · long dbid 0
 *     entry     long checksum · int length · body · byte 0x42 'B'
 *     body      TxnHeader · transaction record · optional TxnDigest        (chapter 6: writeTransaction)
 *
 * The checksum is the Adler-32 of the body only. The file is preallocated with zeros, so that an fsync flushes data
 * without having to update the file size. An entry with a length of 0 therefore marks the end of the log.
 *
 * @apache server.persistence.FileTxnLog
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { FileHeader } from '#05-jute/records/persistence.js';
import { type Transaction, writeTransaction } from '#06-network-protocol/transactions/txn.js';
import { adler32 } from '#20-data-files/io/adler32.js';

/** "ZKLG" */
export const TXN_LOG_MAGIC = 0x5a4b4c47;
export const DATA_FILE_VERSION = 2;
export const FILE_HEADER_BYTES = 16;

/** The checksum and length fields that precede the body. */
export const ENTRY_PREFIX_BYTES = 12;
/** The size of an entry minus the size of its body. */
export const ENTRY_OVERHEAD_BYTES = ENTRY_PREFIX_BYTES + 1;
/** The byte 'B', which follows each body. */
export const END_OF_ENTRY = 0x42;
/** The size of a TxnHeader, which every body contains. */
export const MIN_BODY_BYTES = 32;

/** The reason why there is no valid entry at an offset. */
export type NoEntryReason =
  /** The file ends exactly at the offset. */
  | 'end-of-file'
  /** The length is 0, as it is throughout the preallocated region. */
  | 'padding'
  /** The file ends inside the entry, or the entry's last byte is not 'B'. */
  | 'partial-entry'
  /** The length is negative or exceeds the limit. */
  | 'unreasonable-length'
  /** The entry is complete, but its checksum does not match its body. */
  | 'checksum';

/**
 * The maximum length of a log or snapshot element that a reader must accept. It is independent of `jute.maxbuffer`,
 * which limits client requests, because a server must be able to read what it wrote under a larger limit.
 */
export const MAX_STORED_BYTES = 0x1000_0000;

/** Returns the serialized file header of a log. */
export function txnLogHeader(): Buffer {
  const archive = new BinaryOutputArchive(FILE_HEADER_BYTES);
  FileHeader.write(archive, { magic: TXN_LOG_MAGIC, version: DATA_FILE_VERSION, dbid: 0n });
  return Buffer.from(archive.bytes());
}

/**
 * Appends one entry to an archive. To avoid a copy, it serializes the body in place and fills in the checksum and
 * length afterward.
 *
 * @apache server.persistence.FileTxnLog#append
 */
export function encodeEntry(archive: BinaryOutputArchive, transaction: Transaction): void {
  const start = beginEntry(archive);
  writeTransaction(archive, transaction);
  endEntry(archive, start);
}

/** Like `encodeEntry`, for a transaction that is already serialized, as a follower receives it from the leader. */
export function encodeSerializedEntry(archive: BinaryOutputArchive, body: Uint8Array): void {
  const start = beginEntry(archive);
  archive.writeRaw(body);
  endEntry(archive, start);
}

function beginEntry(archive: BinaryOutputArchive): number {
  const start = archive.position;
  archive.writeLong(0n);
  archive.writeInt(0);
  return start;
}

function endEntry(archive: BinaryOutputArchive, start: number): void {
  const bodyStart = start + ENTRY_PREFIX_BYTES;
  const bodyEnd = archive.position;
  // The checksum is a long whose upper half is always 0, so writing the lower half as an int avoids a bigint.
  archive.patchInt(start + 4, adler32(archive.writtenTo, bodyStart, bodyEnd));
  archive.patchInt(start + 8, bodyEnd - bodyStart);
  archive.writeByte(END_OF_ENTRY);
}
