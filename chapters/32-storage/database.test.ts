import { Buffer } from 'node:buffer';
import fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import { parseLogName, parseSnapshotName, sortLogNames } from '#20-data-files/file-names.js';
import { type Database, type DatabaseSettings, openDatabase } from '#32-storage/database.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS } from '#testing/fixtures/data-dir-fixture.js';
import { describeTree, type ModelOperation, ModelTree, operationArbitrary } from '#testing/fixtures/model-tree.js';
import { createNode } from '#testing/fixtures/sample-log.js';
import { proves } from '#testing/harness/proves.js';

const SNAPSHOTS = '/data/version-2';
const LOGS = '/logs/version-2';
const MEGABYTE = 1_000_000;

let simulation: Simulation;
let machine: SimulatedMachine;
let lastZxid: number;

beforeEach(() => begin(1));

function begin(seed: number): void {
  simulation = new Simulation({ seed });
  machine = simulation.machine('server');
  lastZxid = 0;
}

const disk = (): Disk => machine.world.disk;

const open = (settings: Partial<DatabaseSettings> = {}): Promise<Database> =>
  simulation.settle(openAndSnapshot(settings));

/** As a server does that is alone. */
async function openAndSnapshot(settings: Partial<DatabaseSettings>): Promise<Database> {
  const database = await openDatabase(machine.world, { ...DATABASE_SETTINGS, ...settings });
  if (!database.isNew) await database.persistRecoveredState();
  return database;
}

/** Creates a node as a server does. */
function write(database: Database, dataBytes = 0): void {
  apply(database, createNode(++lastZxid, Buffer.alloc(dataBytes), null));
}

async function writeAndRest(database: Database, dataBytes: number): Promise<void> {
  write(database, dataBytes);
  await simulation.runUntilIdle();
}

/** Gives the first node other data. */
function change(database: Database, dataBytes: number): void {
  const { header } = createNode(++lastZxid, null);
  const record = { path: '/node-1', data: Buffer.alloc(dataBytes), version: lastZxid };
  const type = OpCode.setData;
  apply(database, { header: { ...header, type }, body: { type, record }, digest: null });
}

function apply(database: Database, transaction: Transaction): void {
  database.append(transaction);
  database.commitNow();
  database.apply(transaction);
  database.snapshotIfDue();
}

const snapshots = (): string[] =>
  disk()
    .list(SNAPSHOTS)
    .filter((name) => parseSnapshotName(name));
const logs = (): string[] =>
  disk()
    .list(LOGS)
    .filter((name) => parseLogName(name));

