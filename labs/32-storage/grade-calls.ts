/** Generates random directories and histories, for comparing the learner's recovery functions with the reference. */

import { DiskError } from '#00-introduction/world.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { StoredDataDir } from './grade-data-dir.js';
import { at, FakeDataFiles, formatData, fuzzyData, type LoadFailure, SETTINGS, snapshot, txn } from './grade-files.js';

type RecoveryModule = typeof import('#32-storage/recovery.js');

const GAPS = {
  loadNewestSnapshot: '32.1',
  checkNoGap: '32.2',
  add: '32.3',
  replayLogs: '32.4',
  checkLogCoversSkippedSnapshots: '32.5',
  recover: '32.6',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
/** `recover` is chosen rarely, because it reads real files and is slow. */
const RECOVER_ONE_IN = 12;

/** The zxids that file names can have: every fourth one, and two from the next epoch. */
const FILE_ZXIDS = [0, 4, 8, 12, 16, 2 ** 32, 2 ** 32 + 4].map((number) => number.toString(16));

interface Step {
  readonly call: keyof typeof GAPS;
  readonly files: readonly string[];
  readonly corrupt: readonly string[];
  /** Opening the newest snapshot fails with EMFILE. */
  readonly failsToOpen: boolean;
  readonly unwritten: readonly string[];
  /** The snapshot's zxid, and how many later transactions it also contains. */
  readonly last: number;
  readonly ahead: number;
  readonly isLoaded: boolean;
  readonly upTo: number | null;
  /** The log's first zxid, its number of transactions, and the size of the gap in the middle. */
  readonly first: number;
  readonly count: number;
  readonly missing: number;
  readonly isNewEpoch: boolean;
  /** The files that are deleted from the complete directory. */
  readonly deleted: readonly string[];
  readonly trustsEmptySnapshot: boolean;
}

/** Chooses the files to delete: for snapshots and for logs, either all of them or a random subset. */
function chooseDeleted(random: SeededRandom): string[] {
  const kinds = [
    ['snapshot.0', 'snapshot.4', 'snapshot.8'],
    ['log.1', 'log.4', 'log.8'],
  ];
  return kinds.flatMap((names) => (random.integer(4) === 0 ? names : names.filter(() => random.integer(3) === 0)));
}

interface Fixture {
  readonly module: RecoveryModule;
  readonly attempt: Attempt;
}

const SIMPLEST: Partial<Step> = {
  failsToOpen: false,
  unwritten: [],
  ahead: 0,
  isLoaded: true,
  upTo: null,
  missing: 0,
  isNewEpoch: false,
};

export const RECOVERY_COMPARISON: ComparisonSpec<RecoveryModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const randomNames = (kind: string): string[] =>
      FILE_ZXIDS.filter(() => random.integer(3) > 0).map((id) => `${kind}.${id}`);
    const snapshots = randomNames('snapshot');
    const last = random.integer(8);
    return {
      call: random.integer(RECOVER_ONE_IN) === 0 ? 'recover' : oneOf(random, CALLS.slice(0, -1)),
      files: [...snapshots, ...randomNames('log')],
      corrupt: snapshots.filter(() => random.integer(3) === 0),
      failsToOpen: random.integer(6) === 0,
      unwritten: random.integer(3) === 0 ? ['log.200000000'] : [],
      last,
      ahead: random.integer(4),
      isLoaded: random.integer(4) > 0,
      upTo: random.integer(3) === 0 ? 1 + random.integer(16) : null,
      first: Math.max(1, last + 1 - random.integer(4)),
      count: 1 + random.integer(8),
      missing: random.integer(3),
      isNewEpoch: random.integer(3) === 0,
      deleted: chooseDeleted(random),
      trustsEmptySnapshot: random.integer(3) === 0,
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: async (fixture, step) => {
    try {
      return await HANDLERS[step.call](fixture, step);
    } catch (error) {
      if (error instanceof RecoveryError || error instanceof DiskError) return `${error.name}: ${error.message}`;
      throw error;
    }
  },
  simplify: (step) => [
    ...step.files.map((removed) => ({
      ...step,
      files: step.files.filter((name) => name !== removed),
      corrupt: step.corrupt.filter((name) => name !== removed),
    })),
    ...simplifyToward<Step>(SIMPLEST)(step),
    ...(step.count > 1 ? [{ ...step, count: step.count - 1 }] : []),
  ],
};

const HANDLERS: Readonly<Record<Step['call'], (fixture: Fixture, step: Step) => unknown>> = {
  loadNewestSnapshot: ({ module, attempt }, { files, corrupt, failsToOpen, upTo }) => {
    const failures: Record<string, LoadFailure> = Object.fromEntries(corrupt.map((name) => [name, 'corrupt']));
    const listed = new FakeDataFiles(attempt, files, failures);
    const [newest] = listed.snapshots;
    const source =
      failsToOpen && newest
        ? new FakeDataFiles(attempt, files, { ...failures, [newest.name]: 'cannot be opened' })
        : listed;
    attempt.record(`loadNewestSnapshot(files, log, { upTo: ${upTo} })`);
    const result = module.loadNewestSnapshot(
      source,
      source.log,
      upTo === null ? SETTINGS : { ...SETTINGS, upTo: at(upTo) },
    );
    return {
      loaded: result && `the snapshot at zxid 0x${result.lastTimeMs.toString(16)}`,
      skipped: result?.skipped.map(({ name }) => name),
      warnings: source.warnings.length,
    };
  },
  checkNoGap: ({ module, attempt }, { last, first, ahead, missing, isLoaded, isNewEpoch }) => {
    const next = (isNewEpoch ? (1 + ahead) * 2 ** 32 + 1 : first) + missing;
    attempt.record(`checkNoGap(${isLoaded ? `0x${last}` : null}, 0x${next.toString(16)}, 'log.1')`);
    module.checkNoGap(isLoaded ? at(last) : null, at(next), 'log.1');
    return 'nothing is missing';
  },
  add: replay,
  recover: async ({ module, attempt }, { deleted, upTo, trustsEmptySnapshot }) => {
    const source = await StoredDataDir.get();
    attempt.record(`files: ${source.names.filter((name) => !deleted.includes(name)).join(', ') || 'none'}`);
    attempt.record(`recover(disk, log, { upTo: ${upTo}, trustEmptySnapshot: ${trustsEmptySnapshot} })`);
    return source.recover(module.recover, deleted, {
      trustEmptySnapshot: trustsEmptySnapshot,
      ...(upTo !== null && { upTo: at(upTo) }),
    });
  },
  replayLogs: ({ module, attempt }, { files, unwritten, last, isLoaded }) => {
    const source = new FakeDataFiles(attempt, files, {}, unwritten);
    const data = fuzzyData(2 * last, 0);
    attempt.record(`replayLogs(files, …) onto a snapshot at zxid 0x${(2 * last).toString(16)}`);
    const silent = { onTxnApplied() {} };
    // Stub out `add`, which belongs to another gap.
    const stubbedReplay = new module.LogReplay(data, isLoaded, silent);
    const replayedPaths: string[] = [];
    stubbedReplay.add = (_transaction, path) => void replayedPaths.push(path);
    module.replayLogs(source, stubbedReplay);
    return { 'logs that were read': source.read, 'logs whose transactions were passed to replay.add': replayedPaths };
  },
  checkLogCoversSkippedSnapshots: ({ module, attempt }, { files, last }) => {
    const skipped = files
      .filter((name) => name.startsWith('snapshot'))
      .map(snapshot)
      .reverse();
    attempt.record(
      `checkLogCoversSkippedSnapshots(settings, [${skipped.map(({ name }) => name).join(', ')}], 0x${(2 * last).toString(16)})`,
    );
    module.checkLogCoversSkippedSnapshots(SETTINGS, skipped, at(2 * last));
    return 'nothing is missing';
  },
};

function replay({ module, attempt }: Fixture, step: Step): unknown {
  const { last, ahead, isLoaded, upTo, first, count, missing, isNewEpoch } = step;
  const data = fuzzyData(isLoaded ? last : 0, isLoaded ? ahead : 0);
  const reported: string[] = [];
  const digests = { onTxnApplied: (id: bigint) => void reported.push(id.toString(16)) };
  attempt.record(
    `the data is ${isLoaded ? `a snapshot at zxid 0x${last} that includes ${ahead} later transactions` : 'a fresh tree'}`,
  );
  const replaying = new module.LogReplay(data, isLoaded, digests, upTo === null ? undefined : at(upTo));
  const middle = first + Math.floor(count / 2);
  const ids = Array.from({ length: count }, (_, index) => {
    const id = first + index;
    if (id < middle) return BigInt(id);
    return isNewEpoch ? (1n << 32n) + BigInt(id - middle + 1) : BigInt(id + missing);
  });
  let error = 'none';
  for (const transaction of ids.map((id): Transaction => txn(id))) {
    attempt.record(
      `replay.add(0x${transaction.header.zxid.toString(16)}: ${JSON.stringify(transaction.body.type)}, 'log.1')`,
    );
    try {
      replaying.add(transaction, 'log.1');
    } catch (thrown) {
      if (!(thrown instanceof RecoveryError)) throw thrown;
      error = thrown.message;
      break;
    }
  }
  const { lastTimeMs, lastSessions } = replaying;
  return {
    data: formatData(data),
    'transactions replayed': replaying.count,
    'zxids reported to digests': reported,
    lastTimeMs,
    lastSessions: [...lastSessions].map(String),
    error,
  };
}
