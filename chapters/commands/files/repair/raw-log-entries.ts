/**
 * The entries of a log as they stand there, whether their checksums are right or not: for mending. A server reads a log with
 * txn-log-reader.ts, which believes nothing.
 */
import type { Buffer } from 'node:buffer';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { classifyTail } from '#20-data-files/torn-tail.js';
import {
  END_OF_ENTRY,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  FILE_HEADER_BYTES,
  MAX_STORED_BYTES,
  MIN_BODY_BYTES,
} from '#20-data-files/txn-log-format.js';

export interface RawLogEntry {
  readonly startBytes: number;
  readonly endBytes: number;
  readonly zxid: Zxid;
  /** Whether the checksum is that of the body. */
  readonly hasValidChecksum: boolean;
  /** All of it, and the transaction in it in serialized form; good until the next entry is asked for. */
  readonly bytes: Buffer;
  readonly body: Buffer;
}

/** Ends where no entry begins, whatever its checksum would be. */
export function* readRawEntries(
  source: ByteSource,
  fromBytes: number = FILE_HEADER_BYTES,
): Generator<RawLogEntry, void, undefined> {
  const window = new ByteWindow(source);
  for (let startBytes = fromBytes; ; ) {
    if (window.ensure(startBytes, ENTRY_PREFIX_BYTES) < ENTRY_PREFIX_BYTES) return;
    const bodyBytes = window.memory.readInt32BE(startBytes - window.baseBytes + 8);
    if (bodyBytes < MIN_BODY_BYTES || bodyBytes > MAX_STORED_BYTES) return;
    const entryBytes = bodyBytes + ENTRY_OVERHEAD_BYTES;
    if (window.ensure(startBytes, entryBytes) < entryBytes) return;
    const at = startBytes - window.baseBytes;
    const bodyEnd = at + ENTRY_PREFIX_BYTES + bodyBytes;
    if (window.memory[bodyEnd] !== END_OF_ENTRY) return;
    const body = window.memory.subarray(at + ENTRY_PREFIX_BYTES, bodyEnd);
    yield {
      startBytes,
      endBytes: startBytes + entryBytes,
      zxid: zxid(body.readBigInt64BE(12)),
      bytes: window.memory.subarray(at, bodyEnd + 1),
      hasValidChecksum: window.memory.readBigUInt64BE(at) === BigInt(adler32(body)),
      body,
    };
    startBytes += entryBytes;
  }
}

/**
 * What nobody sees who reads entry by entry.
 * @param last the last entry that was read; null when there was none
 * @returns what comes behind it, and that is more than zeros; null when it is not
 */
export function describeUnreadTail(
  source: ByteSource,
  last: Pick<RawLogEntry, 'endBytes' | 'zxid'> | null,
): string | null {
  const { endBytes, zxid: lastZxid } = last ?? { endBytes: FILE_HEADER_BYTES, zxid: NO_ZXID };
  const tail = classifyTail(source, endBytes, MAX_STORED_BYTES, lastZxid);
  switch (tail.kind) {
    case 'clean':
      return null;
    case 'torn':
      return `${source.path}: at offset ${endBytes} a transaction begins that is not whole`;
    case 'entries-follow':
      return `${source.path}: at offset ${endBytes} is no transaction, but whole ones follow from offset ${tail.entryBytes} on`;
    case 'undecided':
      return `${source.path}: at offset ${endBytes} is no transaction, and too much of what follows looks like one`;
  }
}
