/** The checks of lab 27, in the order of the text. Each unit check needs only gaps up to its own. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { classifyLogs, classifySnapshots, findNewestValidSnapshots, planPurge, purge } from '#27-log-purging/purge.js';
import { corruptSnapshot, findGap } from '#27-log-purging/simulation/log-gap-check.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { PURGE_GAME } from './grade-calls.js';
import { inWords, ListedFolders, log, snapshot } from './grade-folders.js';
import { purgeFor } from './grade-timing.js';

const RELIABLE = 'Whoever starts can rely on the snapshots that stay.';
const FOLLOWED = 'Each snapshot in the folder has all logs after it, at every moment.';
const AS_IT_IS_NOW = 'Only what is known to be outdated now is removed.';
const ALL_THERE = 'A start finds everything that was acknowledged.';
const SMALL = 'A folder does not grow for ever.';
const AS_PROMISED = 'Each function does what the comment above it says.';

// -------------------------------------------------------------------------------- 27.1 snapshots to rely on

unit(
  { gap: '27.1', name: 'the newest are found first, and a damaged one is none', invariant: RELIABLE },
  async (attempt) => {
    const names = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'snapshot.40'];
    const folders = new ListedFolders(attempt, names, ['snapshot.30']);
    attempt.record('findNewestValidSnapshots(folders, 3)');
    const whole = await findNewestValidSnapshots(folders, 3);
    attempt.equal(
      whole.map(({ name }) => name),
      ['snapshot.40', 'snapshot.20', 'snapshot.10'],
    );
  },
);

unit({ gap: '27.1', name: 'no more are read than needed', invariant: RELIABLE }, async (attempt) => {
  const folders = new ListedFolders(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30']);
  attempt.record('findNewestValidSnapshots(folders, 2)');
  await findNewestValidSnapshots(folders, 2);
  attempt.equal(folders.read, ['snapshot.30', 'snapshot.20'], 'what was read');
});

// ---------------------------------------------------------------------------- 27.2 a verdict for each snapshot

unit({ gap: '27.2', name: 'what is older than those that stay is outdated', invariant: RELIABLE }, (attempt) => {
  const [newest, newer, older, oldest] = ['30', '20', '10', '0'].map((at) => snapshot(`snapshot.${at}`));
  if (!newest || !newer || !older || !oldest) return;
  attempt.record('classifySnapshots of 30, 20, 10 and 0, of which 30 and 20 are to stay');
  attempt.equal(inWords(classifySnapshots([newest, newer, older, oldest], [newest, newer])), [
    'snapshot.0 outdated',
    'snapshot.10 outdated',
    'snapshot.20 retained',
    'snapshot.30 retained',
  ]);
});

unit({ gap: '27.2', name: 'one that is not whole may be being written', invariant: RELIABLE }, (attempt) => {
  const snapshots = ['30', '20', '10'].map((at) => snapshot(`snapshot.${at}`));
  attempt.record('classifySnapshots of 30, 20 and 10, of which only 10 is to stay');
  attempt.equal(inWords(classifySnapshots(snapshots, [snapshot('snapshot.10')])), [
    'snapshot.10 retained',
    'snapshot.20 not-whole',
    'snapshot.30 not-whole',
  ]);
});

// --------------------------------------------------------------------------------- 27.3 a verdict for each log

unit({ gap: '27.3', name: 'the log that was in use at that moment is read', invariant: FOLLOWED }, (attempt) => {
  const logs = ['1', '10', '20', '30'].map((at) => log(`log.${at}`));
  attempt.record('classifyLogs of 1, 10, 20 and 30, for a snapshot up to 25');
  attempt.equal(inWords(classifyLogs(logs, snapshot('snapshot.25').zxid)), [
    'log.1 outdated',
    'log.10 outdated',
    'log.20 replayed',
    'log.30 replayed',
  ]);
});

unit({ gap: '27.3', name: 'from the first snapshot on, every log is read', invariant: FOLLOWED }, (attempt) => {
  const logs = ['1', '10'].map((at) => log(`log.${at}`));
  attempt.record('classifyLogs of 1 and 10, for a snapshot up to 0');
  attempt.equal(inWords(classifyLogs(logs, snapshot('snapshot.0').zxid)), ['log.1 replayed', 'log.10 replayed']);
});

// --------------------------------------------------------------------------- 27.4 the folders as they are now

unit({ gap: '27.4', name: 'snapshots go before the logs after them', invariant: FOLLOWED }, (attempt) => {
  const names = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'log.1', 'log.11', 'log.21'];
  const folders = new ListedFolders(attempt, names);
  attempt.record('judge(folders, [snapshot.20, snapshot.10], 2)');
  attempt.equal(inWords(planPurge(folders, [snapshot('snapshot.20'), snapshot('snapshot.10')], 2)), [
    'snapshot.0 outdated',
    'snapshot.10 retained',
    'snapshot.20 retained',
    'log.1 replayed',
    'log.11 replayed',
    'log.21 replayed',
  ]);
});

unit({ gap: '27.4', name: 'a snapshot that has gone meanwhile does not count', invariant: AS_IT_IS_NOW }, (attempt) => {
  const folders = new ListedFolders(attempt, ['snapshot.5', 'log.6']);
  attempt.record('judge(folders, [snapshot.20, snapshot.10], 2): both have gone, and another server has sent its data');
  attempt.equal(inWords(planPurge(folders, [snapshot('snapshot.20'), snapshot('snapshot.10')], 2)), []);
});

// ------------------------------------------------------------------------------- 27.5 one file after the other

unit({ gap: '27.5', name: 'what is outdated goes, and is told of', invariant: SMALL }, async (attempt) => {
  const names = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'log.1', 'log.11', 'log.21', 'log.31'];
  const folders = new ListedFolders(attempt, names);
  attempt.record('purge(folders, 2)');
  const removed = await purge(folders, 2);
  attempt.equal(removed.map(({ name }) => name).sort(), ['log.1', 'snapshot.0', 'snapshot.10']);
  attempt.equal(
    folders.left,
    names.filter((name) => !removed.some((file) => file.name === name)),
    'what is left',
  );
});

unit({ gap: '27.5', name: 'what comes in place of the old files stays', invariant: AS_IT_IS_NOW }, async (attempt) => {
  const folders = new ListedFolders(attempt, ['snapshot.5', 'snapshot.8', 'snapshot.20', 'snapshot.30', 'log.6']);
  folders.meanwhile = () => {
    folders.meanwhile = null;
    folders.change("another server's data take the place of all files: snapshot.8", (names) => {
      names.clear();
      names.add('snapshot.8');
    });
  };
  attempt.record('purge(folders, 2)');
  await purge(folders, 2);
  attempt.equal(folders.left, ['snapshot.8'], 'what is left');
});

unit({ gap: '27.5', name: 'nothing goes once it is stopped', invariant: AS_IT_IS_NOW }, async (attempt) => {
  const folders = new ListedFolders(attempt, ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30']);
  attempt.record('purge(folders, 2, () => true)');
  const removed = await purge(folders, 2, () => true);
  attempt.equal(removed, []);
  attempt.equal(folders.left.length, 4, 'how many files are left');
});

// --------------------------------------------------------------------------------------- 27.6 again and again

unit(
  { gap: '27.6', name: 'it begins at even intervals, and never twice at once', invariant: SMALL },
  async (attempt) => {
    const { begun } = await purgeFor(attempt, { intervalMs: 1000, purgeMs: 300, forMs: 3500 });
    attempt.equal(begun, [0, 1000, 2000, 3000], 'when a purge of 300 ms began, at an interval of 1000 ms');
  },
);

unit(
  { gap: '27.6', name: 'one that takes longer than the interval is followed at once', invariant: SMALL },
  async (attempt) => {
    const { begun } = await purgeFor(attempt, { intervalMs: 100, purgeMs: 300, forMs: 1000 });
    attempt.equal(begun, [0, 300, 600, 900], 'when a purge of 300 ms began, at an interval of 100 ms');
  },
);

unit({ gap: '27.6', name: 'a disk that fails is told of, and asked again', invariant: SMALL }, async (attempt) => {
  const { begun, errors } = await purgeFor(attempt, { intervalMs: 1000, purgeMs: 0, forMs: 2500, fails: true });
  attempt.equal(begun, [0, 1000, 2000], 'when it was tried');
  attempt.equal(errors, 3, 'how many errors are in the log');
});

unit(
  { gap: '27.6', name: 'stopped in the middle of a purge, it does not come back', invariant: AS_IT_IS_NOW },
  async (attempt) => {
    const { begun } = await purgeFor(attempt, { intervalMs: 1000, purgeMs: 300, forMs: 5000, stopAtMs: 1100 });
    attempt.equal(begun, [0, 1000], 'when a purge began, though it was stopped at 1100 ms');
  },
);

const SIX_SNAPSHOTS = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'snapshot.40', 'snapshot.50'];

unit(
  { gap: '27.6', name: 'the log names what has gone, and is quiet otherwise', invariant: SMALL },
  async (attempt) => {
    const { told } = await purgeFor(attempt, { intervalMs: 1000, purgeMs: 10, forMs: 3500, names: SIX_SNAPSHOTS });
    attempt.equal(
      told.length,
      1,
      'how many lines are in the log, after four purges of which the first removed three files',
    );
    const named = SIX_SNAPSHOTS.filter((name) => told[0]?.includes(name));
    attempt.equal(named, ['snapshot.0', 'snapshot.10', 'snapshot.20'], 'the files that the line names');
  },
);

unit(
  { gap: '27.6', name: 'stopped while a file is removed, that is the last', invariant: AS_IT_IS_NOW },
  async (attempt) => {
    const { told } = await purgeFor(attempt, {
      intervalMs: 1000,
      purgeMs: 100,
      forMs: 900,
      stopAtMs: 150,
      names: SIX_SNAPSHOTS,
    });
    const named = SIX_SNAPSHOTS.filter((name) => told[0]?.includes(name));
    attempt.equal(named.length, 1, 'how many files the log names');
  },
);

// ------------------------------------------------------------------------------------- a server, simulated

const FOLDERS = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };

/** A server that takes snapshots often, and purges as often; after each removal somebody looks whether a log is missing. */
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
      if (event.kind === 'remove' && zoo.server) this.look(Number(zoo.server.lastZxid));
    });
  }

  /** @param last the last transaction that was acknowledged */
  look(last: number): void {
    this.gap ??= findGap(this.attempt.zoo.machine.world.disk, FOLDERS, last);
  }

  expectNoGap(): void {
    const { gap } = this;
    const found = `${gap?.snapshot} was there, and transaction 0x${gap?.zxid.toString(16)} was not`;
    this.attempt.assert(gap === null, 'each snapshot has all logs after it', found);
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
  { gap: '27.3', name: 'after a power cut everything is there', invariant: ALL_THERE, points: 2, seeds: 8 },
  async (attempt) => {
    const server = await PurgingServer.start(attempt);
    const { zoo } = attempt;
    let expected = 0;
    for (let round = 1; round <= 4; round++) {
      const count = 20 + attempt.random.integer(30);
      await write(attempt, `client${round}`, count);
      expected += count;
      const last = Number(zoo.server?.lastZxid);
      attempt.record('the power fails');
      zoo.crash();
      zoo.machine.restart();
      const { disk } = zoo.machine.world;
      server.look(last);
      server.expectNoGap();
      const [newest, ...others] = sortSnapshotNames(disk.list(FOLDERS.snapshotDirectory));
      if (newest && others.length >= 2) {
        attempt.record(`a bit of ${newest.name} has changed on the disk`);
        corruptSnapshot(disk, FOLDERS, newest, attempt.random.integer(2 ** 20));
      }
      await zoo.settle(zoo.start());
      const nodes = zoo.server?.tree.get('/')?.children.length;
      attempt.equal((nodes ?? 0) - 1, expected, 'how many nodes are there after the next start');
    }
  },
);

simulated({ gap: '27.6', name: 'the folder stays small', invariant: SMALL, points: 2, seeds: 4 }, async (attempt) => {
  await PurgingServer.start(attempt);
  const { zoo } = attempt;
  await write(attempt, 'alice', 150);
  await zoo.simulation.runFor(1000);
  const names = zoo.machine.disk.namespace.list(FOLDERS.snapshotDirectory);
  attempt.assert(names.length <= 8, 'at most 8 files: 3 snapshots, and the logs after them', names.join(' '));
});

compared({ gap: '27.5', name: 'whatever is in the folders', invariant: AS_PROMISED, points: 2 }, PURGE_GAME);
