/** Sample logs for the checks of lab 20, and helpers to corrupt them. */
import { Buffer } from 'node:buffer';
import { adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow, bufferSource } from '#20-data-files/io/byte-source.js';
import { END_OF_ENTRY, ENTRY_PREFIX_BYTES, MIN_BODY_BYTES } from '#20-data-files/txn-log-format.js';
import { createNode, type SampleLog, sampleLog } from '#tests/fixtures/sample-log.js';

/**
 * Builds a log of `entries` transactions with `dataBytes` of data each, followed by `paddingBytes` zeros.
 * @param hasLogInside whether the last node's data contains a copy of the preceding entries
 */
export function logOf(entries: number, dataBytes = 20, paddingBytes = 0, hasLogInside = false): SampleLog {
  const transactions = Array.from({ length: entries }, (_, i) => createNode(i + 1, Buffer.alloc(dataBytes, 0x61 + i)));
  if (!hasLogInside || entries === 0) return sampleLog(transactions, paddingBytes);
  const { bytes, boundaries } = sampleLog(transactions.slice(0, -1));
  const copy = Buffer.concat([bytes.subarray(boundaries[0]), Buffer.alloc(100, 0x78)]);
  return sampleLog([...transactions.slice(0, -1), createNode(entries, copy)], paddingBytes);
}

export const fileOf = (bytes: Buffer): ByteSource => bufferSource('log.1', bytes);

export const windowOf = (bytes: Buffer): ByteWindow => new ByteWindow(fileOf(bytes));

/** Returns a copy with the given bytes written at offset `at`. */
export function overwritten(bytes: Buffer, at: number, ...replacement: readonly number[]): Buffer {
  const copy = Buffer.from(bytes);
  copy.set(replacement.slice(0, copy.length - at), at);
  return copy;
}

/** Returns a copy in which the entry from `start` to `end` is valid, but has a transaction type that does not exist. */
export function withUnknownType(bytes: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.from(bytes);
  const bodyStart = start + ENTRY_PREFIX_BYTES;
  // The type is the last field of the transaction's header.
  copy.writeInt32BE(9999, bodyStart + MIN_BODY_BYTES - 4);
  copy.writeUInt32BE(adler32(copy, bodyStart, end - 1), start + 4);
  return copy;
}

/** Returns so many overlapping entries with wrong checksums that `classifyTail` stops searching for a valid one. */
export function undecidableTail(): Buffer {
  const [candidates, bodyBytes] = [140, 0x1e_1e1e];
  const bytes = Buffer.alloc((candidates + 1) * ENTRY_PREFIX_BYTES + bodyBytes, END_OF_ENTRY);
  for (let start = 0; start < candidates * ENTRY_PREFIX_BYTES; start += ENTRY_PREFIX_BYTES) {
    bytes.writeInt32BE(0, start);
    bytes.writeInt32BE(bodyBytes, start + 8);
  }
  return bytes;
}
