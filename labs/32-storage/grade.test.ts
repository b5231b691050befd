/** The checks of lab 32, in the order of the text. Each unit check depends only on its own gap and earlier ones. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import {
  checkLogCoversSkippedSnapshots,
  checkNoGap,
  LogReplay,
  loadNewestSnapshot,
  recover,
  replayLogs,
} from '#32-storage/recovery.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { corruptSnapshot } from '#simulator/checkers/log-gap-check.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { RECOVERY_COMPARISON, RECOVERY_SITUATIONS } from './grade-calls.js';
import { StoredDataDir } from './grade-data-dir.js';
import { at, FakeDataFiles, formatData, fuzzyData, SETTINGS, snapshot, txn } from './grade-files.js';

const NO_SILENT_LOSS = 'Recovery restores every acknowledged transaction, or fails with an error.';
const EXACT_STATE =
  'After replay, the tree is exactly the state at the last transaction, however fuzzy the snapshot was.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';

const NO_DIGEST_CHECK = { onTxnApplied() {} };

/** Expects the call to throw a `RecoveryError`, and returns its message. */
function expectRecoveryError(attempt: Attempt, call: () => unknown): string {
  try {
    call();
  } catch (error) {
    if (error instanceof RecoveryError) return error.message;
    throw error;
  }
  return attempt.fail('a RecoveryError', 'no error');
}

// ---------------------------------------------------------------------- 32.1 loading the newest usable snapshot

