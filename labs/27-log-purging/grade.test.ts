/** The checks of lab 27, in the order of the chapter. Each unit check depends only on the gaps up to its own. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { classifyLogs, classifySnapshots, findNewestValidSnapshots, planPurge, purge } from '#27-log-purging/purge.js';
import { corruptSnapshot, findGap } from '#27-log-purging/simulation/log-gap-check.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { PURGE_COMPARISON } from './grade-calls.js';
import { formatDecisions, InMemoryDirs, log, snapshot } from './grade-dirs.js';
import { runAutopurge } from './grade-timing.js';

const VALID_SNAPSHOTS = 'Recovery can rely on the retained snapshots.';
const NO_LOG_GAPS = 'At all times, every snapshot in the directory is followed by all later logs.';
const ONLY_OUTDATED = 'A file is deleted only if it is known to be outdated at that moment.';
const NO_LOST_WRITES = 'Recovery finds every acknowledged write.';
const BOUNDED_SIZE = 'The data directory does not grow without bound.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';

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
  attempt.equal(removed.map(({ name }) => name).sort(), ['log.1', 'snapshot.0', 'snapshot.10']);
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

unit(
  { gap: '27.6', name: 'purges start at a fixed rate and never overlap', invariant: BOUNDED_SIZE },
  async (attempt) => {
    const { startTimesMs } = await runAutopurge(attempt, { intervalMs: 1000, purgeMs: 300, durationMs: 3500 });
    attempt.equal(startTimesMs, [0, 1000, 2000, 3000], 'the start times of 300 ms purges at an interval of 1000 ms');
  },
);

unit(
  {
    gap: '27.6',
    name: 'a purge that outlasts the interval is followed immediately by the next',
    invariant: BOUNDED_SIZE,
  },
  async (attempt) => {
    const { startTimesMs } = await runAutopurge(attempt, { intervalMs: 100, purgeMs: 300, durationMs: 1000 });
    attempt.equal(startTimesMs, [0, 300, 600, 900], 'the start times of 300 ms purges at an interval of 100 ms');
  },
);

unit(
  { gap: '27.6', name: 'a disk failure is logged, and the purge is retried', invariant: BOUNDED_SIZE },
  async (attempt) => {
    const { startTimesMs, errors } = await runAutopurge(attempt, {
      intervalMs: 1000,
      purgeMs: 0,
      durationMs: 2500,
      fails: true,
    });
    attempt.equal(startTimesMs, [0, 1000, 2000], 'the start times of the attempts');
    attempt.equal(errors, 3, 'the number of logged errors');
  },
);

unit(
  { gap: '27.6', name: 'stopping during a purge schedules no further purge', invariant: ONLY_OUTDATED },
  async (attempt) => {
    const { startTimesMs } = await runAutopurge(attempt, {
      intervalMs: 1000,
      purgeMs: 300,
      durationMs: 5000,
      stopAtMs: 1100,
    });
    attempt.equal(startTimesMs, [0, 1000], 'the start times of purges, with a stop at 1100 ms');
  },
);

const SIX_SNAPSHOTS = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'snapshot.40', 'snapshot.50'];

unit(
  { gap: '27.6', name: 'logs the names of deleted files, and nothing if there are none', invariant: BOUNDED_SIZE },
  async (attempt) => {
    const { infoMessages } = await runAutopurge(attempt, {
      intervalMs: 1000,
      purgeMs: 10,
      durationMs: 3500,
      names: SIX_SNAPSHOTS,
    });
    attempt.equal(
      infoMessages.length,
      1,
      'the number of log messages after four purges, of which only the first deleted files',
    );
    const named = SIX_SNAPSHOTS.filter((name) => infoMessages[0]?.includes(name));
    attempt.equal(named, ['snapshot.0', 'snapshot.10', 'snapshot.20'], 'the files named in the log message');
  },
);

unit(
  { gap: '27.6', name: 'stopping during a deletion makes it the last one', invariant: ONLY_OUTDATED },
  async (attempt) => {
    const { infoMessages } = await runAutopurge(attempt, {
      intervalMs: 1000,
      purgeMs: 100,
      durationMs: 900,
      stopAtMs: 150,
      names: SIX_SNAPSHOTS,
    });
    const named = SIX_SNAPSHOTS.filter((name) => infoMessages[0]?.includes(name));
    attempt.equal(named.length, 1, 'the number of files named in the log message');
  },
);

// ---------------------------------------------------------------------------------------------- simulated server

const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };

/** A server that takes snapshots and purges frequently. After every deletion, it is checked for a gap in the logs. */
class PurgingServer {
  private readonly attempt: SimulatedAttempt;
  private gap: ReturnType<typeof findGap> = null;

  static async start(attempt: SimulatedAttempt): Promise<PurgingServer> {
    const zoo = attempt.server({ config: { snapCount: 12, purgeIntervalMs: 30 } });
    await zoo.settle(zoo.start());
    return new PurgingServer(attempt);
  }

  private constructor(attempt: SimulatedAttempt) {
    this.attempt = attempt;
    const { zoo } = attempt;
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'remove' && zoo.server) this.checkForGap(Number(zoo.server.lastZxid));
    });
  }

  /** @param last the zxid of the last acknowledged transaction */
  checkForGap(last: number): void {
    this.gap ??= findGap(this.attempt.zoo.machine.world.disk, DIRECTORIES, last);
  }

  expectNoGap(): void {
    const { gap } = this;
    const actual = `${gap?.snapshot} existed, but transaction 0x${gap?.zxid.toString(16)} was in no log`;
    this.attempt.assert(gap === null, 'every snapshot is followed by all later logs', actual);
  }
}

async function write(attempt: SimulatedAttempt, name: string, count: number): Promise<void> {
  const { zoo } = attempt;
  const client = await zoo.settle(zoo.connect(name));
  attempt.record(`${name} creates ${count} nodes`);
  for (let written = 0; written < count; written++)
    await zoo.settle(client.create('/node-', '', { mode: CreateMode.persistentSequential }));
}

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
      attempt.equal((nodes ?? 0) - 1, expected, 'the number of nodes after the restart');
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

compared(
  { gap: '27.5', name: 'matches the reference on random directory contents', invariant: MATCHES_CONTRACT, points: 2 },
  PURGE_COMPARISON,
);
