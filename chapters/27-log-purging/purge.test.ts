/** Tests of purging on a simulated disk: whatever happens during a purge, recovery finds every acknowledged write. */
import { Buffer } from 'node:buffer';
import { describe, expect, test, vi } from 'vitest';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots, planPurge, purge } from '#27-log-purging/purge.js';
import type { DatabaseSettings } from '#32-storage/database/database-settings.js';
import type { Database } from '#32-storage/database.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { corruptSnapshot, findGap } from '#simulator/checkers/log-gap-check.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS, DataDirFixture, LOG_DIR, newTree, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

const SETTINGS = { ...DATABASE_SETTINGS, snapCount: 6 };
const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/logs/version-2' };

/** A database on a simulated machine, with helpers to write to it, corrupt it and check it. */
class PurgeFixture {
  readonly simulation: Simulation;
  readonly machine: SimulatedMachine;
  readonly random: SeededRandom;
  /** The zxid of the last acknowledged write. */
  acknowledged = 0;

  constructor(seed: number) {
    this.simulation = new Simulation({ seed });
    this.machine = this.simulation.machine('server');
    this.random = new SeededRandom(seed);
  }

  get dirs(): DataDirs {
    return new DataDirs(this.machine.world, DIRECTORIES);
  }

  get names(): string[] {
    return [...this.dirs.snapshots.toReversed(), ...this.dirs.logs].map(({ name }) => name);
  }

  open(settings: Partial<DatabaseSettings> = {}): Promise<Database> {
    return this.simulation.settle(openDatabase(this.machine.world, { ...SETTINGS, ...settings }));
  }

  /** Writes in small batches. Each batch is logged before it is applied, and a snapshot may start between the two. */
  async write(database: Database, count: number): Promise<void> {
    for (const last = this.acknowledged + count; this.acknowledged < last;) {
      const size = Math.min(1 + this.random.integer(4), last - this.acknowledged);
      const batch = Array.from({ length: size }, (_, index) =>
        createNode(this.acknowledged + 1 + index, Buffer.alloc(10), null),
      );
      for (const transaction of batch) database.append(transaction);
      database.commitNow();
      this.acknowledged += size;
      // As in Apache's server, the log before a snapshot may then hold transactions that the snapshot lacks.
      if (this.random.integer(3) === 0) void database.snapshotter.takeIfChanged();
      for (const transaction of batch) database.apply(transaction);
      database.snapshotter.takeIfDue();
      await this.simulation.runFor(this.random.integer(3));
    }
  }

  /** Flips a bit in up to two of the newest snapshots, leaving at least one valid. */
  async corruptSnapshots(): Promise<void> {
    const { disk } = this.machine.world;
    const valid = [];
    for (const snapshot of this.dirs.snapshots) {
      if (await this.simulation.settle(this.dirs.isValid(snapshot))) valid.push(snapshot);
    }
    for (const snapshot of valid.slice(0, Math.min(2, valid.length - 1))) {
      corruptSnapshot(disk, DIRECTORIES, snapshot, this.random.integer(2 ** 20));
    }
  }

  /** Asserts that the logs contain every transaction after each snapshot. */
  expectNoGap(): void {
    expect(findGap(this.machine.world.disk, DIRECTORIES, this.acknowledged)).toBeNull();
  }
}

test('retains three snapshots and the logs that follow the oldest of them', async () => {
  const fixture = new PurgeFixture(1);
  const database = await fixture.open();
  await fixture.write(database, 60);
  await fixture.simulation.runUntilIdle();
  const valid = await fixture.simulation.settle(findNewestValidSnapshots(fixture.dirs, 3));
  const before = fixture.names;
  const retained = planPurge(fixture.dirs, valid, 3).filter(({ reason }) => reason !== 'outdated');
  const removed = await fixture.simulation.settle(purge(fixture.dirs, 3));
  expect(removed.length).toBeGreaterThan(6);
  expect(fixture.names).toEqual(retained.map(({ file }) => file.name));
  expect([...removed.map(({ name }) => name), ...fixture.names].sort()).toEqual(before.sort());
  expect(fixture.dirs.snapshots).toHaveLength(3);
  fixture.expectNoGap();
  proves('FI-5');
});

test('deletes nothing while there are fewer valid snapshots than the retain count', async () => {
  const fixture = new PurgeFixture(1);
  await fixture.write(await fixture.open(), 60);
  await fixture.simulation.runUntilIdle();
  const before = fixture.names;
  const count = fixture.dirs.snapshots.length;
  expect(await fixture.simulation.settle(purge(fixture.dirs, count + 1))).toEqual([]);
  expect(fixture.names).toEqual(before);
});

