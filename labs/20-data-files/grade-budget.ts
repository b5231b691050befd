/** The workload for the budget of lab 20. */
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fileOf, logOf } from './grade-logs.js';

/** Returns the KiB that it takes to read a preallocated log for recovery, and then to reread it. */
export function measureReads(attempt: Attempt): number {
  const entries = 200;
  const file = fileOf(logOf(entries, 20, 4 * 1024 * 1024).bytes);
  let readBytes = 0;
  const counted: ByteSource = {
    path: file.path,
    read(into, positionBytes) {
      const bytes = file.read(into, positionBytes);
      readBytes += bytes;
      return bytes;
    },
  };
  for (const checkPadding of [true, false]) {
    attempt.record(`read a log of ${entries} entries and 4 MiB of padding with checkPadding: ${checkPadding}`);
    const log = readTxnLog(counted, { checkPadding });
    attempt.equal([...log].length, entries, 'the number of entries read');
    attempt.equal(log.end.needsTruncation, !checkPadding, 'log.end.needsTruncation');
  }
  return Math.round(readBytes / 1024);
}
