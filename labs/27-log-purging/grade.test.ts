/** The checks of lab 27, in the order of the chapter. Each unit check depends only on the gaps up to its own. */
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { classifyLogs, classifySnapshots, findNewestValidSnapshots, planPurge, purge } from '#27-log-purging/purge.js';
import { corruptSnapshot } from '#simulator/checkers/log-gap-check.js';
import { budget, compared, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { registerAutopurgeChecks } from './grade-autopurge.js';
import { PURGE_COMPARISON, ZXID_RANGES } from './grade-calls.js';
import { formatDecisions, InMemoryDirs, log, snapshot } from './grade-dirs.js';
import {
  BOUNDED_SIZE,
  FEW_READS,
  MATCHES_CONTRACT,
  NO_LOG_GAPS,
  NO_LOST_WRITES,
  ONLY_OUTDATED,
  VALID_SNAPSHOTS,
} from './grade-invariants.js';
import { DIRECTORIES, PurgingServer, write } from './grade-server.js';
import { PURGE_SITUATIONS } from './grade-situations.js';

// ---------------------------------------------------------------------------------- 27.1 finding valid snapshots

unit(
  { gap: '27.1', name: 'returns the newest valid snapshots and skips a corrupt one', invariant: VALID_SNAPSHOTS },
  async (attempt) => {
    const names = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'snapshot.40'];
    const dirs = new InMemoryDirs(attempt, names, ['snapshot.30']);
    attempt.record('findNewestValidSnapshots(dirs, 3)');
    const valid = await findNewestValidSnapshots(dirs, 3);
    attempt.equal(
      valid.map(({ name }) => name),
      ['snapshot.40', 'snapshot.20', 'snapshot.10'],
    );
    const growing = new InMemoryDirs(attempt, names, ['snapshot.50']);
    growing.onRead = () => growing.change('the server is writing snapshot.50', (all) => all.add('snapshot.50'));
    attempt.record('findNewestValidSnapshots(dirs, 2)');
    const found = (await findNewestValidSnapshots(growing, 2)).map(({ name }) => name);
    attempt.equal(found, ['snapshot.40', 'snapshot.30'], 'the valid snapshots');
  },
);

