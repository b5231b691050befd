/**
 * The randomized comparison of lab 27: generates directory contents and calls on them, to compare with the reference.
 */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { inWords, ListedFolders, log, snapshot } from './grade-folders.js';

type PurgeModule = typeof import('#27-log-purging/purge.js');

const GAPS = {
  findNewestValidSnapshots: '27.1',
  classifySnapshots: '27.2',
  classifyLogs: '27.3',
  planPurge: '27.4',
  purge: '27.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** The zxids that files may be named after: multiples of 0x10 up to 0x80. */
const NUMBERS = Array.from({ length: 9 }, (_, index) => (index * 0x10).toString(16));
/** A compressed and an uncompressed snapshot can have the same zxid. */
const SUFFIXES = [[''], [''], ['', '.gz'], ['.gz']];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly names: readonly string[];
  readonly damaged: readonly string[];
  /** Whether one of the valid snapshots has been deleted since it was verified. */
  readonly oneHasGone: boolean;
  readonly count: number;
  /** The purge is stopped after this many deletions. */
  readonly stoppedAfter: number;
}

interface Table {
  readonly module: PurgeModule;
  readonly attempt: ConstructorParameters<typeof ListedFolders>[0];
}

export const PURGE_GAME: ComparisonSpec<PurgeModule, Table, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const snapshots = NUMBERS.filter(() => random.integer(3) > 0).flatMap((at) =>
      oneOf(random, SUFFIXES).map((suffix) => `snapshot.${at}${suffix}`),
    );
    const logs = NUMBERS.filter(() => random.integer(3) > 0).map((at) => `log.${at}`);
    return {
      call: oneOf(random, CALLS),
      names: [...snapshots, ...logs],
      damaged: snapshots.filter(() => random.integer(4) === 0),
      oneHasGone: random.integer(4) === 0,
      count: 1 + random.integer(4),
      stoppedAfter: oneOf(random, [0, 1, 100]),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply,
  simplify: (step) => [
    ...step.names.map((left) => ({
      ...step,
      names: step.names.filter((name) => name !== left),
      damaged: step.damaged.filter((name) => name !== left),
    })),
    ...(step.oneHasGone ? [{ ...step, oneHasGone: false }] : []),
  ],
};

async function apply({ module, attempt }: Table, step: Step): Promise<unknown> {
  const { call, names, damaged, oneHasGone, count, stoppedAfter } = step;
  const folders = new ListedFolders(attempt, names, damaged);
  if (call === 'findNewestValidSnapshots') {
    attempt.record(`findNewestValidSnapshots(dirs, ${count})`);
    const whole = await module.findNewestValidSnapshots(folders, count);
    return { valid: whole.map(({ name }) => name), read: folders.read };
  }
  if (call === 'purge') {
    const before = names.length;
    attempt.record(`purge(dirs, ${count}), stopped after ${stoppedAfter} deletions`);
    const removed = await module.purge(folders, count, () => before - folders.left.length >= stoppedAfter);
    return { removed: removed.map(({ name }) => name), left: folders.left };
  }
  const whole = folders.snapshots.filter(({ name }) => !damaged.includes(name));
  const gone = oneHasGone ? [snapshot('snapshot.88'), ...whole] : whole;
  if (call === 'planPurge') {
    attempt.record(`planPurge(dirs, [${gone.map(({ name }) => name).join(', ')}], ${count})`);
    return inWords(module.planPurge(folders, gone, count));
  }
  const retained = whole.slice(0, count);
  if (call === 'classifySnapshots') {
    if (retained.length === 0) return null;
    attempt.record(`classifySnapshots(dirs.snapshots, [${retained.map(({ name }) => name).join(', ')}])`);
    return inWords(module.classifySnapshots(folders.snapshots, retained));
  }
  const oldest = log(`log.${(count * 0x18).toString(16)}`).zxid;
  attempt.record(`classifyLogs(dirs.logs, 0x${oldest.toString(16)})`);
  return inWords(module.classifyLogs(folders.logs, oldest));
}
