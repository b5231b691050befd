/**
 * Tests the database operations that only ensemble members use: history for DIFF, truncation for TRUNC and replacement
 * for SNAP.
 */
import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import { DiskError } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import type { DatabaseSettings } from '#32-storage/database/database-settings.js';
import type { Database } from '#32-storage/database.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS } from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

/** A log file holds three of the transactions below, so there are several files. */
const SETTINGS = { ...DATABASE_SETTINGS, txnLogSizeLimitBytes: 300 };

let simulation: Simulation;
let machine: SimulatedMachine;
beforeEach(() => resetSimulation(1));

function resetSimulation(seed: number): void {
  simulation = new Simulation({ seed });
  machine = simulation.machine('server');
}

const open = (settings: Partial<DatabaseSettings> = {}): Promise<Database> =>
  simulation.settle(openDatabase(machine.world, { ...SETTINGS, ...settings }));

/** Restarts the server after a power loss. */
function reopen(settings?: Partial<DatabaseSettings>): Promise<Database> {
  machine.crash();
  machine.restart();
  return open(settings);
}

const transaction = (id: number, dataBytes = 1): Transaction => createNode(id, Buffer.alloc(dataBytes, id), null);
const logged = (id: number, dataBytes?: number): LoggedTxn => ({
  zxid: zxid(BigInt(id)),
  bytes: encodeTransaction(transaction(id, dataBytes)),
});
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i);

/** Logs, commits and applies a range of transactions. */
function write(database: Database, from: number, to: number, dataBytes?: number): void {
  for (const id of numbers(from, to)) {
    database.appendSerialized(logged(id, dataBytes));
    database.commitNow();
    database.applyCommitted(logged(id, dataBytes), transaction(id, dataBytes));
  }
}

/** Returns the numbers of the test nodes in the tree. */
const nodesOf = ({ tree }: Pick<Database, 'tree'>): number[] =>
  [...tree.require('/').children]
    .flatMap((name) => /^node-(\d+)$/.exec(name)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b);

test.each([
  ['before an fsync', 0],
  ['after a failed fsync', 1],
])('startup persists the log of a process that exited %s', async (_, failSyncs) => {
  for (let seed = 1; seed <= 10; seed++) {
    resetSimulation(seed);
    const database = await open();
    write(database, 1, 1);
    machine.disk.faults.failSyncs = failSyncs;
    database.appendSerialized(logged(2));
    const written = new Promise<void>((resolve) => simulation.onEvent(({ kind }) => kind === 'write' && resolve()));
    const committing = database.commit().catch(() => {});
    await simulation.settle(failSyncs > 0 ? committing : written);
    machine.kill();
    machine.restart();
    const next = await open();
    expect(next.lastAppendedZxid).toBe(2n);
    expect((await reopen()).lastAppendedZxid).toBe(2n);
  }
});

function history(database: Database, from: number): Promise<number[] | undefined> {
  const first = zxid(BigInt(from));
  return database.history.load(first, () => database.historyFrom(first)?.map(({ zxid: id }) => Number(id)));
}

describe('the history for a lagging learner', () => {
  test('comes from the last 500 transactions in memory', async () => {
    const database = await open();
    write(database, 1, 510);
    expect(database.committedLog.length).toBe(500);
    expect(await history(database, 508)).toEqual([508, 509, 510]);
    expect(await history(database, 600)).toEqual([510]);
    proves('SY-4', 'SY-13');
  });

  test('is read from the log if it is not in memory, as after a restart', async () => {
    write(await open(), 1, 20);
    const database = await reopen();
    expect(await history(database, 8)).toEqual(numbers(8, 20));
    write(database, 21, 25);
    expect(await history(database, 18)).toEqual(numbers(18, 25));
    expect(await history(database, 22)).toEqual([22, 23, 24, 25]);
    proves('SY-5');
  });

  test.each([
    ['crosses into an epoch that recovery has replayed', 0x2_0000_0001, false, [2, 0x2_0000_0001]],
    ['does not cross into an epoch that began before the loaded snapshot', 0x2_0000_0001, true, undefined],
    ['is unavailable if the start of an epoch is only in a snapshot', 0x2_0000_0008, true, undefined],
  ])('%s', async (_name, next, takesSnapshot, expected) => {
    const database = await open();
    write(database, 1, 2);
    const { header, ...rest } = transaction(3);
    const later = { ...rest, header: { ...header, zxid: zxid(BigInt(next)) } };
    database.append(later);
    database.commitNow();
    database.apply(later);
    if (takesSnapshot) await simulation.settle(database.takeSnapshot());
    expect(await history(await reopen(), 2)).toEqual(expected);
  });

  test('is unavailable if the log starts later, has a gap, or exceeds the size limit', async () => {
    const database = await open();
    await simulation.settle(database.replaceWith(otherData(4)));
    write(database, 5, 9);
    expect(await history(await reopen(), 4)).toBeUndefined();
    // The quorum commits these and they reach the snapshot before the local fsync, so a power loss drops them from the
    // log.
    const next = await reopen();
    for (const id of [10, 11]) {
      next.appendSerialized(logged(id));
      next.applyCommitted(logged(id), transaction(id));
    }
    await simulation.settle(next.takeSnapshot());
    const later = await reopen();
    write(later, 12, 13);
    const last = await reopen();
    expect([await history(last, 12), await history(last, 9)]).toEqual([[12, 13], undefined]);
    resetSimulation(1);
    write(await open(), 1, 30, 100_000);
    const large = await reopen();
    expect(await history(large, 25)).toEqual(numbers(25, 30));
    expect(await history(large, 1)).toBeUndefined();
    proves('SY-5', 'SY-6');
  });
});

