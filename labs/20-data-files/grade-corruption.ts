/** Random logs for the differential test of lab 20, with corruption in their entries or their header. */
import { Buffer } from 'node:buffer';
import { FILE_HEADER_BYTES } from '#20-data-files/txn-log-format.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SampleLog } from '#tests/fixtures/sample-log.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { logOf, overwritten, withUnknownType } from './grade-logs.js';

export const MAX_ENTRIES = 4;

export interface LogPlan {
  readonly entries: number;
  /** The data size of each node. Large data covers whole sectors. */
  readonly dataBytes: number;
  readonly paddingBytes: number;
  /** Whether the last node's data contains a copy of part of the log. */
  readonly hasLogInside: boolean;
  /** The index of the entry to corrupt. The index after the last entry stands for the padding. */
  readonly entry: number;
  readonly hasUnknownType: boolean;
  /** Bytes that overwrite the log, starting `corruptionOffsetBytes` after the start of `entry`. May be empty. */
  readonly corruption: readonly number[];
  readonly corruptionOffsetBytes: number;
  /** The file ends this many bytes after the start of `entry`; null if it is not truncated. */
  readonly truncatedAfterBytes: number | null;
  /** The number of correct bytes at the start of a corrupt header. */
  readonly headerBytes: number;
  readonly restOfHeader: (typeof HEADER_RESTS)[number];
}

const HEADER_RESTS = [
  'zeros',
  'garbage',
  'one zero, then correct',
  'zeros, except for the last byte',
  'missing',
] as const;

/** None, a single byte, a zero, negative or short length, and runs of zeros up to two sectors long. */
const CORRUPTIONS: readonly (readonly number[])[] = [
  ...[[], [1], [0xff], [0, 0, 0, 0], [0xff, 0xff, 0xff, 0xff], [0, 0, 0, 8]],
  ...[30, 512, 1100].map((length) => new Array<number>(length).fill(0)),
];

export const SIMPLEST_LOG: Partial<LogPlan> = {
  dataBytes: 20,
  paddingBytes: 0,
  hasLogInside: false,
  hasUnknownType: false,
  corruption: [],
  corruptionOffsetBytes: 0,
  truncatedAfterBytes: null,
  headerBytes: 3,
  restOfHeader: 'zeros',
};

export function randomLogPlan(random: SeededRandom): LogPlan {
  const entries = oneOf(random, [0, 1, MAX_ENTRIES, MAX_ENTRIES, MAX_ENTRIES]);
  return {
    entries,
    dataBytes: oneOf(random, [20, 20, 700]),
    paddingBytes: oneOf(random, [0, 5, 100, 1200]),
    hasLogInside: random.integer(3) === 0,
    entry: random.integer(entries + 1),
    hasUnknownType: random.integer(10) === 0,
    corruption: oneOf(random, CORRUPTIONS),
    // Targets the previous entry's closing byte, the checksum, the length, or an arbitrary offset.
    corruptionOffsetBytes: oneOf(random, [-1, 0, 3, 7, 8, 8, 30, 40 + random.integer(900)]),
    truncatedAfterBytes:
      random.integer(3) > 0 ? null : oneOf(random, [0, 1, 11, 12, 13, random.integer(700), random.integer(700)]),
    // Only the first four bytes identify a log.
    headerBytes: random.integer(random.integer(4) === 0 ? FILE_HEADER_BYTES : 4),
    restOfHeader: random.integer(3) === 0 ? 'zeros' : oneOf(random, HEADER_RESTS),
  };
}

export function corruptLog(attempt: Attempt, plan: LogPlan): SampleLog {
  const { entries, dataBytes, paddingBytes, hasLogInside, entry, corruption, truncatedAfterBytes } = plan;
  const log = logOf(entries, dataBytes, paddingBytes, hasLogInside);
  const [start = 0, end] = log.boundaries.slice(entry);
  let { bytes } = log;
  attempt.record(`a log with entry boundaries at ${log.boundaries.join(', ')}, followed by ${paddingBytes} zeros`);
  if (hasLogInside && entries > 1) attempt.record("the last node's data is a copy of the preceding entries");
  if (plan.hasUnknownType && end !== undefined) {
    attempt.record(`the entry at offset ${start} has an unknown transaction type`);
    bytes = withUnknownType(bytes, start, end);
  }
  const offset = Math.max(FILE_HEADER_BYTES, start + plan.corruptionOffsetBytes);
  if (corruption.length > 0 && offset < bytes.length) {
    const firstBytes = Buffer.from(corruption.slice(0, 8)).toString('hex');
    attempt.record(`${corruption.length} bytes are overwritten at offset ${offset}, starting with ${firstBytes}`);
    bytes = overwritten(bytes, offset, ...corruption);
  }
  if (truncatedAfterBytes !== null) {
    bytes = bytes.subarray(0, start + truncatedAfterBytes);
    attempt.record(`the file is truncated to ${bytes.length} bytes`);
  }
  return { bytes, boundaries: log.boundaries };
}

export function withCorruptHeader(attempt: Attempt, bytes: Buffer, { headerBytes, restOfHeader }: LogPlan): Buffer {
  attempt.record(`the first ${headerBytes} bytes of the header are correct; the rest: ${restOfHeader}`);
  const zeros = new Array<number>(FILE_HEADER_BYTES - headerBytes).fill(0);
  switch (restOfHeader) {
    case 'zeros':
      return overwritten(bytes, headerBytes, ...zeros);
    case 'garbage':
      return overwritten(bytes, headerBytes, ...zeros.fill(7));
    case 'one zero, then correct':
      return overwritten(bytes, headerBytes, 0);
    case 'zeros, except for the last byte':
      return overwritten(bytes, headerBytes, ...zeros.with(-1, 7));
    case 'missing':
      return bytes.subarray(0, headerBytes);
  }
}
