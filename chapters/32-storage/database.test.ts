import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import type { DatabaseSettings } from '#32-storage/database/database-settings.js';
import type { Database } from '#32-storage/database.js';
import { SnapshotThrottle } from '#32-storage/snapshot/snapshot-throttle.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS } from '#tests/fixtures/data-dir-fixture.js';
import { describeTree, type ModelOperation, ModelTree, operationArbitrary } from '#tests/fixtures/model-tree.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

const SNAPSHOTS = '/data/version-2';
const LOGS = '/logs/version-2';
const MEGABYTE = 1_000_000;

let simulation: Simulation;
let machine: SimulatedMachine;
let lastZxid: number;

beforeEach(() => resetSimulation(1));

function resetSimulation(seed: number): void {
  simulation = new Simulation({ seed });
  machine = simulation.machine('server');
  lastZxid = 0;
}

const disk = (): Disk => machine.world.disk;

const open = (settings: Partial<DatabaseSettings> = {}): Promise<Database> =>
  simulation.settle(openAndSnapshot(settings));

/** Opens the database as a standalone server does. */
async function openAndSnapshot(settings: Partial<DatabaseSettings>): Promise<Database> {
  const database = await openDatabase(machine.world, { ...DATABASE_SETTINGS, ...settings });
  if (!database.atStartup.isNew) await database.takeSnapshot();
  return database;
}

/** Logs and applies the creation of a node. */
function write(database: Database, dataBytes = 0): void {
  apply(database, createNode(++lastZxid, Buffer.alloc(dataBytes), null));
}

async function writeAndSettle(database: Database, dataBytes: number): Promise<void> {
  write(database, dataBytes);
  await simulation.runUntilIdle();
}

/** Logs and applies a setData on the first node. */
function updateFirstNode(database: Database, dataBytes: number): void {
  const { header } = createNode(++lastZxid, null);
  const record = { path: '/node-1', data: Buffer.alloc(dataBytes), version: lastZxid };
  const type = OpCode.setData;
  apply(database, { header: { ...header, type }, body: { type, record }, digest: null });
}

function apply(database: Database, transaction: Transaction): void {
  database.append(transaction);
  database.commitNow();
  database.apply(transaction);
  database.snapshotter.takeIfDue();
}

const snapshots = (): string[] =>
  disk()
    .list(SNAPSHOTS)
    .filter((name) => parseSnapshotName(name));
const logs = (): string[] =>
  disk()
    .list(LOGS)
    .filter((name) => parseLogName(name));