unit({ gap: '32.1', name: 'the newest snapshot is loaded', invariant: NO_SILENT_LOSS }, (attempt) => {
  const files = new FakeDataFiles(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20']);
  const result = loadNewestSnapshot(files, files.log, SETTINGS);
  attempt.equal(result?.lastTimeMs, 0x20, 'the zxid of the loaded snapshot');
  attempt.equal(result?.skipped, [], 'skipped');
  attempt.equal(
    loadNewestSnapshot(new FakeDataFiles(attempt, ['log.1']), files.log, SETTINGS),
    null,
    'the result without a snapshot',
  );
});

unit({ gap: '32.1', name: 'a corrupt snapshot is skipped with a warning', invariant: NO_SILENT_LOSS }, (attempt) => {
  const files = new FakeDataFiles(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20'], { 'snapshot.20': 'corrupt' });
  const result = loadNewestSnapshot(files, files.log, SETTINGS);
  attempt.equal(result?.lastTimeMs, 0x10, 'the zxid of the loaded snapshot');
  attempt.equal(
    result?.skipped.map(({ name }) => name),
    ['snapshot.20'],
    'skipped',
  );
  attempt.assert(files.warnings.length > 0, 'a warning', 'none');
});

// ------------------------------------------------------------------------------- 32.2 detecting gaps in the log

unit(
  { gap: '32.2', name: 'consecutive zxids are accepted, and a gap is an error', invariant: NO_SILENT_LOSS },
  (attempt) => {
    const check = attempt.function('checkNoGap', checkNoGap);
    check(at(5), at(6), 'log.6');
    check(null, at(9), 'log.9');
    check(at(6), at(5), 'log.5');
    const message = expectRecoveryError(attempt, () => check(at(6), at(9), 'log.9'));
    attempt.assert(
      message.includes('between 0x6 and 0x9'),
      'the error names the zxids on both sides of the gap',
      message,
    );
    expectRecoveryError(attempt, () => check(at(6), at(0x2_0000_0008), 'log.200000008'));
    expectRecoveryError(attempt, () => check(at(6), at(0x1_0000_0000), 'log.100000000'));
  },
);

// --------------------------------------------------------------------------------- 32.3 replaying a transaction

unit({ gap: '32.3', name: 'only transactions after the snapshot are replayed', invariant: EXACT_STATE }, (attempt) => {
  const data = fuzzyData(5, 0);
  attempt.record('the data comes from a snapshot at zxid 0x5');
  const replay = new LogReplay(data, true, NO_DIGEST_CHECK);
  for (const id of [4, 5, 6, 7]) {
    attempt.record(`replay.add(0x${id}, …)`);
    replay.add(txn(id), 'log.4');
  }
  attempt.equal(replay.count, 2, 'replay.count');
  attempt.equal(formatData(data), formatData(fuzzyData(7, 0)), 'the recovered data');
});

// ----------------------------------------------------------------------------- 32.4 choosing the logs to replay

unit(
  { gap: '32.4', name: 'replay starts with the log that spans the snapshot’s zxid', invariant: NO_SILENT_LOSS },
  (attempt) => {
    const files = new FakeDataFiles(attempt, ['log.1', 'log.4', 'log.8']);
    const replay = new LogReplay(fuzzyData(5, 0), true, NO_DIGEST_CHECK);
    replay.add = () => {};
    attempt.record('replayLogs(files, …) onto a snapshot at zxid 0x5');
    replayLogs(files, replay);
    attempt.equal(files.read, ['log.4', 'log.8 (as the last log)'], 'the logs that were read');
    for (const name of ['log.4', 'log.8']) {
      const corruptFiles = new FakeDataFiles(attempt, ['log.4', 'log.8'], { [name]: 'corrupt' });
      attempt.throws(() => replayLogs(corruptFiles, replay), TxnLogError, 'replayLogs(files, …)');
    }
  },
);

// ---------------------------------------------------------------------------- 32.5 detecting a missing log tail

unit(
  { gap: '32.5', name: 'the logs must reach the zxid of a skipped snapshot', invariant: NO_SILENT_LOSS },
  (attempt) => {
    const skipped = [snapshot('snapshot.20')];
    attempt.record('checkLogCoversSkippedSnapshots(settings, [snapshot.20], 0x25)');
    checkLogCoversSkippedSnapshots(SETTINGS, skipped, at(0x25));
    attempt.record('checkLogCoversSkippedSnapshots(settings, [snapshot.20], 0x15)');
    const message = expectRecoveryError(attempt, () => checkLogCoversSkippedSnapshots(SETTINGS, skipped, at(0x15)));
    attempt.assert(message.includes('snapshot.20'), 'the error names the snapshot', message);
  },
);

// ------------------------------------------------------------------------------------------ 32.6 full recovery

unit(
  { gap: '32.6', name: 'recover rebuilds the tree, and logs need a snapshot', invariant: EXACT_STATE },
  async (attempt) => {
    const dataDir = await StoredDataDir.get();
    attempt.record(`recover(disk, log, settings) with the files ${dataDir.names.join(', ')}`);
    const result = dataDir.recover(recover, []);
    attempt.equal(result.data, formatData(fuzzyData(10, 0)), 'the data after transactions 1 to 10');
    attempt.equal(result.replayed, 2, 'the number of transactions replayed onto the snapshot at zxid 0x8');

    attempt.record('recover(disk, log, settings) without snapshot.8, and with a corrupt log.4');
    attempt.throws(() => dataDir.recover(recover, ['snapshot.8'], ['log.4']), TxnLogError);

    const deleted = dataDir.names.filter((name) => name !== 'log.1');
    const recoverFromUnwrittenLog = (trustEmptySnapshot: boolean): Readonly<Record<string, unknown>> => {
      attempt.record(`recover(disk, log, { trustEmptySnapshot: ${trustEmptySnapshot} }) with only an unwritten log.1`);
      return dataDir.recover(recover, deleted, ['log.1'], { trustEmptySnapshot });
    };
    expectRecoveryError(attempt, () => recoverFromUnwrittenLog(false));
    attempt.equal(recoverFromUnwrittenLog(true).isNew, false, 'isNew');
  },
);

// ------------------------------------------------------------------------------------------ a simulated server

const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };
/** Larger than a snapshot slice, so that writes are applied during the snapshot. */
const LARGE = 'x'.repeat(300_000);

simulated(
  {
    gap: '32.3',
    name: 'every node survives power losses and corrupt snapshots',
    invariant: EXACT_STATE,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { snapCount: 10 } });
    await zoo.settle(zoo.start());
    for (let round = 1; round <= 3; round++) {
      const workers = await zoo.settle(Promise.all(['w1', 'w2', 'w3'].map((name) => zoo.connect(`${name}-${round}`))));
      attempt.record('w1, w2 and w3 write concurrently');
      const work = workers.map(async (worker, index) => {
        const path = await worker.create('/payout-', LARGE, { mode: CreateMode.persistentSequential });
        for (let batch = 1; batch <= 15; batch++) {
          await worker.create(`${path}/batch-${batch % 4}`, `${batch}`);
          await worker.setData(path, `w${index + 1}: ${batch}`);
          await worker.delete(`${path}/batch-${batch % 4}`);
        }
      });
      await zoo.settle(Promise.all(work));
      const expected = nodesOf(zoo);
      attempt.record('the server loses power');
      zoo.crash();
      zoo.machine.restart();
      const { disk } = zoo.machine.world;
      const [newest, ...others] = sortSnapshotNames(disk.list(DIRECTORIES.snapshotDirectory));
      if (newest && others.length > 0 && attempt.random.integer(2) === 0) {
        attempt.record(`a bit flips in ${newest.name}`);
        corruptSnapshot(disk, DIRECTORIES, newest, attempt.random.integer(2 ** 20));
      }
      await zoo.settle(zoo.start());
      attempt.safety('committed-writes-survive').equal(nodesOf(zoo), expected, 'the nodes after the restart');
    }
  },
);

