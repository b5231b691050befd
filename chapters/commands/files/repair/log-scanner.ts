/**
 * What is left of a log, whatever has happened to it: every whole transaction, also those behind damage. A server reads a
 * log with txn-log-reader.ts, which gives out nothing behind a bad place.
 */
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { classifyTail } from '#20-data-files/torn-tail.js';
import { FILE_HEADER_BYTES, MAX_STORED_BYTES, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';

export type LogRegion =
  | { readonly kind: 'transaction'; readonly zxid: Zxid; readonly startBytes: number; readonly endBytes: number }
  /** No transaction; `endBytes` is null when none follows. */
  | { readonly kind: 'damage'; readonly startBytes: number; readonly endBytes: number | null };

/** In the order of the file; nothing for one that is empty, or has only zeros. A lost header is no loss: all have the same. */
export function* scanLog(source: ByteSource): Generator<LogRegion, void> {
  let lastZxid = NO_ZXID;
  // Without its header nobody knows where the first transaction begins.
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
    if (!isHeaderMissing || endBytes !== FILE_HEADER_BYTES) yield { kind: 'damage', startBytes: at, endBytes };
    if (endBytes === null) return;
    at = endBytes;
  }
}

function hasHeader(source: ByteSource): boolean {
  const expected = txnLogHeader();
  const actual = new Uint8Array(expected.length);
  return source.read(actual, 0) === actual.length && expected.equals(actual);
}
