/**
 * The reader lets a server truncate any invalid entry that no valid one follows. But a power loss can only leave zeros in
 * place of an entry's bytes. An entry that is complete and has no such hole was damaged later, and may have been acknowledged.
 */
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { corruptLogError, type TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { hasUnwrittenSector } from '#20-data-files/torn-tail.js';
import { ENTRY_OVERHEAD_BYTES, MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { findEntryEnd } from '#20-data-files/txn-log-reader.js';

/**
 * @param startBytes the end of the log's last valid entry
 * @returns null if a power loss can explain what follows
 */
export function corruptLastEntryError(
  source: ByteSource,
  startBytes: number,
  maxBodyBytes = MAX_STORED_BYTES,
): TxnLogError | null {
  const window = new ByteWindow(source);
  const problem = findEntryEnd(window, startBytes, maxBodyBytes);
  if (problem !== 'checksum' && problem !== 'unreasonable-length') return null;
  const entryBytes = ENTRY_OVERHEAD_BYTES + window.memory.readInt32BE(startBytes - window.baseBytes + 8);
  if (problem === 'checksum' && hasUnwrittenSector(source, startBytes, startBytes + entryBytes)) return null;
  return corruptLogError(source.path, window, startBytes, problem, { kind: 'torn' });
}