describe('openDatabase', () => {
  test('creates the directories durably', async () => {
    await open();
    machine.crash();
    machine.restart();
    expect([snapshots(), logs()]).toEqual([['snapshot.0'], []]);
  });

  test('fails on a missing directory if autocreate is off', async () => {
    await expect(open({ autocreateDataDir: false })).rejects.toThrow(DiskError);
    await expect(open({ autocreateDataDir: false })).rejects.toThrow(`${SNAPSHOTS} does not exist`);
    expect(disk().list('/')).toEqual([]);
    for (const directory of [SNAPSHOTS, LOGS]) disk().makeDirectories(directory);
    expect((await open({ autocreateDataDir: false })).tree.lastProcessedZxid).toBe(0n);
  });

  test('accepts one directory for both logs and snapshots', async () => {
    const database = await open({ dataLogDir: '/data' });
    write(database);
    await simulation.settle(database.close());
    expect(disk().list(SNAPSHOTS)).toEqual(['log.1', 'snapshot.0']);
    expect((await open({ dataLogDir: '/data' })).tree.lastProcessedZxid).toBe(1n);
  });

  test('rejects logs and snapshots in the wrong directory, without losing them', async () => {
    const database = await open({ dataLogDir: '/data' });
    write(database);
    await simulation.settle(database.close());
    await expect(open()).rejects.toThrow(
      `${SNAPSHOTS} contains a transaction log (log.1), but with the current dataDir and dataLogDir it belongs in ${LOGS}.`,
    );
    const swapped = open({ dataDir: '/other', dataLogDir: '/data' });
    await expect(swapped).rejects.toThrow(
      'Move all snapshot.* files there, or restore the previous dataLogDir setting.',
    );
    disk().makeDirectories(LOGS);
    disk().rename(`${SNAPSHOTS}/log.1`, `${LOGS}/log.1`);
    expect((await open()).tree.lastProcessedZxid).toBe(1n);
    proves('TL-12');
  });

  test('knows which snapshot it has read or written, whatever else the directory holds', async () => {
    const database = await open();
    for (let i = 0; i < 5; i++) write(database);
    await simulation.settle(database.close());
    disk().open(`${SNAPSHOTS}/snapshot.5`, 'create').close();
    const { snapshotter } = await simulation.settle(openDatabase(machine.world, DATABASE_SETTINGS));
    expect(snapshotter.last?.name).toBe('snapshot.0');
    await simulation.settle(snapshotter.takeIfChanged());
    expect(snapshotter.last?.name).toBe('snapshot.5');
  });

  test('makes an unsynced log durable before building on it', async () => {
    const database = await open({ forceSync: false });
    for (let i = 0; i < 20; i++) write(database, MEGABYTE);
    // After a kill, the unsynced writes are still in the page cache.
    machine.kill();
    machine.restart();
    await open();
    machine.crash();
    machine.restart();
    expect((await open()).tree.lastProcessedZxid).toBe(20n);
  });

  test('purges before it writes, so that it can start on a full disk', async () => {
    const database = await open({ snapCount: 2 });
    for (let i = 0; i < 12; i++) await writeAndSettle(database, 1000);
    await simulation.settle(database.close());
    const sizes = [SNAPSHOTS, LOGS].flatMap((dir) =>
      disk()
        .list(dir)
        .map((name) => disk().readFile(`${dir}/${name}`).length),
    );
    machine.disk.faults.limitBytes = sizes.reduce((a, b) => a + b);
    await expect(open()).rejects.toMatchObject({ code: 'ENOSPC' });
    // A purge that merely ran beside the startup would be too late.
    vi.spyOn(disk(), 'removeAsync').mockImplementation(async (path) => {
      await new Promise<void>((resolve) => machine.world.clock.schedule(1000, resolve));
      disk().remove(path);
    });
    expect((await open({ purgeIntervalMs: 3_600_000 })).tree.lastProcessedZxid).toBe(12n);
  });

  test('needs no log from before the roll, even if transactions were in flight at that time', async () => {
    const database = await open({ snapCount: 2 });
    const inFlight = [1, 2, 3].map(() => createNode(++lastZxid, null, null));
    for (const transaction of inFlight) database.append(transaction);
    database.commitNow();
    for (const transaction of inFlight) {
      database.apply(transaction);
      database.snapshotter.takeIfDue();
    }
    write(database);
    await simulation.settle(database.close());
    disk().remove(`${LOGS}/log.1`);
    expect((await open()).tree.lastProcessedZxid).toBe(4n);
  });

  test('removes unfinished snapshots', async () => {
    await open();
    disk().open(`${SNAPSHOTS}/unfinished.snapshot.7`, 'create').close();
    await open();
    expect(disk().list(SNAPSHOTS)).toEqual(['snapshot.0']);
  });
});

describe('a slow fsync', () => {
  const warnings = (): string[] =>
    machine.logEntries.filter(({ level }) => level === 'warn').map(({ message }) => message);

  test('causes a warning', async () => {
    const database = await open({ fsyncWarningThresholdMs: 20 });
    const transaction = createNode(1, null);
    database.append(transaction);
    await simulation.settle(database.commit());
    expect(warnings()).toEqual([]);
    machine.disk.faults.syncMs = [30, 30];
    await simulation.settle(database.commit());
    expect(warnings()).toEqual([
      'fsync of the transaction log took 30 ms, which can delay writes; check for other I/O on this disk, or put dataLogDir on a dedicated device',
    ]);
    expect(database.stats.slowFsyncs).toBe(1);
  });

  test('causes a warning in a blocking commit too', async () => {
    // A blocking call takes no simulated time, so the threshold has to be negative.
    const database = await open({ fsyncWarningThresholdMs: -1 });
    database.commitNow();
    expect(warnings()).toHaveLength(1);
  });
});

