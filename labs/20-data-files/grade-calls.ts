/** The randomized comparison of lab 20: generates corrupt logs and calls on them, to compare with the reference. */
import { Buffer } from 'node:buffer';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import type { NoEntryReason } from '#20-data-files/txn-log-format.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { fileOf, logOf, overwritten, windowOf } from './grade-logs.js';

type ReaderModule = typeof import('#20-data-files/txn-log-reader.js');

const GAPS = { findEntryEnd: '20.1', classifyLogEnd: '20.2', next: '20.3', end: '20.4', header: '20.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const ENTRIES = 4;
const MAX_BODY_BYTES = 1000;
const STOP_REASONS: readonly Exclude<NoEntryReason, 'end-of-file'>[] = [
  'padding',
  'partial-entry',
  'unreasonable-length',
  'checksum',
];
const TAILS = ['clean', 'torn', 'entries-follow', 'undecided'] as const;

interface Step {
  readonly call: keyof typeof GAPS;
  /** The data size of each node. Large data covers whole sectors. */
  readonly dataBytes: number;
  readonly paddingBytes: number;
  /** Whether the last node's data contains a copy of part of the log. */
  readonly hasLogInside: boolean;
  /**
   * Bytes that overwrite the log, starting `corruptionOffsetBytes` after the start of the entry with index `entry`. May be empty.
   */
  readonly corruption: readonly number[];
  readonly entry: number;
  readonly corruptionOffsetBytes: number;
  /** The file is truncated to this length, or not at all if null. */
  readonly truncatedToBytes: number | null;
  readonly maxBodyBytes: number;
  readonly isLastLog: boolean;
  readonly onTornTail: 'cut' | 'error';
  readonly checkPadding: boolean;
  readonly stopReason: (typeof STOP_REASONS)[number];
  readonly tail: (typeof TAILS)[number];
  readonly isSectorUnwritten: boolean;
  /** The number of correct header bytes. The rest are zeros or garbage, depending on `headerHasZeros`. */
  readonly headerBytes: number;
  readonly headerHasZeros: boolean;
}

interface Context {
  readonly module: ReaderModule;
  readonly attempt: Attempt;
}

const SIMPLEST: Partial<Step> = {
  dataBytes: 20,
  paddingBytes: 0,
  corruption: [],
  corruptionOffsetBytes: 0,
  truncatedToBytes: null,
  maxBodyBytes: MAX_BODY_BYTES,

  hasLogInside: false,
  isLastLog: false,
  onTornTail: 'error',
  checkPadding: true,
  isSectorUnwritten: false,
  headerBytes: 3,
  headerHasZeros: true,
};

/**
 * Corruption patterns: none, a single byte, a zero, negative or short length, and runs of zeros up to two sectors long.
 */
const CORRUPTIONS: readonly (readonly number[])[] = [
  ...[[], [1], [0xff], [0, 0, 0, 0], [0xff, 0xff, 0xff, 0xff], [0, 0, 0, 8]],
  ...[30, 512, 1100].map((length) => new Array<number>(length).fill(0)),
];

export const LOG_COMPARISON: ComparisonSpec<ReaderModule, Context, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    dataBytes: oneOf(random, [20, 20, 700]),
    paddingBytes: oneOf(random, [0, 5, 100]),
    hasLogInside: random.integer(4) === 0,
    corruption: oneOf(random, CORRUPTIONS),
    entry: random.integer(ENTRIES),
    // Targets the checksum, the length, or an arbitrary offset.
    corruptionOffsetBytes: oneOf(random, [0, 3, 7, 8, 30, 40 + random.integer(900)]),
    truncatedToBytes:
      random.integer(3) > 0 ? null : oneOf(random, [0, 16 + random.integer(700), 16 + random.integer(700)]),
    maxBodyBytes: oneOf(random, [MAX_BODY_BYTES, 90]),
    isLastLog: random.integer(3) > 0,
    onTornTail: oneOf(random, ['cut', 'cut', 'error'] as const),
    checkPadding: random.integer(4) > 0,
    stopReason: oneOf(random, STOP_REASONS),
    tail: oneOf(random, TAILS),
    isSectorUnwritten: random.integer(2) === 0,
    headerBytes: random.integer(17),
    headerHasZeros: random.integer(4) > 0,
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (context, step) =>
    step.call === 'classifyLogEnd' ? runClassifyLogEnd(context, step) : runLogCall(context, step),
  simplify: simplifyToward(SIMPLEST),
  sequences: 250,
};

