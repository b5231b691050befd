/**
 * The randomized comparison of lab 27: generates directory contents and calls on them, to compare with the reference.
 */
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { formatDecisions, InMemoryDirs } from './grade-dirs.js';
import { runPurge, type Scenario } from './grade-interruptions.js';
import { PURGE_SITUATIONS } from './grade-situations.js';

type PurgeModule = typeof import('#27-log-purging/purge.js');

const GAPS = {
  findNewestValidSnapshots: '27.1',
  classifySnapshots: '27.2',
  classifyLogs: '27.3',
  planPurge: '27.4',
  purge: '27.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** Each configuration is the zxids that files may be named after. In the first, the names grow from one digit to two. */
export const ZXID_RANGES: readonly (readonly Zxid[])[] = [
  [0n, 1n, 8n, 9n, 0xan, 0xfn, 0x10n, 0x11n, 0x20n].map((value) => zxid(value)),
  [0x7ffen, 0x7fffn].flatMap((epoch) => [1n, 2n, 3n, 9n].map((counter) => zxid((epoch << 48n) | counter))),
];
/** A compressed and an uncompressed snapshot can have the same zxid. */
const SUFFIXES = [[''], [''], ['', '.gz'], ['.gz']];

interface Step extends Scenario {
  readonly call: keyof typeof GAPS;
  /** For `planPurge`: the snapshots that have been deleted since they were verified. */
  readonly deleted: readonly string[];
  /** For `classifyLogs`. */
  readonly oldestZxid: Zxid;
}

interface Context {
  readonly module: PurgeModule;
  readonly attempt: Attempt;
}

export const PURGE_COMPARISON: ComparisonSpec<PurgeModule, Context, Step, readonly Zxid[]> = {
  configurations: ZXID_RANGES,
  // The steps are independent of each other, so long sequences would add nothing.
  maxSteps: 12,
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random, _index, zxids) => {
    const snapshots = zxids
      .filter(() => random.integer(3) > 0)
      .flatMap((at) => oneOf(random, SUFFIXES).map((suffix) => `snapshot.${hex(at)}${suffix}`));
    const logs = zxids.filter((at) => at > 0n && random.integer(3) > 0).map((at) => `log.${hex(at)}`);
    const event = oneOf(random, [null, 'stop', 'replace', 'lose', 'fail'] as const);
    return {
      call: oneOf(random, CALLS),
      names: [...snapshots, ...logs],
      corrupt: snapshots.filter(() => random.integer(4) === 0),
      deleted: snapshots.filter(() => random.integer(6) === 0),
      count: 1 + random.integer(4),
      oldestZxid: oneOf(random, zxids),
      interruption: event === null ? null : { event, during: random.integer(4), victim: random.integer(4) },
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply,
  simplify: (step) => [
    ...step.names.map((omitted) => {
      const omit = (names: readonly string[]): string[] => names.filter((name) => name !== omitted);
      return { ...step, names: omit(step.names), corrupt: omit(step.corrupt), deleted: omit(step.deleted) };
    }),
    ...(step.deleted.length > 0 ? [{ ...step, deleted: [] }] : []),
    ...(step.interruption === null ? [] : [{ ...step, interruption: null }]),
  ],
};

async function apply({ module, attempt }: Context, step: Step): Promise<unknown> {
  const { call, names, corrupt, deleted, count, oldestZxid } = step;
  if (call === 'purge') return runPurge(attempt, module.purge, step);
  const dirs = new InMemoryDirs(attempt, names, corrupt);
  const valid = dirs.snapshots.filter(({ name }) => !corrupt.includes(name));
  const retained = valid.slice(0, count);
  switch (call) {
    case 'findNewestValidSnapshots': {
      if (valid.length < count) reach(PURGE_SITUATIONS.tooFewValid);
      attempt.record(`findNewestValidSnapshots(dirs, ${count})`);
      const found = await module.findNewestValidSnapshots(dirs, count);
      return { valid: found.map(({ name }) => name), read: dirs.read.toSorted() };
    }
    case 'classifySnapshots': {
      const oldest = retained.at(-1);
      if (oldest === undefined) return null;
      if (dirs.snapshots.some((each) => each.zxid === oldest.zxid && !retained.some(({ name }) => name === each.name)))
        reach(PURGE_SITUATIONS.sameZxid);
      attempt.record(`classifySnapshots(dirs.snapshots, [${retained.map(({ name }) => name).join(', ')}])`);
      return formatDecisions(module.classifySnapshots(dirs.snapshots, retained));
    }
    case 'classifyLogs':
      for (const log of dirs.logs) {
        if (log.zxid === oldestZxid) reach(PURGE_SITUATIONS.logAtSnapshot);
        if (log.zxid === oldestZxid + 1n) reach(PURGE_SITUATIONS.logAfterSnapshot);
        if (log.zxid > oldestZxid && Number(log.zxid) === Number(oldestZxid)) reach(PURGE_SITUATIONS.highEpoch);
      }
      attempt.record(`classifyLogs(dirs.logs, 0x${hex(oldestZxid)})`);
      return formatDecisions(module.classifyLogs(dirs.logs, oldestZxid));
    case 'planPurge': {
      for (const name of deleted) dirs.change(`${name} is deleted`, (present) => present.delete(name));
      for (const gone of retained.filter(({ name }) => deleted.includes(name))) {
        if (valid.filter(({ name }) => !deleted.includes(name)).length >= count) reach(PURGE_SITUATIONS.spareSnapshot);
        if (dirs.snapshots.some((each) => each.zxid === gone.zxid)) reach(PURGE_SITUATIONS.twinRemains);
      }
      attempt.record(`planPurge(dirs, [${valid.map(({ name }) => name).join(', ')}], ${count})`);
      return formatDecisions(module.planPurge(dirs, valid, count));
    }
  }
}
