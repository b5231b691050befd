/**
 * Rewrites a log to repair its checksums or truncate it. The original is not modified.
 *
 * @apache server.persistence.TxnLogToolkit, server.util.LogChopper
 */
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { encodeSerializedEntry, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { type RawLogEntry, readRawEntries } from '#commands/files/repair/raw-log-entries.js';

/** What to do with an entry: copy it, copy it with a recomputed checksum, or drop it and all later entries. */
export type EntryAction = 'copy' | 'repair' | 'truncate';

/**
 * Copies entries up to the first offset without a well-framed entry.
 * @param actionFor called for each entry, in order
 * @returns a generator of the new log's chunks, each valid only until the next is requested
 */
export function* rewriteLog(
  source: ByteSource,
  actionFor: (entry: RawLogEntry) => EntryAction,
): Generator<Uint8Array, void, undefined> {
  yield txnLogHeader();
  const archive = new BinaryOutputArchive();
  for (const entry of readRawEntries(source)) {
    const action = actionFor(entry);
    if (action === 'truncate') return;
    if (action === 'copy') {
      yield entry.bytes;
    } else {
      archive.reset();
      encodeSerializedEntry(archive, entry.body);
      yield archive.bytes();
    }
  }
}
