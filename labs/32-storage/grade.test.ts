/** The checks of lab 32, in the order of the text. Each unit check needs only gaps up to its own. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { corruptSnapshot } from '#27-log-purging/simulation/log-gap-check.js';
import {
  checkLogCoversSkippedSnapshots,
  checkNoGap,
  LogReplay,
  loadNewestSnapshot,
  recover,
  replayLogs,
} from '#32-storage/recovery.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { RECOVERY_GAME } from './grade-calls.js';
import { at, fuzzyData, inWords, ListedFiles, SETTINGS, snapshot, txn } from './grade-files.js';
import { StoredFolder } from './grade-folder.js';

const ALL_THERE = 'A start finds everything that was acknowledged, or says that it is missing.';
const EXACT = 'The tree after the replay is that of the last transaction, whatever moment the snapshot shows.';
const AS_PROMISED = 'Each function does what the comment above it says.';

const SILENT = { onTxnApplied() {} };

/** @returns the message of the `RecoveryError` that a call has to throw */
function refused(attempt: Attempt, call: () => unknown): string {
  try {
    call();
  } catch (error) {
    if (error instanceof RecoveryError) return error.message;
    throw error;
  }
  return attempt.fail('a RecoveryError', 'none');
}

// ------------------------------------------------------------------- 32.1 the newest snapshot that can be used

unit({ gap: '32.1', name: 'the newest is loaded, and no other', invariant: ALL_THERE }, (attempt) => {
  const files = new ListedFiles(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20']);
  const found = loadNewestSnapshot(files, files.log, SETTINGS);
  attempt.equal(found?.lastTimeMs, 0x20, 'the number of the snapshot that was loaded');
  attempt.equal(found?.skipped, [], 'skipped');
  attempt.equal(loadNewestSnapshot(new ListedFiles(attempt, ['log.1']), files.log, SETTINGS), null);
});

unit({ gap: '32.1', name: 'a damaged one is passed over, and told of', invariant: ALL_THERE }, (attempt) => {
  const files = new ListedFiles(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20'], { 'snapshot.20': 'damaged' });
  const found = loadNewestSnapshot(files, files.log, SETTINGS);
  attempt.equal(found?.lastTimeMs, 0x10, 'the number of the snapshot that was loaded');
  attempt.equal(
    found?.skipped.map(({ name }) => name),
    ['snapshot.20'],
    'skipped',
  );
  attempt.equal(files.warnings.length, 1, 'how many warnings there are');
});

// ------------------------------------------------------------------------------------ 32.2 is anything missing?

unit({ gap: '32.2', name: 'one transaction follows the other', invariant: ALL_THERE }, (attempt) => {
  const check = attempt.function('checkNoGap', checkNoGap);
  check(at(5), at(6), 'log.6');
  check(null, at(9), 'log.9');
  const message = refused(attempt, () => check(at(6), at(9), 'log.9'));
  attempt.assert(message.includes('between 0x6 and 0x9'), 'the error says between which two', message);
  refused(attempt, () => check(at(6), at(0x2_0000_0008), 'log.200000008'));
});

// ------------------------------------------------------------------------------- 32.3 a transaction, once more

unit({ gap: '32.3', name: 'what comes after the snapshot is repeated', invariant: EXACT }, (attempt) => {
  const data = fuzzyData(5, 0);
  attempt.record('the data are those of a snapshot of 0x5');
  const replay = new LogReplay(data, true, SILENT);
  for (const id of [4, 5, 6, 7]) {
    attempt.record(`replay.add(0x${id}, …)`);
    replay.add(txn(id), 'log.4');
  }
  attempt.equal(replay.count, 2, 'replay.count');
  attempt.equal(inWords(data), inWords(fuzzyData(7, 0)), 'the data');
});

// --------------------------------------------------------------------------------- 32.4 from the right log on

unit({ gap: '32.4', name: 'the log in use is read, and older ones are not', invariant: ALL_THERE }, (attempt) => {
  const files = new ListedFiles(attempt, ['log.1', 'log.4', 'log.8']);
  const replay = new LogReplay(fuzzyData(5, 0), true, SILENT);
  replay.add = () => {};
  attempt.record('replayLogs(files, …) onto a snapshot of 0x5');
  replayLogs(files, replay);
  attempt.equal(files.read, ['log.4', 'log.8 (the last)'], 'the logs that were read');
});

// --------------------------------------------------------------------------------- 32.5 does it lead far enough?

unit({ gap: '32.5', name: 'a snapshot that was passed over knows of more', invariant: ALL_THERE }, (attempt) => {
  const passedOver = [snapshot('snapshot.20')];
  attempt.record('checkLogCoversSkippedSnapshots(settings, [snapshot.20], 0x25)');
  checkLogCoversSkippedSnapshots(SETTINGS, passedOver, at(0x25));
  attempt.record('checkLogCoversSkippedSnapshots(settings, [snapshot.20], 0x15)');
  const message = refused(attempt, () => checkLogCoversSkippedSnapshots(SETTINGS, passedOver, at(0x15)));
  attempt.assert(message.includes('snapshot.20'), 'the error names the snapshot', message);
});

// ------------------------------------------------------------------------------------- 32.6 all of it together

unit({ gap: '32.6', name: 'a snapshot and the logs make one tree', invariant: EXACT }, async (attempt) => {
  const folder = await StoredFolder.get();
  attempt.record(`recover(disk, log, settings): there are ${folder.names.join(', ')}`);
  const found = folder.recover(recover, []);
  attempt.equal(found['the data'], inWords(fuzzyData(10, 0)), 'the data after the transactions 1 to 10');
  attempt.equal(found['how many were replayed'], 2, 'replayed, onto a snapshot of 0x8');
});

// -------------------------------------------------------------------------------------- a server, simulated

const FOLDERS = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };
/** More than a slice of a snapshot, so that others write while it is written. */
const LARGE = 'x'.repeat(300_000);

simulated(
  {
    gap: '32.3',
    name: 'after power cuts, on damaged snapshots, every node is as it was',
    invariant: EXACT,
    points: 3,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { snapCount: 10 } });
    await zoo.settle(zoo.start());
    for (let round = 1; round <= 3; round++) {
      const workers = await zoo.settle(Promise.all(['w1', 'w2', 'w3'].map((name) => zoo.connect(`${name}-${round}`))));
      attempt.record('w1, w2 and w3 write at the same time');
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
      attempt.record('the power fails');
      zoo.crash();
      zoo.machine.restart();
      const { disk } = zoo.machine.world;
      const [newest, ...others] = sortSnapshotNames(disk.list(FOLDERS.snapshotDirectory));
      if (newest && others.length > 0 && attempt.random.integer(2) === 0) {
        attempt.record(`a bit of ${newest.name} has changed on the disk`);
        corruptSnapshot(disk, FOLDERS, newest, attempt.random.integer(2 ** 20));
      }
      await zoo.settle(zoo.start());
      attempt.equal(nodesOf(zoo), expected, 'the nodes after the next start');
    }
  },
);

/** Path, data and version of all that clients have made. */
const nodesOf = (zoo: { nodes(): readonly { path: string; data: unknown; stat: { version: number } }[] }): string[] =>
  zoo
    .nodes()
    .filter(({ path }) => path.startsWith('/payout'))
    .map(({ path, data, stat }) => `${path} ${String(data).slice(0, 20)} ${stat.version}`)
    .sort();

compared({ gap: '32.3', name: 'whatever is in the files', invariant: AS_PROMISED, points: 3 }, RECOVERY_GAME);