describe('a snapshot', () => {
  /** Writes until a snapshot appears, and returns the number of transactions. */
  async function untilSnapshot(database: Database, dataBytes: number): Promise<number> {
    const before = snapshots().length;
    for (let count = 1; count < 1000; count++) {
      write(database, dataBytes);
      await simulation.runUntilIdle();
      if (snapshots().length > before) return count;
    }
    throw new Error('no snapshot was taken');
  }

  test('is taken after a random count between snapCount / 2 and snapCount', async () => {
    const counts: number[] = [];
    for (let seed = 0; seed < 10; seed++) {
      resetSimulation(seed);
      const database = await open({ snapCount: 20 });
      counts.push(await untilSnapshot(database, 1000));
    }
    for (const count of counts) {
      expect(count).toBeGreaterThanOrEqual(10);
      expect(count).toBeLessThanOrEqual(20);
    }
    expect(new Set(counts).size).toBeGreaterThan(3);
    proves('FI-4');
  });

  test('is taken when the log reaches between half and all of its size limit', async () => {
    const database = await open({ snapSizeLimitBytes: 100_000 });
    const bytes = (await untilSnapshot(database, 1000)) * 1100;
    expect(bytes).toBeGreaterThan(50_000);
    expect(bytes).toBeLessThan(110_000);
    proves('FI-4');
  });

  test('rolls the log at the next transaction', async () => {
    const database = await open({ snapCount: 4 });
    await untilSnapshot(database, 1000);
    const zxid = lastZxid.toString(16);
    expect([snapshots().at(-1), logs()]).toEqual([`snapshot.${zxid}`, ['log.1']]);
    write(database);
    expect(logs()).toEqual(['log.1', `log.${lastZxid.toString(16)}`]);
  });

  test('of a large tree follows snapCount too, and stops pausing when the log outruns it', async () => {
    const pausesDuringSnapshot = async (updates: number): Promise<number> => {
      const pause = vi.spyOn(SnapshotThrottle.prototype, 'sliceElapsedMs', 'get').mockReturnValue(1);
      const schedule = vi.spyOn(machine.world.clock, 'schedule');
      const count = snapshots().length;
      for (let i = 0; i < 1 + updates; i++) updateFirstNode(database, MEGABYTE);
      await simulation.runUntilIdle();
      expect(snapshots()).toHaveLength(count + 1);
      const pauses = schedule.mock.calls.filter(([delayMs]) => delayMs === 9).length;
      for (const spy of [pause, schedule]) spy.mockRestore();
      return pauses;
    };
    const database = await open({ snapCount: 2 });
    for (let i = 0; i < 28; i++) write(database, MEGABYTE);
    await simulation.runUntilIdle();
    expect(await pausesDuringSnapshot(0)).toBeGreaterThan(25);
    // Half of the log that a snapshot may fall behind by, so only its second half is throttled.
    expect(await pausesDuringSnapshot(4)).toBeCloseTo(13, -0.7);
  });

  test('does not start while another is in progress', async () => {
    const database = await open({ snapCount: 2 });
    for (let i = 0; i < 50; i++) write(database, 1000);
    await simulation.step();
    expect(
      disk()
        .list(SNAPSHOTS)
        .filter((name) => name.startsWith('unfinished')),
    ).toHaveLength(1);
    await simulation.runUntilIdle();
    expect(snapshots()).toHaveLength(2);
  });

  test('that fails is logged and attempted again', async () => {
    const database = await open({ snapCount: 2 });
    write(database, 1000);
    machine.disk.faults.failNameChanges = 1;
    await simulation.runUntilIdle();
    expect(snapshots()).toEqual(['snapshot.0']);
    write(database, 1000);
    await simulation.runUntilIdle();
    const errors = machine.logEntries.filter(({ level }) => level === 'error').map(({ message }) => message);
    expect(errors).toEqual([
      'snapshot failed; no data is lost because the transaction log is intact, and another snapshot will be attempted later',
    ]);
    expect(snapshots()).toEqual(['snapshot.0', 'snapshot.2']);
  });

  test('in progress finishes before close returns', async () => {
    const database = await open({ snapCount: 2 });
    for (let i = 0; i < 3; i++) write(database, 1000);
    const closed = database.close();
    expect(snapshots()).toEqual(['snapshot.0']);
    await simulation.settle(closed);
    expect(snapshots()).toHaveLength(2);
    await expect(database.commit()).rejects.toThrow('closed');
  });

  test('does not start after close, when another database may own the directory', async () => {
    const database = await open({ snapCount: 2 });
    for (const id of [1, 2]) {
      const transaction = createNode(id, null);
      database.append(transaction);
      applyTxn(database.tree, transaction.header, transaction.body);
    }
    await simulation.settle(database.close());
    database.snapshotter.takeIfDue();
    await simulation.runUntilIdle();
    expect(snapshots()).toEqual(['snapshot.0']);
  });
});