function runClassifyLogEnd(
  { module, attempt }: Context,
  { stopReason, tail: kind, onTornTail, isSectorUnwritten }: Step,
): unknown {
  const mayTruncate = onTornTail === 'cut';
  const tail = kind === 'entries-follow' ? { kind, entryBytes: 500 } : { kind };
  attempt.record(`classifyLogEnd('${stopReason}', ${kind}, ${mayTruncate}, () => ${isSectorUnwritten})`);
  return module.classifyLogEnd(stopReason, tail, mayTruncate, () => isSectorUnwritten);
}

function runLogCall({ module, attempt }: Context, step: Step): unknown {
  const { call, entry, maxBodyBytes, isLastLog, onTornTail, checkPadding } = step;
  const { bytes, boundaries } =
    call === 'header' ? buildLogWithCorruptHeader(attempt, step) : buildCorruptLog(attempt, step);
  if (call === 'findEntryEnd') {
    const startBytes = boundaries[entry] ?? 0;
    attempt.record(`findEntryEnd(window, ${startBytes}, ${maxBodyBytes})`);
    return module.findEntryEnd(windowOf(bytes), startBytes, maxBodyBytes);
  }
  const options = { isLastLog, onTornTail, checkPadding };
  attempt.record(`read the log with ${JSON.stringify(options)}`);
  const read: string[] = [];
  const state: Record<string, string> = {};
  const result = resultOf(() => {
    const log = module.readTxnLog(fileOf(bytes), options);
    const endBefore = resultOf(() => log.end);
    const next = (): string => resultOf(() => formatEntry(log.next()));
    do read.push(next());
    while (read.at(-1)?.startsWith('transaction') && read.length <= ENTRIES);
    // Call `next` once more after the end or the error.
    read.push(next());
    for (const field of ['offset', 'lastZxid']) state[field] = String(Reflect.get(log, field));
    const end = resultOf(() => log.end);
    if (call === 'next') return endBefore === 'no end' || endBefore === end ? 'a log' : 'log.end has changed';
    return `a log that ends with ${end}`;
  });
  if (call !== 'next') return { result, read };
  return { result, read: read.filter((text) => text.startsWith('transaction')), ...state };
}

function buildCorruptLog(
  attempt: Attempt,
  step: Step,
): { readonly bytes: Buffer; readonly boundaries: readonly number[] } {
  const { dataBytes, paddingBytes, hasLogInside, corruption, entry, corruptionOffsetBytes } = step;
  // Only header steps truncate the file inside its header.
  const leftBytes =
    step.call === 'header' && step.truncatedToBytes !== null
      ? Math.max(0, step.truncatedToBytes - 16)
      : step.truncatedToBytes;
  const log = logOf(ENTRIES, dataBytes, paddingBytes, hasLogInside);
  const at = Math.min((log.boundaries[entry] ?? 0) + corruptionOffsetBytes, log.bytes.length);
  const bytes = overwritten(log.bytes, at, ...corruption).subarray(0, leftBytes ?? log.bytes.length);
  attempt.record(`a log with entry boundaries at ${log.boundaries.join(', ')}, followed by ${paddingBytes} zeros`);
  if (hasLogInside) attempt.record("the last node's data is a copy of the preceding entries");
  if (corruption.length > 0)
    attempt.record(
      `${corruption.length} bytes are overwritten at offset ${at}, starting with ${Buffer.from(corruption.slice(0, 8)).toString('hex')}`,
    );
  if (leftBytes !== null) attempt.record(`the file is truncated to ${bytes.length} bytes`);
  return { bytes, boundaries: log.boundaries };
}

function buildLogWithCorruptHeader(attempt: Attempt, step: Step): ReturnType<typeof buildCorruptLog> {
  const { headerBytes, headerHasZeros } = step;
  const { bytes, boundaries } = buildCorruptLog(attempt, step);
  const others = new Array<number>(16 - headerBytes).fill(headerHasZeros ? 0 : 7);
  attempt.record(`the first ${headerBytes} header bytes are correct, and the rest are ${headerHasZeros ? 0 : 7}`);
  return { bytes: overwritten(bytes, Math.min(headerBytes, bytes.length), ...others), boundaries };
}

type Entry = ReturnType<ReturnType<ReaderModule['readTxnLog']>['next']>;

const formatEntry = (entry: Entry): string =>
  entry === null
    ? 'end of log'
    : `transaction ${entry.transaction.header.zxid} from ${entry.startBytes} to ${entry.endBytes}`;

function resultOf(run: () => unknown): string {
  try {
    const result = run();
    return typeof result === 'string' ? result : JSON.stringify(result);
  } catch (error) {
    if (error instanceof TxnLogError) return `${error.reason} at ${error.offsetBytes}`;
    if (error instanceof Error && error.message.includes('was not read to its end')) return 'no end';
    throw error;
  }
}
