/** The randomized comparison of lab 20: generates corrupt logs and calls on them, to compare with the reference. */
import { Buffer } from 'node:buffer';
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { ENTRY_OVERHEAD_BYTES, FILE_HEADER_BYTES, type NoEntryReason } from '#20-data-files/txn-log-format.js';
import { withShortReads } from '#tests/fixtures/sample-log.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import {
  corruptLog,
  type LogPlan,
  MAX_ENTRIES,
  randomLogPlan,
  SIMPLEST_LOG,
  withCorruptHeader,
} from './grade-corruption.js';
import { fileOf } from './grade-logs.js';

type ReaderModule = typeof import('#20-data-files/txn-log-reader.js');

const GAPS = { findEntryEnd: '20.1', classifyLogEnd: '20.2', next: '20.3', end: '20.4', header: '20.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** Keyed by the reason of the log's end, or of the error. */
const OUTCOMES: Readonly<Record<string, string>> = {
  padding: 'a log that ends in padding',
  'end-of-file': 'a file that ends exactly after an entry',
  'partial-entry': 'an incomplete last entry',
  'torn-entry': 'a torn last entry',
  'torn-batch': 'an unwritten sector before a valid entry',
  'no-header': 'an unwritten header',
  'not-a-log': 'a corrupt header',
  checksum: 'corruption that fails a checksum',
  'unreasonable-length': 'corruption that makes a length invalid',
  'entries-follow': 'an apparent end that valid entries follow',
  'unreadable-transaction': 'a valid entry that cannot be deserialized',
};
const SITUATIONS = {
  windowReplaced: "a valid entry that replaces the window's memory",
  embeddedLog: 'a torn last entry whose data contains older entries',
  uncheckedPadding: 'padding that is not examined',
  undecided: 'a tail that cannot be classified',
} as const;
export const LOG_SITUATIONS = [...Object.values(OUTCOMES), ...Object.values(SITUATIONS)];

const MAX_BODY_BYTES = 5000;
const SHORT_READ_BYTES = 50;
const NEXT_ENTRY_OFFSET = 500;
const STOP_REASONS: readonly Exclude<NoEntryReason, 'end-of-file'>[] = [
  'padding',
  'partial-entry',
  'unreasonable-length',
  'checksum',
];
const TAILS = ['clean', 'torn', 'entries-follow', 'undecided'] as const;

interface Step extends LogPlan {
  readonly call: keyof typeof GAPS;
  readonly maxBodyBytes: number;
  /** Short reads make the window slide at almost every entry, as it otherwise does only in a large file. */
  readonly hasShortReads: boolean;
  readonly isEmptyFile: boolean;
  readonly isLastLog: boolean;
  readonly onTornTail: 'cut' | 'error';
  readonly checkPadding: boolean;
  readonly stopReason: (typeof STOP_REASONS)[number];
  readonly tail: (typeof TAILS)[number];
  readonly isSectorUnwritten: boolean;
}

interface Context {
  readonly module: ReaderModule;
  readonly attempt: Attempt;
}

const SIMPLEST: Partial<Step> = {
  ...SIMPLEST_LOG,
  maxBodyBytes: MAX_BODY_BYTES,
  hasShortReads: false,
  isEmptyFile: false,
  isLastLog: false,
  onTornTail: 'error',
  checkPadding: true,
  isSectorUnwritten: false,
};

export const LOG_COMPARISON: ComparisonSpec<ReaderModule, Context, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => ({
    // The end of a log has the most cases.
    call: oneOf(random, [...CALLS, 'end']),
    ...randomLogPlan(random),
    // The smaller limits reject every entry, or only one that contains a log.
    maxBodyBytes: oneOf(random, [MAX_BODY_BYTES, MAX_BODY_BYTES, MAX_BODY_BYTES, 1000, 90]),
    hasShortReads: random.integer(3) === 0,
    isEmptyFile: random.integer(30) === 0,
    isLastLog: random.integer(3) > 0,
    onTornTail: oneOf(random, ['cut', 'cut', 'error'] as const),
    checkPadding: random.integer(4) > 0,
    stopReason: oneOf(random, STOP_REASONS),
    tail: oneOf(random, TAILS),
    isSectorUnwritten: random.integer(2) === 0,
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (context, step) => {
    if (step.call === 'findEntryEnd') return runFindEntryEnd(context, step);
    return step.call === 'classifyLogEnd' ? runClassifyLogEnd(context, step) : readLog(context, step);
  },
  simplify: simplifyToward(SIMPLEST),
  sequences: 250,
};

function runClassifyLogEnd(
  { module, attempt }: Context,
  { stopReason, tail: kind, onTornTail, isSectorUnwritten }: Step,
): unknown {
  const mayTruncate = onTornTail === 'cut';
  const tail = kind === 'entries-follow' ? { kind, entryBytes: NEXT_ENTRY_OFFSET } : { kind };
  attempt.record(`classifyLogEnd('${stopReason}', ${kind}, ${mayTruncate}, () => ${isSectorUnwritten})`);
  if (kind === 'undecided') reach(SITUATIONS.undecided);
  return module.classifyLogEnd(stopReason, tail, mayTruncate, (nextEntryBytes) => {
    if (kind === 'entries-follow')
      attempt.equal(nextEntryBytes, NEXT_ENTRY_OFFSET, 'the argument of isSectorUnwritten');
    return isSectorUnwritten;
  });
}

function runFindEntryEnd({ module, attempt }: Context, step: Step): unknown {
  const { entry, maxBodyBytes } = step;
  const { bytes, boundaries } = corruptLog(attempt, step);
  const startBytes = Math.min(boundaries[entry] ?? 0, bytes.length);
  // A small window has to slide and grow, as the reader's does for a large entry.
  const window = new ByteWindow(sourceOf(attempt, bytes, step), 64);
  window.ensure(boundaries[entry - 1] ?? 0, FILE_HEADER_BYTES);
  const { memory } = window;
  const ensure = window.ensure.bind(window);
  window.ensure = (offsetBytes, requestedBytes) => {
    const maxBytes = ENTRY_OVERHEAD_BYTES + maxBodyBytes;
    if (requestedBytes > maxBytes)
      attempt.fail(`at most ${maxBytes}`, `${requestedBytes}`, 'the bytes requested from the window');
    return ensure(offsetBytes, requestedBytes);
  };
  attempt.record(`findEntryEnd(window, ${startBytes}, ${maxBodyBytes}) with a window of 64 bytes`);
  const result = module.findEntryEnd(window, startBytes, maxBodyBytes);
  if (typeof result === 'number' && window.memory !== memory) reach(SITUATIONS.windowReplaced);
  return result;
}

function readLog({ module, attempt }: Context, step: Step): unknown {
  const { call, maxBodyBytes, isLastLog, onTornTail, checkPadding } = step;
  if (step.isEmptyFile) attempt.record('an empty file');
  const bytes = step.isEmptyFile ? Buffer.alloc(0) : corruptLog(attempt, step).bytes;
  const source = sourceOf(attempt, call === 'header' ? withCorruptHeader(attempt, bytes, step) : bytes, step);
  const options = { maxEntryBytes: maxBodyBytes, isLastLog, onTornTail, checkPadding };
  attempt.record(`read the log with ${JSON.stringify(options)}`);
  const read: string[] = [];
  const result = resultOf(() => {
    const log = module.readTxnLog(source, options);
    const endBefore = resultOf(() => log.end);
    const next = (): string => resultOf(() => formatEntry(log.next()));
    do read.push(next());
    while (read.at(-1)?.startsWith('transaction') && read.length <= MAX_ENTRIES);
    // Call `next` once more after the end or the error.
    read.push(next());
    const end = resultOf(() => {
      const { reason, endBytes, needsTruncation } = log.end;
      reachOutcome(reason);
      if (reason === 'padding' && !checkPadding) reach(SITUATIONS.uncheckedPadding);
      const isInLastEntry = read.length === MAX_ENTRIES + 1;
      if (reason === 'torn-entry' && step.hasLogInside && isInLastEntry) reach(SITUATIONS.embeddedLog);
      return { reason, endBytes, needsTruncation };
    });
    if (endBefore !== 'no end' && endBefore !== end) return 'log.end has changed';
    return call === 'next' ? 'a log' : `a log that ends with ${end}`;
  });
  // How the log ends is the subject of a later gap.
  return { result, read: call === 'next' ? read.filter((text) => text.includes('transaction')) : read };
}

function sourceOf(attempt: Attempt, bytes: Buffer, { hasShortReads }: Step): ByteSource {
  if (!hasShortReads) return fileOf(bytes);
  attempt.record(`each read of the file returns at most ${SHORT_READ_BYTES} bytes`);
  return withShortReads(fileOf(bytes), SHORT_READ_BYTES);
}

const reachOutcome = (reason: string): void => reach(OUTCOMES[reason] ?? reason);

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
    if (error instanceof TxnLogError) {
      reachOutcome(error.reason);
      // The student's file words this error itself, as in the starter of its release.
      if (error.reason === 'not-a-log') return `${error.reason} at ${error.offsetBytes}`;
      // The message describes the entry in the window and the tail, and then gives general advice.
      return `${error.reason} at ${error.offsetBytes} (${error.message.split('. ', 1).join()})`;
    }
    if (error instanceof Error && error.message.includes('was not read to its end')) return 'no end';
    throw error;
  }
}
