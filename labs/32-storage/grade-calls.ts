/** Generates random directories and histories, for comparing the learner's recovery functions with the reference. */

import { DiskError } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { StoredDataDir } from './grade-data-dir.js';
import { at, FakeDataFiles, fuzzyData, type LoadFailure, SETTINGS, snapshot, zxidOf } from './grade-files.js';
import { type History, REPLAY_SITUATIONS, type RecoveryModule, randomHistory, replayHistory } from './grade-replay.js';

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
const RECOVER_ONE_IN = 8;

const SITUATIONS = {
  skipped: 'a corrupt snapshot before a usable one',
  ioErrorAfterSkip: 'an I/O error after a corrupt snapshot',
  olderEpoch: 'a zxid with a higher counter but an older epoch',
  unwrittenLog: 'an unwritten log after the last real one',
  epochStart: 'a skipped snapshot that only marks the start of an epoch',
  newServer: 'a full recovery without any files',
  incomplete: 'a full recovery whose logs end inside a fuzzy snapshot',
  mismatch: 'a full recovery with a digest mismatch',
} as const;
/** Keyed by a phrase from the error's message. */
const RECOVERY_FAILURES = {
  'but no snapshot': 'a full recovery with logs but no snapshot',
  'no usable snapshot': 'a full recovery with only corrupt snapshots',
  'are missing from the transaction log': 'a full recovery with a gap in the logs',
  'is unusable, and the logs': 'a full recovery whose logs end before a corrupt snapshot',
} as const;
export const RECOVERY_SITUATIONS = [SITUATIONS, RECOVERY_FAILURES, REPLAY_SITUATIONS].flatMap((group) =>
  Object.values<string>(group),
);

/** The zxids that file names can have. They include starts of epochs, and counters whose lower bits are all zero. */
const FILE_ZXIDS = ['0', '4', '8', 'c', '10', '10000', '80000000', '100000000', '100000004', '200000000'];
const STORED_SNAPSHOTS = ['snapshot.0', 'snapshot.4', 'snapshot.8'];

interface Step extends History {
  readonly call: keyof typeof GAPS;
  readonly files: readonly string[];
  readonly corrupt: readonly string[];
  /** The index of the snapshot, newest first, that fails to open with EMFILE. */
  readonly failsToOpen: number | null;
  readonly unwritten: readonly string[];
  /** A zxid at or next to one in a file name. */
  readonly nearFile: bigint;
  /** The files that are deleted from the complete directory. */
  readonly deleted: readonly string[];
  readonly trustsEmptySnapshot: boolean;
}

/** Chooses the files to delete: for snapshots and for logs, either all of them or a random subset. */
function chooseDeleted(random: SeededRandom): string[] {
  const kinds = [STORED_SNAPSHOTS, ['log.1', 'log.4', 'log.8']];
  return kinds.flatMap((names) => (random.integer(4) === 0 ? names : names.filter(() => random.integer(3) === 0)));
}

interface Fixture {
  readonly module: RecoveryModule;
  readonly attempt: Attempt;
}

const SIMPLEST: Partial<Step> = {
  failsToOpen: null,
  epoch: 0,
  unwritten: [],
  ahead: 0,
  hasSnapshot: true,
  upTo: null,
  missing: 0,
  laterEpochs: 0,
};

