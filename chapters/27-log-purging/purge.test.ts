/** What a purge leaves, whatever happens meanwhile: every start finds all that was acknowledged. */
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

/** A server's data on a simulated machine, and those who look after them. */
class Keeper {
  readonly simulation: Simulation;
  readonly machine: SimulatedMachine;
  readonly random: SeededRandom;
  /** The number of the last write that was acknowledged. */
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

  /** Writes, a few transactions at a time: they are logged before they take effect, and snapshots are taken in between. */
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

  /** Changes a bit in the newest snapshots, and leaves at least one that is whole. */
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

  /** From each snapshot on, every transaction is in the logs that are there. */
  expectNoGap(): void {
    expect(findGap(this.machine.world.disk, DIRECTORIES, this.acknowledged)).toBeNull();
  }
}

test('three snapshots stay, and the logs after the oldest of them', async () => {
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

test('nothing goes while fewer are whole than are to stay', async () => {
  const keeper = new Keeper(1);
  await keeper.write(await keeper.open(), 60);
  await keeper.simulation.runUntilIdle();
  const before = keeper.names;
  const count = keeper.folders.snapshots.length;
  expect(await keeper.simulation.settle(purge(keeper.folders, count + 1))).toEqual([]);
  expect(keeper.names).toEqual(before);
});

test("another server's data, which came while the snapshots were read, stay", async () => {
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

test('two at the same time do no harm', async () => {
  const keeper = new Keeper(1);
  await keeper.write(await keeper.open(), 60);
  await keeper.simulation.runUntilIdle();
  const both = Promise.all([purge(keeper.folders, 3), purge(keeper.folders, 3)]);
  await keeper.simulation.settle(both);
  expect(keeper.folders.snapshots).toHaveLength(3);
  keeper.expectNoGap();
});

test('one that is stopped removes nothing more', async () => {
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
  test.each(SEEDS)('has everything after power cuts and damaged snapshots (%i)', async (seed) => {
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

  test('stops with its server, and keeps no program from ending', async () => {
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