describe('opening', () => {
  test('makes the folders, and they last', async () => {
    await open();
    machine.crash();
    machine.restart();
    expect([snapshots(), logs()]).toEqual([['snapshot.0'], []]);
  });

  test('makes no folder where that is forbidden, and says so', async () => {
    await expect(open({ autocreateDataDir: false })).rejects.toThrow(DiskError);
    await expect(open({ autocreateDataDir: false })).rejects.toThrow(`${SNAPSHOTS} does not exist`);
    expect(disk().list('/')).toEqual([]);
    for (const directory of [SNAPSHOTS, LOGS]) disk().makeDirectories(directory);
    expect((await open({ autocreateDataDir: false })).tree.lastProcessedZxid).toBe(0n);
  });

  test('takes one folder for both kinds of files', async () => {
    const database = await open({ dataLogDir: '/data' });
    write(database);
    await simulation.settle(database.close());
    expect(disk().list(SNAPSHOTS)).toEqual(['log.1', 'snapshot.0']);
    expect((await open({ dataLogDir: '/data' })).tree.lastProcessedZxid).toBe(1n);
  });

  test('refuses logs and snapshots that are not where they are looked for, and loses none', async () => {
    const database = await open({ dataLogDir: '/data' });
    write(database);
    await simulation.settle(database.close());
    await expect(open()).rejects.toThrow(
      `${SNAPSHOTS} has a transaction log (log.1), which belongs into ${LOGS} as dataDir and dataLogDir are set.`,
    );
    const swapped = open({ dataDir: '/other', dataLogDir: '/data' });
    await expect(swapped).rejects.toThrow(`Move all snapshot.* there, or set it as it was.`);
    disk().rename(`${SNAPSHOTS}/log.1`, `${LOGS}/log.1`);
    expect((await open()).tree.lastProcessedZxid).toBe(1n);
    proves('TL-12');
  });

  test('writes down what it has read, so that the next start has less to read', async () => {
    const database = await open();
    for (let i = 0; i < 5; i++) write(database);
    await simulation.settle(database.close());
    await open();
    expect(snapshots()).toEqual(['snapshot.0', 'snapshot.5']);
  });

  test('lets nobody wait until a large tree is written down', async () => {
    const database = await open();
    for (let i = 0; i < 20; i++) write(database, MEGABYTE);
    await simulation.settle(database.close());
    const next = await open();
    // Not one that has to be repeated, either.
    expect(snapshots()).toEqual(['snapshot.0']);
    await simulation.settle(next.close());
    expect(snapshots()).toEqual(['snapshot.0', 'snapshot.14']);
    await simulation.settle((await open()).close());
    expect(snapshots()).toEqual(['snapshot.0', 'snapshot.14']);
  });

  test('makes sure of a log that may not be on the disk before anything is built on it', async () => {
    const database = await open({ forceSync: false });
    for (let i = 0; i < 20; i++) write(database, MEGABYTE);
    // The process is killed: the operating system still has what it wrote.
    machine.kill();
    machine.restart();
    await open();
    machine.crash();
    machine.restart();
    expect((await open()).tree.lastProcessedZxid).toBe(20n);
  });

  test('clears away what is left of snapshots', async () => {
    await open();
    disk().open(`${SNAPSHOTS}/unfinished.snapshot.7`, 'create').close();
    await open();
    expect(disk().list(SNAPSHOTS)).toEqual(['snapshot.0']);
  });
});

describe('a disk that is slow', () => {
  const warnings = (): string[] =>
    machine.logEntries.filter(({ level }) => level === 'warn').map(({ message }) => message);

  test('is told of', async () => {
    const database = await open({ fsyncWarningThresholdMs: 20 });
    const transaction = createNode(1, null);
    database.append(transaction);
    await simulation.settle(database.commit());
    expect(warnings()).toEqual([]);
    machine.disk.faults.syncMs = [30, 30];
    await simulation.settle(database.commit());
    expect(warnings()).toEqual([
      'fsync of the transaction log took 30 ms, which can delay writes: is the disk busy with other work?',
    ]);
  });

  test('is told of when the whole server waits for it', async () => {
    // No time goes by for who waits like that in the simulation: so even none is too much here.
    const database = await open({ fsyncWarningThresholdMs: -1 });
    database.commitNow();
    expect(warnings()).toHaveLength(1);
  });
});