export const RECOVERY_COMPARISON: ComparisonSpec<RecoveryModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const density = 1 + random.integer(3);
    const randomNames = (kind: string): string[] =>
      FILE_ZXIDS.filter(() => random.integer(4) < density).map((id) => `${kind}.${id}`);
    const snapshots = randomNames('snapshot');
    const nearFile = BigInt(`0x${oneOf(random, FILE_ZXIDS)}`) + BigInt(random.integer(4) - 2);
    return {
      call: random.integer(RECOVER_ONE_IN) === 0 ? 'recover' : oneOf(random, CALLS.slice(0, -1)),
      files: [...snapshots, ...randomNames('log')],
      corrupt: [...new Set([...snapshots, ...STORED_SNAPSHOTS])].filter(() => random.integer(3) === 0),
      failsToOpen: random.integer(3) === 0 ? random.integer(3) : null,
      unwritten: random.integer(3) === 0 ? ['log.300000001'] : [],
      nearFile: nearFile < 0n ? 0n : nearFile,
      ...randomHistory(random),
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
    const failures: Record<string, LoadFailure> = Object.fromEntries(
      corrupt.filter((name) => files.includes(name)).map((name) => [name, 'corrupt']),
    );
    const names = files.filter((name) => name.startsWith('snapshot')).reverse();
    const unopenable = failsToOpen === null ? undefined : names[failsToOpen];
    if (unopenable !== undefined) failures[unopenable] = 'cannot be opened';
    if (failsToOpen === 1 && unopenable && upTo === null && failures[names[0] as string])
      reach(SITUATIONS.ioErrorAfterSkip);
    const source = new FakeDataFiles(attempt, files, failures);
    attempt.record(`loadNewestSnapshot(files, log, { upTo: ${upTo} })`);
    const settings = upTo === null ? SETTINGS : { ...SETTINGS, upTo: at(upTo) };
    try {
      const result = module.loadNewestSnapshot(source, source.log, settings);
      const skipped = result?.skipped.map(({ name }) => name) ?? [];
      if (skipped.length > 0) reach(SITUATIONS.skipped);
      return { loaded: result && `the snapshot at zxid 0x${result.lastTimeMs.toString(16)}`, skipped };
    } finally {
      const { warnings, unusable } = source;
      attempt.assert(
        warnings.length >= unusable.size,
        'a warning for each unusable snapshot',
        `${warnings.length} warnings`,
      );
    }
  },
  checkNoGap: ({ module, attempt }, { epoch, last, first, ahead, missing, hasSnapshot, laterEpochs }) => {
    const isOlderEpoch = laterEpochs === 0 && epoch > 0 && ahead === 0;
    const counter = Math.max(1, (laterEpochs > 0 ? 1 : first) + missing);
    const next = zxidOf(isOlderEpoch ? epoch - 1 : epoch + laterEpochs, counter);
    if (hasSnapshot && isOlderEpoch && counter > last + 1) reach(SITUATIONS.olderEpoch);
    attempt.record(`checkNoGap(${hasSnapshot ? `0x${hex(zxidOf(epoch, last))}` : null}, 0x${hex(next)}, 'log.1')`);
    module.checkNoGap(hasSnapshot ? zxidOf(epoch, last) : null, next, 'log.1');
    return 'nothing is missing';
  },
  add: ({ module, attempt }, step) => replayHistory(module, attempt, step),
  recover: recoverFromFiles,
  replayLogs: ({ module, attempt }, { files, unwritten, nearFile }) => {
    const source = new FakeDataFiles(attempt, files, {}, unwritten);
    if (unwritten.length > 0 && source.logs.length > 1) reach(SITUATIONS.unwrittenLog);
    const data = fuzzyData(0, 0);
    data.tree.lastProcessedZxid = at(nearFile);
    attempt.record(`replayLogs(files, …) onto a snapshot at zxid 0x${hex(nearFile)}`);
    const silent = { onTxnApplied() {} };
    // Stub out `add`, which belongs to another gap.
    const stubbedReplay = new module.LogReplay(data, true, silent);
    const replayedPaths: string[] = [];
    stubbedReplay.add = (_transaction, path) => void replayedPaths.push(path);
    module.replayLogs(source, stubbedReplay);
    return { 'logs that were read': source.read, 'logs whose transactions were passed to replay.add': replayedPaths };
  },
  checkLogCoversSkippedSnapshots: ({ module, attempt }, { files, nearFile }) => {
    const skipped = files
      .filter((name) => name.startsWith('snapshot'))
      .map(snapshot)
      .reverse();
    attempt.record(
      `checkLogCoversSkippedSnapshots(settings, [${skipped.map(({ name }) => name).join(', ')}], 0x${hex(nearFile)})`,
    );
    module.checkLogCoversSkippedSnapshots(SETTINGS, skipped, at(nearFile));
    if (skipped.some(({ zxid }) => zxid > nearFile)) reach(SITUATIONS.epochStart);
    return 'nothing is missing';
  },
};

async function recoverFromFiles({ module, attempt }: Fixture, step: Step): Promise<unknown> {
  const { deleted, corrupt, upTo, trustsEmptySnapshot } = step;
  const source = await StoredDataDir.get();
  const names = source.names.filter((name) => !deleted.includes(name));
  attempt.record(
    `files: ${names.map((name) => (corrupt.includes(name) ? `${name} (corrupt)` : name)).join(', ') || 'none'}`,
  );
  attempt.record(`recover(disk, log, { upTo: ${upTo}, trustEmptySnapshot: ${trustsEmptySnapshot} })`);
  const settings = { trustEmptySnapshot: trustsEmptySnapshot, ...(upTo !== null && { upTo: at(upTo) }) };
  try {
    const result = source.recover(module.recover, deleted, corrupt, settings);
    if (result.isNew) reach(SITUATIONS.newServer);
    if (!result.isComplete && result.warnsOfIncompleteSnapshot) reach(SITUATIONS.incomplete);
    if (result.warnsOfMismatch) reach(SITUATIONS.mismatch);
    return result;
  } catch (error) {
    for (const [phrase, situation] of Object.entries(RECOVERY_FAILURES))
      if (String(error).includes(phrase)) reach(situation);
    throw error;
  }
}
