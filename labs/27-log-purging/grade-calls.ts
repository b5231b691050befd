/**
 * The randomized comparison of lab 27: generates directory contents and calls on them, to compare with the reference.
 */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { formatDecisions, InMemoryDirs, log, snapshot } from './grade-dirs.js';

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
const ZXIDS = Array.from({ length: 9 }, (_, index) => (index * 0x10).toString(16));
/** A compressed and an uncompressed snapshot can have the same zxid. */
const SUFFIXES = [[''], [''], ['', '.gz'], ['.gz']];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly names: readonly string[];
  readonly corrupt: readonly string[];
  /** Whether one of the valid snapshots has been deleted since it was verified. */
  readonly isOneDeleted: boolean;
  readonly count: number;
  /** The purge is stopped after this many deletions. */
  readonly stoppedAfter: number;
}

interface Context {
  readonly module: PurgeModule;
  readonly attempt: ConstructorParameters<typeof InMemoryDirs>[0];
}

export const PURGE_COMPARISON: ComparisonSpec<PurgeModule, Context, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const snapshots = ZXIDS.filter(() => random.integer(3) > 0).flatMap((at) =>
      oneOf(random, SUFFIXES).map((suffix) => `snapshot.${at}${suffix}`),
    );
    const logs = ZXIDS.filter(() => random.integer(3) > 0).map((at) => `log.${at}`);
    return {
      call: oneOf(random, CALLS),
      names: [...snapshots, ...logs],
      corrupt: snapshots.filter(() => random.integer(4) === 0),
      isOneDeleted: random.integer(4) === 0,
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
      corrupt: step.corrupt.filter((name) => name !== left),
    })),
    ...(step.isOneDeleted ? [{ ...step, isOneDeleted: false }] : []),
  ],
};

async function apply({ module, attempt }: Context, step: Step): Promise<unknown> {
  const { call, names, corrupt, isOneDeleted, count, stoppedAfter } = step;
  const dirs = new InMemoryDirs(attempt, names, corrupt);
  if (call === 'findNewestValidSnapshots') {
    attempt.record(`findNewestValidSnapshots(dirs, ${count})`);
    const valid = await module.findNewestValidSnapshots(dirs, count);
    return { valid: valid.map(({ name }) => name), read: dirs.read };
  }
  if (call === 'purge') {
    const before = names.length;
    attempt.record(`purge(dirs, ${count}), stopped after ${stoppedAfter} deletions`);
    const removed = await module.purge(dirs, count, () => before - dirs.remaining.length >= stoppedAfter);
    return { removed: removed.map(({ name }) => name), left: dirs.remaining };
  }
  const valid = dirs.snapshots.filter(({ name }) => !corrupt.includes(name));
  const verified = isOneDeleted ? [snapshot('snapshot.88'), ...valid] : valid;
  if (call === 'planPurge') {
    attempt.record(`planPurge(dirs, [${verified.map(({ name }) => name).join(', ')}], ${count})`);
    return formatDecisions(module.planPurge(dirs, verified, count));
  }
  const retained = valid.slice(0, count);
  if (call === 'classifySnapshots') {
    if (retained.length === 0) return null;
    attempt.record(`classifySnapshots(dirs.snapshots, [${retained.map(({ name }) => name).join(', ')}])`);
    return formatDecisions(module.classifySnapshots(dirs.snapshots, retained));
  }
  const oldest = log(`log.${(count * 0x18).toString(16)}`).zxid;
  attempt.record(`classifyLogs(dirs.logs, 0x${oldest.toString(16)})`);
  return formatDecisions(module.classifyLogs(dirs.logs, oldest));
}