describe('the amount of history available', () => {
  const reaches = async (database: Database, from: number): Promise<boolean> =>
    (await history(database, from)) !== undefined;

  test('in memory is set by commitLogCount', async () => {
    const database = await open({ commitLogCount: 700 });
    write(database, 1, 1500);
    expect([database.committedLog.length, database.committedLog.first?.zxid]).toEqual([700, 801n]);
  });

  test('from the log is limited by snapshotSizeFactor', async () => {
    write(await open(), 1, 30, 100_000);
    expect(await reaches(await reopen({ snapshotSizeFactor: 0.33 }), 1)).toBe(false);
    expect(await reaches(await reopen({ snapshotSizeFactor: 1 }), 2)).toBe(true);
    expect(await reaches(await reopen({ snapshotSizeFactor: 0 }), 1)).toBe(true);
    expect(await reaches(await reopen({ snapshotSizeFactor: -1 }), 29)).toBe(false);
  });
});

describe('applyUncommitted', () => {
  test('applies logged proposals and makes them durable', async () => {
    const database = await open();
    write(database, 1, 3);
    for (const id of [4, 5]) database.appendSerialized(logged(id));
    // Transaction 6 was proposed but never logged.
    await simulation.settle(database.applyUncommitted([4, 5, 6].map((id) => logged(id))));
    expect([nodesOf(database), database.lastAppendedZxid]).toEqual([[1, 2, 3, 4, 5], 5n]);
    expect(nodesOf(await reopen())).toEqual([1, 2, 3, 4, 5]);
    proves('ZB-25');
  });
});

describe('truncateTo', () => {
  const truncateTo = (database: Database, id: number): Promise<boolean> =>
    simulation.settle(database.truncateTo(zxid(BigInt(id))));

  test('discards later transactions on disk and in memory, and allows new writes', async () => {
    const database = await open();
    write(database, 1, 20);
    expect(await truncateTo(database, 8)).toBe(true);
    expect([nodesOf(database), database.lastAppendedZxid, database.committedLog.length]).toEqual([
      numbers(1, 8),
      8n,
      0,
    ]);
    write(database, 9, 10, 50);
    expect(nodesOf(await reopen())).toEqual(numbers(1, 10));
    proves('LS-1');
  });

  test('reports a disk error again when the role ends, so that the server stops', async () => {
    const database = await open();
    write(database, 1, 20);
    machine.disk.faults.failSyncs = Number.POSITIVE_INFINITY;
    await expect(truncateTo(database, 7)).rejects.toThrow(DiskError);
    await expect(simulation.settle(database.applyUncommitted([]))).rejects.toThrow(DiskError);
  });

  test('ignores snapshots taken after the target zxid', async () => {
    const database = await open();
    write(database, 1, 9);
    await simulation.settle(database.takeSnapshot());
    write(database, 10, 12);
    expect(await truncateTo(database, 8)).toBe(true);
    expect(nodesOf(await reopen())).toEqual(numbers(1, 8));
  });

  test.each([
    ['no snapshot is old enough', 4, 3],
    ['the target zxid is not in the log', 4, 15],
  ])('changes nothing when %s', async (_name, first, last) => {
    const database = await open();
    await simulation.settle(database.replaceWith(otherData(first)));
    write(database, first + 1, 10);
    const before = nodesOf(database);
    expect(await truncateTo(database, last)).toBe(false);
    expect([nodesOf(database), database.lastAppendedZxid]).toEqual([before, 10n]);
    write(database, 11, 11);
    expect(nodesOf(await reopen())).toEqual([...before, 11].sort((a, b) => a - b));
  });
});

/** Another server's data, with nodes 101 to 104 and the specified last zxid. */
function otherData(last: number): TreeAndSessions {
  const data = { tree: DataTree.fresh({ extendedTypes: true }), sessionTimeoutsMs: new Map([[sessionId(7n), 4000]]) };
  for (const id of numbers(1, 4)) {
    const { header, ...rest } = transaction(100 + id);
    applyTransaction(data, { ...rest, header: { ...header, zxid: zxid(BigInt(id)) } });
  }
  data.tree.lastProcessedZxid = zxid(BigInt(last));
  return data;
}

describe('replaceWith', () => {
  test('leaves nothing of the old data in the database', async () => {
    const database = await open();
    write(database, 1, 9);
    await simulation.settle(database.replaceWith(otherData(5)));
    expect([nodesOf(database), database.lastAppendedZxid, database.committedLog.length]).toEqual([
      numbers(101, 104),
      5n,
      0,
    ]);
    write(database, 6, 7);
    const reopened = await reopen();
    expect(nodesOf(reopened)).toEqual([6, 7, ...numbers(101, 104)]);
    expect([...reopened.sessionTimeoutsMs]).toEqual([[7n, 4000]]);
    proves('LS-1');
  });
});
