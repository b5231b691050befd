/** Sample logs for the checks of lab 20, and a helper to corrupt them. */
import { Buffer } from 'node:buffer';
import { type ByteSource, ByteWindow, bufferSource } from '#20-data-files/io/byte-source.js';
import { createNode, type SampleLog, sampleLog } from '#testing/fixtures/sample-log.js';

/**
 * Builds a log of `entries` transactions with `dataBytes` of data each, followed by `paddingBytes` zeros.
 * @param hasLogInside whether the last node's data contains a copy of the preceding entries
 */
export function logOf(entries: number, dataBytes = 20, paddingBytes = 0, hasLogInside = false): SampleLog {
  const transactions = Array.from({ length: entries }, (_, i) => createNode(i + 1, Buffer.alloc(dataBytes, 0x61 + i)));
  if (!hasLogInside) return sampleLog(transactions, paddingBytes);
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
