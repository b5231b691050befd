/**
 * Scans a corrupt log for every valid transaction, including those after corruption. A server uses txn-log-reader.ts
 * instead, which never reads past an invalid entry.
 */
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { classifyTail } from '#20-data-files/torn-tail.js';
import { FILE_HEADER_BYTES, MAX_STORED_BYTES, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';

export type LogRegion =
  | { readonly kind: 'transaction'; readonly zxid: Zxid; readonly startBytes: number; readonly endBytes: number }
  /** A range without valid entries. `endBytes` is null if no valid entry follows. */
  | { readonly kind: 'corruption'; readonly startBytes: number; readonly endBytes: number | null };

/**
 * Yields regions in file order, and none for an empty or all-zero file. A corrupt header alone is not reported, because
 * every log has the same header.
 */
export function* scanLog(source: ByteSource): Generator<LogRegion, void> {
  let lastZxid = NO_ZXID;
  // Without a valid header, search for the first entry from offset 0.
  let at = hasHeader(source) ? FILE_HEADER_BYTES : 0;
  for (let isHeaderMissing = at === 0; ; isHeaderMissing = false) {
    for (const { hasValidChecksum, zxid, startBytes, endBytes } of isHeaderMissing ? [] : readRawEntries(source, at)) {
      if (!hasValidChecksum) break;
      yield { kind: 'transaction', zxid, startBytes, endBytes };
      at = endBytes;
      lastZxid = zxid;
    }
    const tail = classifyTail(source, at, MAX_STORED_BYTES, lastZxid);
    if (tail.kind === 'clean') return;
    const endBytes = tail.kind === 'entries-follow' ? tail.entryBytes : null;
    if (!isHeaderMissing || endBytes !== FILE_HEADER_BYTES) yield { kind: 'corruption', startBytes: at, endBytes };
    if (endBytes === null) return;
    at = endBytes;
  }
}

export function hasHeader(source: ByteSource): boolean {
  const expected = txnLogHeader();
  const actual = new Uint8Array(expected.length);
  return source.read(actual, 0) === actual.length && expected.equals(actual);
}
