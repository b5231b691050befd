/** The workload for the budget of lab 20. */
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fileOf, logOf } from './grade-logs.js';

/** Returns the KiB that it takes to read a preallocated log for recovery, to reread it, and to recover it when torn. */
export function measureReads(attempt: Attempt): number {
  const entries = 200;
  const { bytes, boundaries } = logOf(entries, 20, 4 * 1024 * 1024);
  const file = fileOf(bytes);
  let readBytes = 0;
  const counted: ByteSource = {
    path: file.path,
    read(into, positionBytes) {
      const count = file.read(into, positionBytes);
      readBytes += count;
      return count;
    },
  };
  for (const checkPadding of [true, false]) {
    attempt.record(`read a log of ${entries} entries and 4 MiB of padding with checkPadding: ${checkPadding}`);
    const log = readTxnLog(counted, { checkPadding });
    attempt.equal([...log].length, entries, 'the number of entries read');
    attempt.equal(log.end.needsTruncation, !checkPadding, 'log.end.needsTruncation');
  }
  attempt.record('read the same log after its last entry has lost its closing byte');
  bytes[(boundaries[entries] ?? 0) - 1] = 0;
  attempt.equal([...readTxnLog(counted)].length, entries - 1, 'the number of entries read');
  return Math.round(readBytes / 1024);
}