unit({ gap: '27.1', name: 'reads no more snapshots than necessary', invariant: VALID_SNAPSHOTS }, async (attempt) => {
  const dirs = new InMemoryDirs(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30']);
  attempt.record('findNewestValidSnapshots(dirs, 2)');
  await findNewestValidSnapshots(dirs, 2);
  attempt.equal(dirs.read, ['snapshot.30', 'snapshot.20'], 'the snapshots that were read');
});

// ------------------------------------------------------------------------------------ 27.2 classifying snapshots

unit(
  { gap: '27.2', name: 'a snapshot older than all retained ones is outdated', invariant: VALID_SNAPSHOTS },
  (attempt) => {
    const [newest, newer, older, oldest] = ['30', '20', '10', '0'].map((at) => snapshot(`snapshot.${at}`));
    if (!newest || !newer || !older || !oldest) return;
    attempt.record('classifySnapshots of 30, 20, 10 and 0, retaining 30 and 20');
    attempt.equal(formatDecisions(classifySnapshots([newest, newer, older, oldest], [newest, newer])), [
      'snapshot.0 outdated',
      'snapshot.10 outdated',
      'snapshot.20 retained',
      'snapshot.30 retained',
    ]);
  },
);

unit(
  {
    gap: '27.2',
    name: 'a newer invalid snapshot is kept, because it may still be being written',
    invariant: VALID_SNAPSHOTS,
  },
  (attempt) => {
    const snapshots = ['30', '20', '10'].map((at) => snapshot(`snapshot.${at}`));
    attempt.record('classifySnapshots of 30, 20 and 10, retaining only 10');
    attempt.equal(formatDecisions(classifySnapshots(snapshots, [snapshot('snapshot.10')])), [
      'snapshot.10 retained',
      'snapshot.20 not-whole',
      'snapshot.30 not-whole',
    ]);
  },
);

// ----------------------------------------------------------------------------------------- 27.3 classifying logs

unit(
  { gap: '27.3', name: 'the log that was open when the snapshot began is replayed', invariant: NO_LOG_GAPS },
  (attempt) => {
    const logs = ['1', '10', '20', '30'].map((at) => log(`log.${at}`));
    attempt.record('classifyLogs of 1, 10, 20 and 30, for a snapshot at zxid 25');
    attempt.equal(formatDecisions(classifyLogs(logs, snapshot('snapshot.25').zxid)), [
      'log.1 outdated',
      'log.10 outdated',
      'log.20 replayed',
      'log.30 replayed',
    ]);
  },
);

unit({ gap: '27.3', name: 'every log is replayed after the initial snapshot', invariant: NO_LOG_GAPS }, (attempt) => {
  const logs = ['1', '10'].map((at) => log(`log.${at}`));
  attempt.record('classifyLogs of 1 and 10, for a snapshot at zxid 0');
  attempt.equal(formatDecisions(classifyLogs(logs, snapshot('snapshot.0').zxid)), [
    'log.1 replayed',
    'log.10 replayed',
  ]);
});

// ----------------------------------------------------------------------------------------- 27.4 planning a purge

unit({ gap: '27.4', name: 'snapshots are listed before logs, oldest first', invariant: NO_LOG_GAPS }, (attempt) => {
  const names = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'log.1', 'log.11', 'log.21'];
  const dirs = new InMemoryDirs(attempt, names);
  attempt.record('planPurge(dirs, [snapshot.20, snapshot.10], 2)');
  attempt.equal(formatDecisions(planPurge(dirs, [snapshot('snapshot.20'), snapshot('snapshot.10')], 2)), [
    'snapshot.0 outdated',
    'snapshot.10 retained',
    'snapshot.20 retained',
    'log.1 replayed',
    'log.11 replayed',
    'log.21 replayed',
  ]);
});

unit(
  { gap: '27.4', name: 'a snapshot deleted since it was verified does not count', invariant: ONLY_OUTDATED },
  (attempt) => {
    const dirs = new InMemoryDirs(attempt, ['snapshot.5', 'log.6']);
    attempt.record(
      'planPurge(dirs, [snapshot.20, snapshot.10], 2), after data from the leader has replaced both snapshots',
    );
    attempt.equal(formatDecisions(planPurge(dirs, [snapshot('snapshot.20'), snapshot('snapshot.10')], 2)), []);
  },
);

// ------------------------------------------------------------------------------------ 27.5 deleting outdated files

unit({ gap: '27.5', name: 'deletes the outdated files and returns them', invariant: BOUNDED_SIZE }, async (attempt) => {
  const names = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'log.1', 'log.11', 'log.21', 'log.31'];
  const dirs = new InMemoryDirs(attempt, names);
  attempt.record('purge(dirs, 2)');
  const removed = await purge(dirs, 2);
  attempt.equal(removed.map(({ name }) => name).sort(), ['log.1', 'snapshot.0', 'snapshot.10'], 'the result of purge');
  attempt.equal(
    dirs.remaining,
    names.filter((name) => !removed.some((file) => file.name === name)),
    'the remaining files',
  );
});

unit(
  { gap: '27.5', name: 'keeps a snapshot that replaces the old files during the purge', invariant: ONLY_OUTDATED },
  async (attempt) => {
    const dirs = new InMemoryDirs(attempt, ['snapshot.5', 'snapshot.8', 'snapshot.20', 'snapshot.30', 'log.6']);
    dirs.onRemove = () => {
      dirs.onRemove = null;
      dirs.change('a snapshot from the leader replaces all files: snapshot.8', (names) => {
        names.clear();
        names.add('snapshot.8');
      });
    };
    attempt.record('purge(dirs, 2)');
    await purge(dirs, 2);
    attempt.equal(dirs.remaining, ['snapshot.8'], 'the remaining files');
  },
);