describe('a snapshot', () => {
  /** Transactions until the next snapshot is there. */
  async function untilSnapshot(database: Database, dataBytes: number): Promise<number> {
    const before = snapshots().length;
    for (let count = 1; count < 1000; count++) {
      write(database, dataBytes);
      await simulation.runUntilIdle();
      if (snapshots().length > before) return count;
    }
    throw new Error('no snapshot was taken');
  }

  test('comes after half of snapCount to all of it, each time another number', async () => {
    const counts: number[] = [];
    for (let seed = 0; seed < 10; seed++) {
      begin(seed);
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

  test('comes after half of the bytes to all of them', async () => {
    const database = await open({ snapSizeLimitBytes: 100_000 });
    const bytes = (await untilSnapshot(database, 1000)) * 1100;
    expect(bytes).toBeGreaterThan(50_000);
    expect(bytes).toBeLessThan(110_000);
    proves('FI-4');
  });

  test('begins a new log, with the next transaction', async () => {
    const database = await open({ snapCount: 4 });
    await untilSnapshot(database, 1000);
    const zxid = lastZxid.toString(16);
    expect([snapshots().at(-1), logs()]).toEqual([`snapshot.${zxid}`, ['log.1']]);
    write(database);
    expect(logs()).toEqual(['log.1', `log.${lastZxid.toString(16)}`]);
  });

  test('of a large tree waits until the log is as long as it will be', async () => {
    const database = await open({ snapCount: 2 });
    const sizeOf = (path: string): number => disk().readFile(path).length;
    for (let i = 0; i < 17; i++) await writeAndRest(database, MEGABYTE);
    const early = snapshots();
    // What only grows would be as long as the log that has made it.
    for (let i = 0; i < 10; i++) await writeAndRest(database, MEGABYTE);
    expect(snapshots()).toEqual(early);
    while (snapshots().length === early.length) {
      change(database, MEGABYTE);
      await simulation.runUntilIdle();
    }
    const logBytes = sizeOf(`${LOGS}/${sortLogNames(logs()).at(-1)?.name}`);
    const difference = logBytes - sizeOf(`${SNAPSHOTS}/snapshot.${lastZxid.toString(16)}`);
    expect(difference).toBeGreaterThan(-1000);
    expect(difference).toBeLessThan(MEGABYTE + 2000);
  });

  test('of a large tree comes all the same when the log gets too long', async () => {
    const database = await open({ snapCount: 2, snapSizeLimitBytes: 40 * MEGABYTE });
    for (let i = 0; i < 17; i++) await writeAndRest(database, MEGABYTE);
    expect(await untilSnapshot(database, MEGABYTE)).toBeLessThan(41);
  });

  test('is one at a time', async () => {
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

  test('that fails is told, and followed by another', async () => {
    const database = await open({ snapCount: 2 });
    write(database, 1000);
    machine.disk.faults.failNameChanges = 1;
    await simulation.runUntilIdle();
    expect(snapshots()).toEqual(['snapshot.0']);
    write(database, 1000);
    await simulation.runUntilIdle();
    const errors = machine.logEntries.filter(({ level }) => level === 'error').map(({ message }) => message);
    expect(errors).toEqual(['the snapshot failed; the log keeps everything, and another one follows']);
    expect(snapshots()).toEqual(['snapshot.0', 'snapshot.2']);
  });

  test('that is under way is finished before the database is closed', async () => {
    const database = await open({ snapCount: 2 });
    for (let i = 0; i < 3; i++) write(database, 1000);
    const closed = database.close();
    expect(snapshots()).toEqual(['snapshot.0']);
    await simulation.settle(closed);
    expect(snapshots()).toHaveLength(2);
    await expect(database.commit()).rejects.toThrow('closed');
  });

  test('does not begin when the database is closed: the next one may write its own', async () => {
    const database = await open({ snapCount: 2 });
    for (const id of [1, 2]) {
      const transaction = createNode(id, null);
      database.append(transaction);
      applyTxn(database.tree, transaction.header, transaction.body);
    }
    await simulation.settle(database.close());
    database.snapshotIfDue();
    await simulation.runUntilIdle();
    expect(snapshots()).toEqual(['snapshot.0']);
  });
});

/** What a server does with its database, until the power goes. Its history is that of a model. */
class ServerLife {
  /** All up to this zxid were acknowledged. */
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
      database.snapshotIfDue();
    }
  }
}

function modelOf(history: readonly ModelOperation[]): ModelTree {
  const model = new ModelTree();
  for (const choice of history) model.next(choice);
  return model;
}

test('over many starts and power cuts, what was acknowledged stays, and the tree is exactly what its history makes', async () => {
  const life = fc.tuple(fc.array(operationArbitrary, { maxLength: 40 }), fc.nat(60));
  await fc.assert(
    fc.asyncProperty(fc.array(life, { minLength: 1, maxLength: 5 }), fc.nat(), async (lives, seed) => {
      begin(seed);
      let history: ModelOperation[] = [];
      for (const [choices, crashAfter] of lives) {
        const server = new ServerLife(history);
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
