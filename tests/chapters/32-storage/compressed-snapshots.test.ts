/** Tests that compressed snapshots work like plain ones in recovery and purging, and after the method is changed. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots } from '#27-log-purging/purge.js';
import type { Database } from '#32-storage/database.js';
import { readBackup } from '#32-storage/restore/read-backup.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { DATABASE_SETTINGS, DataDirFixture, LOG_DIR, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';

const open = (fixture: DataDirFixture, snapshotCompression: SnapshotCompression): Promise<Database> =>
  fixture.simulation.settle(openDatabase(fixture.machine.world, { ...DATABASE_SETTINGS, snapshotCompression }));

/** Creates nodes and then takes a snapshot. */
async function write(fixture: DataDirFixture, database: Database, first: number, last: number): Promise<void> {
  for (let number = first; number <= last; number++) {
    const transaction = createNode(number, Buffer.alloc(50_000, `${number} `), null);
    database.append(transaction);
    database.commitNow();
    database.apply(transaction);
  }
  await fixture.simulation.settle(database.takeSnapshot());
}

function restart(fixture: DataDirFixture): void {
  fixture.machine.crash();
  fixture.machine.restart();
}

const names = (fixture: DataDirFixture): string[] =>
  fixture.disk.list(SNAPSHOT_DIR).filter((name) => name.startsWith('s'));

describe.each(['gz', 'snappy'] as const)('snapshots compressed with %s', (compression) => {
  test('are written, pass validation and can be loaded', async () => {
    const fixture = new DataDirFixture();
    const database = await open(fixture, compression);
    await write(fixture, database, 1, 30);
    expect(names(fixture)).toEqual([`snapshot.0.${compression}`, `snapshot.1e.${compression}`]);
    const dirs = new DataDirs(fixture.machine.world, { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR });
    const valid = await fixture.simulation.settle(findNewestValidSnapshots(dirs, 9));
    expect(valid.map(({ name }) => name)).toEqual(names(fixture).reverse());
    restart(fixture);
    const reopened = await open(fixture, 'none');
    expect(reopened.tree.nodeCount).toBe(database.tree.nodeCount);
    expect(reopened.tree.require('/node-30').data?.length).toBe(50_000);
    expect(fixture.warnings).toEqual([]);
  });

  test('are recognized under a name without the extension, as a downloaded backup has', async () => {
    const fixture = new DataDirFixture();
    await write(fixture, await open(fixture, compression), 1, 5);
    for (const path of [`${LOG_DIR}/log.1`, `${SNAPSHOT_DIR}/snapshot.0.${compression}`]) fixture.disk.remove(path);
    fixture.disk.rename(`${SNAPSHOT_DIR}/snapshot.5.${compression}`, `${SNAPSHOT_DIR}/snapshot.5`);
    const dirs = new DataDirs(fixture.machine.world, { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR });
    expect(await fixture.simulation.settle(findNewestValidSnapshots(dirs, 9))).toHaveLength(1);
    expect((await open(fixture, 'none')).tree.require('/node-5').data?.length).toBe(50_000);
  });

  test('are skipped with a warning if they are truncated', async () => {
    const fixture = new DataDirFixture();
    const database = await open(fixture, 'none');
    await write(fixture, database, 1, 5);
    restart(fixture);
    await write(fixture, await open(fixture, compression), 6, 9);
    const newest = `${SNAPSHOT_DIR}/snapshot.9.${compression}`;
    fixture.corrupt(newest, (bytes) => bytes.subarray(0, bytes.length - 20));
    const dirs = new DataDirs(fixture.machine.world, { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR });
    const valid = await fixture.simulation.settle(findNewestValidSnapshots(dirs, 9));
    expect(valid.map(({ name }) => name)).toEqual(['snapshot.5', 'snapshot.0']);
    restart(fixture);
    const { tree } = await open(fixture, compression);
    expect(tree.lastProcessedZxid).toBe(9n);
    expect(fixture.warnings).toEqual([expect.stringContaining(`skipping an unusable snapshot: ${newest}: `)]);
  });
});

test('restoring a fuzzy snapshot logs a warning', async () => {
  const fixture = new DataDirFixture();
  const database = await open(fixture, 'none');
  await write(fixture, database, 1, 30);
  const exact = { name: 'snapshot.1e', zxid: zxid(30n), compression: 'none' } as const;
  expect((await fixture.simulation.settle(readBackup(fixture.machine.world, database, exact))).tree.nodeCount).toBe(
    database.tree.nodeCount,
  );
  expect(fixture.warnings).toEqual([]);

  const snapshotDone = database.takeSnapshot();
  await fixture.simulation.step();
  const late = createNode(31, Buffer.from('late'), null);
  database.append(late);
  database.commitNow();
  database.apply(late);
  await fixture.simulation.settle(snapshotDone);
  // The zxid continues from the last transaction, even though the snapshot does not contain it.
  expect(
    (await fixture.simulation.settle(readBackup(fixture.machine.world, database, exact))).tree.lastProcessedZxid,
  ).toBe(31n);
  expect(fixture.warnings).toEqual([expect.stringContaining('snapshot.1e is a fuzzy snapshot')]);
});