unit({ gap: '27.5', name: 'deletes nothing once it is stopped', invariant: ONLY_OUTDATED }, async (attempt) => {
  const dirs = new InMemoryDirs(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30']);
  attempt.record('purge(dirs, 2, () => true)');
  const removed = await purge(dirs, 2, () => true);
  attempt.equal(removed, []);
  attempt.equal(dirs.remaining.length, 4, 'the number of remaining files');
});

// -------------------------------------------------------------------------------------- 27.6 purging periodically

registerAutopurgeChecks();

// ---------------------------------------------------------------------------------------------- simulated server

simulated(
  {
    gap: '27.3',
    name: 'every acknowledged write survives a power loss',
    invariant: NO_LOST_WRITES,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const server = await PurgingServer.start(attempt);
    const { zoo } = attempt;
    let expected = 0;
    for (let round = 1; round <= 4; round++) {
      const count = 20 + attempt.random.integer(30);
      await write(attempt, `client${round}`, count);
      expected += count;
      const last = Number(zoo.server?.lastZxid);
      attempt.record('power is lost');
      zoo.crash();
      zoo.machine.restart();
      const { disk } = zoo.machine.world;
      server.checkForGap(last);
      server.expectNoGap();
      const [newest, ...others] = sortSnapshotNames(disk.list(DIRECTORIES.snapshotDirectory));
      if (newest && others.length >= 2) {
        attempt.record(`a bit is flipped in ${newest.name}`);
        corruptSnapshot(disk, DIRECTORIES, newest, attempt.random.integer(2 ** 20));
      }
      await zoo.settle(zoo.start());
      const nodes = zoo.server?.tree.get('/')?.children.length;
      const isLost = nodes !== undefined && nodes - 1 < expected;
      attempt
        .safety(isLost ? 'committed-writes-survive' : undefined)
        .equal((nodes ?? 0) - 1, expected, 'the number of nodes after the restart');
    }
  },
);

simulated(
  { gap: '27.6', name: 'the data directory stays small', invariant: BOUNDED_SIZE, points: 2, seeds: 4 },
  async (attempt) => {
    await PurgingServer.start(attempt);
    const { zoo } = attempt;
    await write(attempt, 'alice', 150);
    await zoo.simulation.runFor(1000);
    const names = zoo.machine.disk.namespace.list(DIRECTORIES.snapshotDirectory);
    attempt.assert(names.length <= 8, 'at most 8 files: 3 snapshots and the logs that follow them', names.join(' '));
  },
);

const { highEpoch, ...ORDINARY_SITUATIONS } = PURGE_SITUATIONS;

compared(
  {
    gap: '27.5',
    name: 'matches the reference on random directory contents',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  { ...PURGE_COMPARISON, configurations: ZXID_RANGES.slice(0, 1) },
);

budget(
  {
    gap: '27.5',
    name: 'a purge of many files reads few snapshots',
    invariant: FEW_READS,
    unit: 'snapshots read',
    reference: 4,
    limit: 6,
  },
  async (attempt) => {
    const names = Array.from({ length: 12 }, (_, index) => [`snapshot.${index + 1}0`, `log.${index + 1}1`]).flat();
    const dirs = new InMemoryDirs(attempt, names, ['snapshot.110']);
    attempt.record('purge(dirs, 3)');
    const removed = await purge(dirs, 3);
    attempt.equal(removed.length, 15, 'the number of deleted files');
    return dirs.read.length;
  },
);

// ---------------------------------------------------------------------------------------------------- corner cases

compared(
  {
    gap: '27.3',
    name: 'random directories with zxids beyond 53 bits',
    invariant: MATCHES_CONTRACT,
    situations: [highEpoch],
    cornerCase: USE_BIGINTS,
  },
  PURGE_COMPARISON,
);
