/**
 * A new log out of one that is damaged, or goes too far. The old one stays as it is.
 *
 * @apache server.persistence.TxnLogToolkit, server.util.LogChopper
 */
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { encodeSerializedEntry, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { type RawLogEntry, readRawEntries } from '#commands/files/repair/raw-log-entries.js';

/** What becomes of an entry: it is copied, gets the checksum that fits, or is left out with all that follow. */
export type EntryAction = 'copied' | 'mended' | 'left out';

/**
 * Copies entries up to the first place that is none.
 * @param actionFor is asked about each, in order
 * @returns (the generator) the new log, piece by piece; each is good until the next
 * @throws {TxnLogError} the source is no log
 */
export function* rewriteLog(
  source: ByteSource,
  actionFor: (entry: RawLogEntry) => EntryAction,
): Generator<Uint8Array, void, undefined> {
  // It looks at the first bytes, and says what is wrong with them.
  readTxnLog(source);
  yield txnLogHeader();
  const archive = new BinaryOutputArchive();
  for (const entry of readRawEntries(source)) {
    const action = actionFor(entry);
    if (action === 'left out') return;
    if (action === 'copied') {
      yield entry.bytes;
    } else {
      archive.reset();
      encodeSerializedEntry(archive, entry.body);
      yield archive.bytes();
    }
  }
}
