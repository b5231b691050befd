/**
 * Reads raw log entries for the repair tools, whether or not their checksums match. A server uses txn-log-reader.ts
 * instead, which verifies every entry.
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
  /** Whether the stored checksum matches the body. */
  readonly hasValidChecksum: boolean;
  /** The entire entry, and its serialized transaction. Both are valid only until the next entry is read. */
  readonly bytes: Buffer;
  readonly body: Buffer;
}

/** Stops at the first offset without a well-framed entry. A checksum mismatch does not stop it. */
export function* readRawEntries(
  source: ByteSource,
  fromBytes: number = FILE_HEADER_BYTES,
): Generator<RawLogEntry, void, undefined> {
  const window = new ByteWindow(source);
  for (let startBytes = fromBytes; ;) {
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
 * Describes the part of a log that `readRawEntries` did not reach.
 * @param last the last entry that was read, or null if there was none
 * @returns a description of the problem, or null if only zeros follow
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
      return `${source.path}: incomplete entry at offset ${endBytes}`;
    case 'entries-follow':
      return `${source.path}: no valid entry at offset ${endBytes}, but valid entries follow from offset ${tail.entryBytes}`;
    case 'undecided':
      return `${source.path}: no valid entry at offset ${endBytes}, and too many entry candidates follow to check them all`;
  }
}
