/** Checks the figures in this chapter's text against the runs that they describe. */
import { expect, test } from 'vitest';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots, planPurge, purge } from '#27-log-purging/purge.js';
import { corruptSnapshot } from '#simulator/checkers/log-gap-check.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('27-log-purging');

const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };
const WRITES = 100;

/** Returns a stopped server that has logged 100 writes, with a snapshot every 10 to 20. */
async function stoppedServerWithData(): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed: 7, config: { snapCount: 20 } });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(client.create('/payout', 'batch=0'));
  for (let batch = 1; batch < WRITES; batch++) await zoo.settle(client.setData('/payout', `batch=${batch}`));
  await zoo.settle(client.close());
  await zoo.settle(zoo.stop());
  return zoo;
}

const dataDirsOf = (zoo: SimulatedServer): DataDirs => new DataDirs(zoo.machine.world, DIRECTORIES);

test('the purge decision for each file in the data directory', async () => {
  const zoo = await stoppedServerWithData();
  const dirs = dataDirsOf(zoo);
  const decisions = planPurge(dirs, await zoo.settle(findNewestValidSnapshots(dirs, 3)), 3);
  const drawn = Array.from(TEXT.source.matchAll(/\["((?:log|snapshot)\.\w+).*?<br\/>(.*?)"\]/g), ([, name, label]) => [
    name,
    label === 'deleted',
  ]);
  expect(Object.fromEntries(drawn)).toEqual(
    Object.fromEntries(decisions.map(({ file, reason }) => [file.name, reason === 'outdated'])),
  );
});

test('the sizing example follows from its assumptions', () => {
  const [writesPerSecond, entryBytes, snapshotBytes, writesPerSnapshot] = [500, 200, 200e6, 75_000];
  const retainedBytes = 3 * snapshotBytes + 4 * writesPerSnapshot * entryBytes;
  const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(bytes < 10e9 ? 1 : 0)} GB`;
  const rows = [1, 24].map((hours) => {
    const writes = hours * 3600 * writesPerSecond;
    const snapshots = writes / writesPerSnapshot;
    const peakBytes = retainedBytes + snapshots * snapshotBytes + writes * entryBytes;
    return [
      hours === 1 ? '1 hour' : `${hours} hours`,
      `${snapshots}, or ${gigabytes(snapshots * snapshotBytes)}`,
      gigabytes(writes * entryBytes),
      `about ${Math.ceil(peakBytes / 1e9)} GB`,
    ];
  });
  expect(TEXT.prose).toContain(`four logs, or at most about ${gigabytes(retainedBytes)}`);
  expect(TEXT.table('| Purge interval | New snapshots | New logs | Peak usage |')).toEqual(rows);
});

type Cleanup = (zoo: SimulatedServer) => Promise<unknown>;

const removeAll = async (
  zoo: SimulatedServer,
  shouldRemove: (name: string, newest: readonly string[]) => boolean,
): Promise<void> => {
  const { snapshots, logs } = dataDirsOf(zoo);
  const newest = [snapshots[0]?.name ?? '', logs.at(-1)?.name ?? ''];
  for (const { name } of [...snapshots, ...logs]) {
    if (shouldRemove(name, newest)) zoo.machine.world.disk.remove(`${DIRECTORIES.logDirectory}/${name}`);
  }
};

/** Strategies for freeing disk space, keyed by what they delete. */
const CLEANUP_STRATEGIES: Readonly<Record<string, Cleanup>> = {
  none: async () => {},
  'all but the newest log and the newest snapshot': (zoo) => removeAll(zoo, (name, newest) => !newest.includes(name)),
  'all logs but the newest': (zoo) =>
    removeAll(zoo, (name, newest) => name.startsWith('log') && !newest.includes(name)),
  'all logs': (zoo) => removeAll(zoo, (name) => name.startsWith('log')),
  'all snapshots': (zoo) => removeAll(zoo, (name) => name.startsWith('snapshot')),
  'those that `zoowalk purge` deletes': (zoo) => zoo.settle(purge(dataDirsOf(zoo), 3)),
};

/** @returns what the server recovers after the cleanup, if the `corruptCount` newest snapshots are corrupt */
async function startAfter(cleanUp: Cleanup, corruptCount: number): Promise<string> {
  const zoo = await stoppedServerWithData();
  await cleanUp(zoo);
  for (const snapshot of dataDirsOf(zoo).snapshots.slice(0, corruptCount))
    corruptSnapshot(zoo.machine.world.disk, DIRECTORIES, snapshot, 100);
  const hasStarted = await zoo.settle(zoo.start()).then(
    () => true,
    () => false,
  );
  if (!hasStarted) return 'does not start';
  const client = await zoo.settle(zoo.connect('w2'));
  const { data } = await zoo.settle(client.getData('/payout'));
  return String(data) === `batch=${WRITES - 1}` ? 'all writes' : String(data);
}

test('the outcome of recovery after each cleanup strategy', async () => {
  const rows: string[][] = [];
  for (const [removed, cleanUp] of Object.entries(CLEANUP_STRATEGIES)) {
    rows.push([removed, await startAfter(cleanUp, 0), await startAfter(cleanUp, 1), await startAfter(cleanUp, 2)]);
  }
  expect(TEXT.prose).toContain(`reads \`${await startAfter(CLEANUP_STRATEGIES['all logs'] as Cleanup, 0)}\``);
  expect(rows).toEqual([
    ['none', 'all writes', 'all writes', 'all writes'],
    ['all but the newest log and the newest snapshot', 'all writes', 'does not start', 'does not start'],
    ['all logs but the newest', 'all writes', 'does not start', 'does not start'],
    ['all logs', 'batch=90', 'does not start', 'does not start'],
    ['all snapshots', 'does not start', 'does not start', 'does not start'],
    ['those that `zoowalk purge` deletes', 'all writes', 'all writes', 'all writes'],
  ]);
});