/** Returns the path, data and version of every node that the clients created. */
const nodesOf = (zoo: { nodes(): readonly { path: string; data: unknown; stat: { version: number } }[] }): string[] =>
  zoo
    .nodes()
    .filter(({ path }) => path.startsWith('/payout'))
    .map(({ path, data, stat }) => `${path} ${String(data).slice(0, 20)} ${stat.version}`)
    .sort();

compared(
  {
    gap: '32.3',
    name: 'matches the reference on random files and histories',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: RECOVERY_SITUATIONS,
  },
  RECOVERY_COMPARISON,
);

budget(
  {
    gap: '32.1',
    name: 'recovery stops at the first usable snapshot, and loads it once',
    invariant: 'No snapshot is loaded needlessly.',
    unit: 'snapshots loaded',
    reference: 4,
    limit: 4,
  },
  async (attempt) => {
    const dataDir = await StoredDataDir.get();
    let snapshotsLoaded = 0;
    for (const corrupt of [[], ['snapshot.8']]) {
      attempt.record(`recover from ${dataDir.names.join(', ')}; corrupt: ${corrupt.join() || 'none'}`);
      const { data } = dataDir.recover(recover, [], corrupt);
      attempt.equal(data, formatData(fuzzyData(10, 0)), 'the data after transactions 1 to 10');
      snapshotsLoaded += dataDir.snapshotsLoaded;
    }
    attempt.record(`recover from ${dataDir.names.join(', ')}, up to zxid 0x3`);
    dataDir.recover(recover, [], [], { upTo: at(3) });
    return snapshotsLoaded + dataDir.snapshotsLoaded;
  },
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '32.2',
    name: 'the counter of a zxid may overflow into the next epoch',
    invariant: NO_SILENT_LOSS,
    cornerCase:
      'A zxid that is exactly `last + 1n` is never a gap, even if its epoch differs. Any other zxid of a later epoch needs the counter 1.',
  },
  (attempt) => {
    const check = attempt.function('checkNoGap', checkNoGap);
    attempt.record('the counter of a standalone server overflows');
    check(at(0xffff_ffff), at(0x1_0000_0000), 'log.1');
    check(at(0x1_0000_0000), at(0x1_0000_0001), 'log.1');
    check(at(0x1_0000_0001), at(0x1_0000_0000), 'log.1');
    expectRecoveryError(attempt, () => check(at(0xffff_fffe), at(0x1_0000_0000), 'log.1'));
    expectRecoveryError(attempt, () => check(at(0xffff_ffff), at(0x2_0000_0000), 'log.1'));
  },
);

unit(
  {
    gap: '32.5',
    name: 'a skipped snapshot is compared by all 64 bits of its zxid',
    invariant: NO_SILENT_LOSS,
    cornerCase: USE_BIGINTS,
  },
  (attempt) => {
    attempt.record('checkLogCoversSkippedSnapshots(settings, [snapshot.7fff000000000002], 0x7fff000000000001)');
    const late = [snapshot('snapshot.7fff000000000002')];
    expectRecoveryError(attempt, () => checkLogCoversSkippedSnapshots(SETTINGS, late, at(0x7fff_0000_0000_0001n)));
  },
);