/** One run of a server, from startup to power loss, with transactions generated by a model. */
class ServerRun {
  /** The highest acknowledged zxid. */
  acknowledged: bigint;
  readonly history: readonly ModelOperation[];
  private readonly model: ModelTree;

  constructor(history: readonly ModelOperation[]) {
    this.history = history;
    this.model = modelOf(history);
    this.acknowledged = this.model.lastZxid;
  }

  async run(choices: readonly ModelOperation[]): Promise<void> {
    const database = await openAndSnapshot({ snapCount: 6 });
    expect(describeTree(database.tree)).toEqual(this.model.describe());
    expect(database.sessionTimeoutsMs).toEqual(this.model.sessionTimeoutsMs);
    for (const choice of choices) {
      const transaction = this.model.next(choice);
      database.append(transaction);
      (this.history as ModelOperation[]).push(choice);
      if (simulation.random.withProbability(0.5)) await database.commit();
      else database.commitNow();
      this.acknowledged = transaction.header.zxid;
      database.apply(transaction);
      database.snapshotter.takeIfDue();
    }
  }
}

function modelOf(history: readonly ModelOperation[]): ModelTree {
  const model = new ModelTree();
  for (const choice of history) model.next(choice);
  return model;
}

test('across repeated power losses, acknowledged writes survive and the tree matches its history', async () => {
  const runArbitrary = fc.tuple(fc.array(operationArbitrary, { maxLength: 40 }), fc.nat(60));
  await fc.assert(
    fc.property(fc.array(runArbitrary, { minLength: 1, maxLength: 5 }), fc.nat(), async (runs, seed) => {
      resetSimulation(seed);
      let history: ModelOperation[] = [];
      for (const [choices, crashAfter] of runs) {
        const server = new ServerRun(history);
        let failure: unknown = null;
        const running = server.run(choices).catch((error) => {
          failure = error;
        });
        const crashAt = simulation.eventCount + crashAfter;
        await simulation.run({ until: () => failure !== null || simulation.eventCount >= crashAt });
        machine.crash();
        machine.restart();
        void running;
        expect(failure).toBeNull();
        const { tree } = await open();
        expect(tree.lastProcessedZxid).toBeGreaterThanOrEqual(server.acknowledged);
        expect(tree.lastProcessedZxid).toBeLessThanOrEqual(server.history.length);
        history = server.history.slice(0, Number(tree.lastProcessedZxid));
        expect(describeTree(tree)).toEqual(modelOf(history).describe());
        machine.crash();
        machine.restart();
      }
    }),
    { numRuns: 300 },
  );
});
