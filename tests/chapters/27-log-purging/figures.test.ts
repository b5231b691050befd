/** Checks the figures in this chapter's text against the runs that they describe. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots, planPurge } from '#27-log-purging/purge.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { chapterText, siteText } from '#tests/harness/chapter-text.node.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';

const TEXT = chapterText('27-log-purging');

const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };
const WRITES = 100;

/** Returns a stopped server that has logged 100 writes, with a snapshot every 10 to 20. */
async function stoppedServerWithData(): Promise<SimulatedServer> {
  // With this seed, the files have the names that retention.svg shows.
  const zoo = new SimulatedServer({ seed: 315_929, config: { snapCount: 20 } });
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
  const drawing = readFileSync(join(chaptersDirectory, '27-log-purging/figures/retention.svg'), 'utf8');
  const labels = drawing.matchAll(/class="mono mid( struck)?"[^>]*>([\w.]+)</g);
  const drawn = Array.from(labels, ([, struck, name]) => [name, struck !== undefined]);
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
  TEXT.says`four logs, or at most about ${gigabytes(retainedBytes)}.`;
  TEXT.hasTable('| Purge interval | New snapshots | New logs | Peak usage |', rows);
});

/** @returns the data that a restarted server recovers without the matching files, or null if it does not start */
async function recoverWithout(isDeleted: (name: string, newest: readonly string[]) => boolean): Promise<string | null> {
  const zoo = await stoppedServerWithData();
  const { snapshots, logs } = dataDirsOf(zoo);
  const newest = [snapshots[0]?.name ?? '', logs.at(-1)?.name ?? ''];
  for (const { name } of [...snapshots, ...logs]) {
    if (isDeleted(name, newest)) zoo.machine.world.disk.remove(`${DIRECTORIES.logDirectory}/${name}`);
  }
  return zoo.settle(zoo.start()).then(
    () => String(zoo.server?.tree.get('/payout')?.data),
    () => null,
  );
}

test('only deleting all the logs loses writes, and Zoowalk refuses that unless a single snapshot remains', async () => {
  const lastWrite = `batch=${WRITES - 1}`;
  expect(await recoverWithout((name) => name.startsWith('log'))).toBeNull();
  // Apache's server loads the newest snapshot, whatever else the directory has.
  const recovered = await recoverWithout((name, [snapshot]) => name !== snapshot);
  TEXT.says`after a snapshot. \`w1\` reads \`${recovered ?? undefined}\``;
  expect(recovered).not.toBe(lastWrite);
  expect(await recoverWithout((name) => name.startsWith('snapshot'))).toBeNull();
  expect(await recoverWithout((name, newest) => name.startsWith('log') && !newest.includes(name))).toBe(lastWrite);
  expect(await recoverWithout((name, newest) => !newest.includes(name))).toBe(lastWrite);
});

test('the crontab line is the one in the manual', () => {
  TEXT.hasFence(
    'add this line with `crontab -e`',
    siteText('operations/backups.md').fenceAfter("For Apache's release"),
  );
});
