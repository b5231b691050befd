/** Tests of purging on a simulated disk: whatever happens during a purge, recovery finds every acknowledged write. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots, planPurge, purge } from '#27-log-purging/purge.js';
import { corruptSnapshot, findGap } from '#27-log-purging/simulation/log-gap-check.js';
import { type Database, type DatabaseSettings, openDatabase } from '#32-storage/database.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS } from '#testing/fixtures/data-dir-fixture.js';
import { createNode } from '#testing/fixtures/sample-log.js';
import { proves } from '#testing/harness/proves.js';

const SETTINGS = { ...DATABASE_SETTINGS, snapCount: 6 };
const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/logs/version-2' };

/** A database on a simulated machine, with helpers to write to it, corrupt it and check it. */
class Keeper {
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

  get folders(): DataDirs {
    return new DataDirs(this.machine.world, DIRECTORIES);
  }

  get names(): string[] {
    return [...this.folders.snapshots.toReversed(), ...this.folders.logs].map(({ name }) => name);
  }

  open(settings: Partial<DatabaseSettings> = {}): Promise<Database> {
    return this.simulation.settle(openDatabase(this.machine.world, { ...SETTINGS, ...settings }));
  }

  /** Writes in small batches. Each batch is logged before it is applied, and a snapshot may start between the two. */
  async write(database: Database, count: number): Promise<void> {
    for (const last = this.acknowledged + count; this.acknowledged < last; ) {
      const size = Math.min(1 + this.random.integer(4), last - this.acknowledged);
      const batch = Array.from({ length: size }, (_, index) =>
        createNode(this.acknowledged + 1 + index, Buffer.alloc(10), null),
      );
      for (const transaction of batch) database.append(transaction);
      database.commitNow();
      this.acknowledged += size;
      database.snapshotIfDue();
      for (const transaction of batch) database.apply(transaction);
      await this.simulation.runFor(this.random.integer(3));
    }
  }

  /** Flips a bit in up to two of the newest snapshots, leaving at least one valid. */
  async damageSnapshots(): Promise<void> {
    const { disk } = this.machine.world;
    const whole = [];
    for (const snapshot of this.folders.snapshots) {
      if (await this.simulation.settle(this.folders.isValid(snapshot))) whole.push(snapshot);
    }
    for (const snapshot of whole.slice(0, Math.min(2, whole.length - 1))) {
      corruptSnapshot(disk, DIRECTORIES, snapshot, this.random.integer(2 ** 20));
    }
  }

  /** Asserts that the logs contain every transaction after each snapshot. */
  expectNoGap(): void {
    expect(findGap(this.machine.world.disk, DIRECTORIES, this.acknowledged)).toBeNull();
  }
}

test('retains three snapshots and the logs that follow the oldest of them', async () => {
  const keeper = new Keeper(1);
  const database = await keeper.open();
  await keeper.write(database, 60);
  await keeper.simulation.runUntilIdle();
  const whole = await keeper.simulation.settle(findNewestValidSnapshots(keeper.folders, 3));
  const before = keeper.names;
  const kept = planPurge(keeper.folders, whole, 3).filter(({ reason }) => reason !== 'outdated');
  const removed = await keeper.simulation.settle(purge(keeper.folders, 3));
  expect(removed.length).toBeGreaterThan(6);
  expect(keeper.names).toEqual(kept.map(({ file }) => file.name));
  expect([...removed.map(({ name }) => name), ...keeper.names].sort()).toEqual(before.sort());
  expect(keeper.folders.snapshots).toHaveLength(3);
  keeper.expectNoGap();
  proves('FI-5');
});

test('deletes nothing while there are fewer valid snapshots than the retain count', async () => {
  const keeper = new Keeper(1);
  await keeper.write(await keeper.open(), 60);
  await keeper.simulation.runUntilIdle();
  const before = keeper.names;
  const count = keeper.folders.snapshots.length;
  expect(await keeper.simulation.settle(purge(keeper.folders, count + 1))).toEqual([]);
  expect(keeper.names).toEqual(before);
});

test('keeps a snapshot from another server that replaced the data after the snapshots were verified', async () => {
  const keeper = new Keeper(1);
  const database = await keeper.open();
  await keeper.write(database, 60);
  await keeper.simulation.runUntilIdle();
  const whole = await keeper.simulation.settle(findNewestValidSnapshots(keeper.folders, 3));
  const other = new Keeper(2);
  const shorter = await other.open();
  await other.write(shorter, 5);
  await keeper.simulation.settle(database.replaceWith({ tree: shorter.tree, sessionTimeoutsMs: new Map() }));
  expect(planPurge(keeper.folders, whole, 3)).toEqual([]);
  expect(keeper.names).toEqual(['snapshot.5']);
});

test('two concurrent purges are safe', async () => {
  const keeper = new Keeper(1);
  await keeper.write(await keeper.open(), 60);
  await keeper.simulation.runUntilIdle();
  const both = Promise.all([purge(keeper.folders, 3), purge(keeper.folders, 3)]);
  await keeper.simulation.settle(both);
  expect(keeper.folders.snapshots).toHaveLength(3);
  keeper.expectNoGap();
});

test('a stopped purge deletes no further files', async () => {
  const keeper = new Keeper(1);
  await keeper.write(await keeper.open(), 60);
  await keeper.simulation.runUntilIdle();
  const before = keeper.names.length;
  const removed = await keeper.simulation.settle(purge(keeper.folders, 3, () => keeper.names.length < before));
  expect(removed).toHaveLength(1);
  expect(keeper.names).toHaveLength(before - 1);
});

const SEEDS = Array.from({ length: 8 }, (_, index) => index + 1);

describe('a server that purges while it writes', () => {
  test.each(SEEDS)('loses no acknowledged write to power losses and corrupt snapshots (seed %i)', async (seed) => {
    const keeper = new Keeper(seed);
    let purged = 0;
    for (let start = 0; start < 12; start++) {
      const database = await keeper.open({ purgeIntervalMs: 20 });
      expect(Number(database.tree.lastProcessedZxid)).toBe(keeper.acknowledged);
      expect(database.tree.nodeCount).toBe((await new Keeper(0).open()).tree.nodeCount + keeper.acknowledged);
      await keeper.write(database, keeper.random.integer(40));
      keeper.machine.crash();
      keeper.machine.restart();
      keeper.expectNoGap();
      purged += keeper.folders.snapshots.some(({ zxid }) => zxid === 0n) ? 0 : 1;
      if (keeper.random.integer(3) === 0) await keeper.damageSnapshots();
    }
    expect(purged).toBeGreaterThan(0);
  });

  test('stops purging when the server closes, and does not keep the process alive', async () => {
    const keeper = new Keeper(1);
    const database = await keeper.open({ purgeIntervalMs: 20 });
    await keeper.write(database, 60);
    await keeper.simulation.settle(database.close());
    await keeper.simulation.runUntilIdle();
    const left = keeper.names;
    await keeper.simulation.runFor(1000);
    expect(keeper.names).toEqual(left);
    proves('FI-6');
  });
});
