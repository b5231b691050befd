/** Tests that compressed snapshots work like plain ones in recovery and purging, and after the method is changed. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots } from '#27-log-purging/purge.js';
import { type Database, openDatabase } from '#32-storage/database.js';
import { DATABASE_SETTINGS, DataDirFixture, LOG_DIR, SNAPSHOT_DIR } from '#testing/fixtures/data-dir-fixture.js';
import { createNode } from '#testing/fixtures/sample-log.js';

const open = (stored: DataDirFixture, snapshotCompression: SnapshotCompression): Promise<Database> =>
  stored.simulation.settle(openDatabase(stored.machine.world, { ...DATABASE_SETTINGS, snapshotCompression }));

/** Creates nodes and then takes a snapshot. */
async function write(stored: DataDirFixture, database: Database, first: number, last: number): Promise<void> {
  for (let number = first; number <= last; number++) {
    const transaction = createNode(number, Buffer.alloc(50_000, `${number} `), null);
    database.append(transaction);
    database.commitNow();
    database.apply(transaction);
  }
  await stored.simulation.settle(database.takeSnapshot());
}

function restart(stored: DataDirFixture): void {
  stored.machine.crash();
  stored.machine.restart();
}

const names = (stored: DataDirFixture): string[] =>
  stored.disk.list(SNAPSHOT_DIR).filter((name) => name.startsWith('s'));

describe.each(['gz', 'snappy'] as const)('snapshots compressed with %s', (compression) => {
  test('are written, pass validation and can be loaded', async () => {
    const stored = new DataDirFixture();
    const database = await open(stored, compression);
    await write(stored, database, 1, 30);
    expect(names(stored)).toEqual([`snapshot.0.${compression}`, `snapshot.1e.${compression}`]);
    const folders = new DataDirs(stored.machine.world, { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR });
    const whole = await stored.simulation.settle(findNewestValidSnapshots(folders, 9));
    expect(whole.map(({ name }) => name)).toEqual(names(stored).reverse());
    restart(stored);
    const again = await open(stored, 'none');
    expect(again.tree.nodeCount).toBe(database.tree.nodeCount);
    expect(again.tree.require('/node-30').data?.length).toBe(50_000);
    expect(stored.warnings).toEqual([]);
  });

  test('are skipped with a warning if they are truncated', async () => {
    const stored = new DataDirFixture();
    const database = await open(stored, 'none');
    await write(stored, database, 1, 5);
    restart(stored);
    await write(stored, await open(stored, compression), 6, 9);
    const newest = `${SNAPSHOT_DIR}/snapshot.9.${compression}`;
    stored.corrupt(newest, (bytes) => bytes.subarray(0, bytes.length - 20));
    const folders = new DataDirs(stored.machine.world, { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR });
    const whole = await stored.simulation.settle(findNewestValidSnapshots(folders, 9));
    expect(whole.map(({ name }) => name)).toEqual(['snapshot.5', 'snapshot.0']);
    restart(stored);
    const { tree } = await open(stored, compression);
    expect(tree.lastProcessedZxid).toBe(9n);
    expect(stored.warnings).toEqual([expect.stringContaining(`skipping an unusable snapshot: ${newest}: `)]);
  });
});

test('restoring a fuzzy snapshot logs a warning', async () => {
  const stored = new DataDirFixture();
  const database = await open(stored, 'none');
  await write(stored, database, 1, 30);
  const exact = { name: 'snapshot.1e', zxid: zxid(30n), compression: 'none' } as const;
  expect(database.readReplacement(exact).tree.nodeCount).toBe(database.tree.nodeCount);
  expect(stored.warnings).toEqual([]);

  const taken = database.takeSnapshot();
  await stored.simulation.step();
  const late = createNode(31, Buffer.from('late'), null);
  database.append(late);
  database.commitNow();
  database.apply(late);
  await stored.simulation.settle(taken);
  // The zxid continues from the last transaction, even though the snapshot does not contain it.
  expect(database.readReplacement(exact).tree.lastProcessedZxid).toBe(31n);
  expect(stored.warnings).toEqual([expect.stringContaining('snapshot.1e is a fuzzy snapshot')]);
});