test('keeps a snapshot from another server that replaced the data after the snapshots were verified', async () => {
  const fixture = new PurgeFixture(1);
  const database = await fixture.open();
  await fixture.write(database, 60);
  await fixture.simulation.runUntilIdle();
  const valid = await fixture.simulation.settle(findNewestValidSnapshots(fixture.dirs, 3));
  const other = new PurgeFixture(2);
  const shorter = await other.open();
  await other.write(shorter, 5);
  await fixture.simulation.settle(database.replaceWith({ tree: shorter.tree, sessionTimeoutsMs: new Map() }));
  expect(planPurge(fixture.dirs, valid, 3)).toEqual([]);
  expect(fixture.names).toEqual(['snapshot.5']);
});

test('two concurrent purges are safe', async () => {
  const fixture = new PurgeFixture(1);
  await fixture.write(await fixture.open(), 60);
  await fixture.simulation.runUntilIdle();
  const both = Promise.all([purge(fixture.dirs, 3), purge(fixture.dirs, 3)]);
  await fixture.simulation.settle(both);
  expect(fixture.dirs.snapshots).toHaveLength(3);
  fixture.expectNoGap();
});

test('a stopped purge deletes no further files', async () => {
  const fixture = new PurgeFixture(1);
  await fixture.write(await fixture.open(), 60);
  await fixture.simulation.runUntilIdle();
  const before = fixture.names.length;
  const removed = await fixture.simulation.settle(purge(fixture.dirs, 3, () => fixture.names.length < before));
  expect(removed).toHaveLength(1);
  expect(fixture.names).toHaveLength(before - 1);
});

const SEEDS = Array.from({ length: 8 }, (_, index) => index + 1);

describe('a server that purges while it writes', () => {
  test.each(SEEDS)('loses no acknowledged write to power losses and corrupt snapshots (seed %i)', async (seed) => {
    const fixture = new PurgeFixture(seed);
    let purged = 0;
    for (let start = 0; start < 12; start++) {
      const database = await fixture.open({ purgeIntervalMs: 20 });
      expect(Number(database.tree.lastProcessedZxid)).toBe(fixture.acknowledged);
      expect(database.tree.nodeCount).toBe((await new PurgeFixture(0).open()).tree.nodeCount + fixture.acknowledged);
      await fixture.write(database, fixture.random.integer(40));
      fixture.machine.crash();
      fixture.machine.restart();
      fixture.expectNoGap();
      purged += fixture.dirs.snapshots.some(({ zxid }) => zxid === 0n) ? 0 : 1;
      if (fixture.random.integer(3) === 0) await fixture.corruptSnapshots();
    }
    expect(purged).toBeGreaterThan(0);
  });

  test('stops purging when the server closes, and does not keep the process alive', async () => {
    const fixture = new PurgeFixture(1);
    const database = await fixture.open({ purgeIntervalMs: 20 });
    await fixture.write(database, 60);
    await fixture.simulation.settle(database.close());
    await fixture.simulation.runUntilIdle();
    const remaining = fixture.names;
    await fixture.simulation.runFor(1000);
    expect(fixture.names).toEqual(remaining);
    proves('FI-6');
  });
});

describe('a purge of many files', () => {
  async function withManyFiles() {
    const fixture = new DataDirFixture();
    const bytes = fixture.disk.readFile(await fixture.writeSnapshot(newTree()));
    for (let zxid = 1; zxid <= 100; zxid++) {
      fixture.disk.open(`${SNAPSHOT_DIR}/snapshot.${zxid}`, 'create').writeNow(bytes, 0);
      fixture.disk.open(`${LOG_DIR}/log.${zxid}`, 'create').close();
    }
    const dirs = new DataDirs(fixture.machine.world, DIRECTORIES);
    return { disk: fixture.disk, run: () => fixture.simulation.settle(purge(dirs, 3)) };
  }

  test('does not list the directories for each of them', async () => {
    const { disk, run } = await withManyFiles();
    const listings = [vi.spyOn(disk, 'list'), vi.spyOn(disk, 'listAsync')];
    expect(await run()).toHaveLength(195);
    for (const { mock } of listings) expect(mock.calls.length).toBeLessThan(10);
  });

  test('stops when a retained snapshot disappears', async () => {
    const { disk, run } = await withManyFiles();
    vi.spyOn(disk, 'syncDirectoryAsync').mockImplementationOnce(async () => disk.remove(`${SNAPSHOT_DIR}/snapshot.99`));
    expect(await run()).toHaveLength(1);
  });
});
