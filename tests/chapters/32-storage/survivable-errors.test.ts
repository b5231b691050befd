/** Disk errors that endanger no acknowledged write, and so must not stop a server. */
import { beforeEach, describe, expect, test } from 'vitest';
import { DiskError } from '#00-introduction/world.js';
import { NO_ZXID, zxid } from '#06-network-protocol/ids.js';
import { MissingData } from '#08-cluster-startup/extensions/missing-data.js';
import { directorySizes } from '#26-monitoring/four-letter-words/server-commands.js';
import type { Database } from '#32-storage/database.js';
import { readBackup } from '#32-storage/restore/read-backup.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { FilePadding } from '#32-storage/txn-log/file-padding.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import {
  applyAll,
  DATABASE_SETTINGS,
  DataDirFixture,
  LOG_DIR,
  newTree,
  SNAPSHOT_DIR,
} from '#tests/fixtures/data-dir-fixture.js';
import { failCalls } from '#tests/fixtures/failing-disk.js';
import { ModelHistory } from '#tests/fixtures/model-history.js';

const { transactions } = new ModelHistory(
  Array.from({ length: 40 }, (_, i) => ({ does: 'create', path: `/${i}`, kind: 'persistent', data: 'x', acl: 1 })),
);
const stateAt = (count: number) => ({
  tree: applyAll(newTree(), transactions.slice(0, count)),
  sessionTimeoutsMs: new Map(),
});

let fixture: DataDirFixture;
/** Has 20 transactions in one log, and a snapshot after the fifth. */
let database: Database;

const settle = <T>(promise: Promise<T>): Promise<T> => fixture.simulation.settle(promise);
const open = (): Promise<Database> => settle(openDatabase(fixture.machine.world, DATABASE_SETTINGS));
const zxidAfterCrash = (): bigint => fixture.recoverAfterCrash().tree.lastProcessedZxid;

async function writeUpTo(count: number): Promise<void> {
  for (const transaction of transactions.slice(Number(database.lastAppendedZxid), count)) {
    database.append(transaction);
    database.apply(transaction);
  }
  await settle(database.commit());
}

function fillDisk({ disk } = fixture.machine): void {
  disk.faults.limitBytes = disk.usedBytes + 20;
}

beforeEach(async () => {
  fixture = new DataDirFixture();
  database = await open();
  await writeUpTo(5);
  await settle(database.takeSnapshot());
  await writeUpTo(20);
});

describe('startup', () => {
  test.each(['EACCES', 'ESTALE', 'EISDIR'])('falls back to an older snapshot after %s', async (code) => {
    failCalls(fixture.disk, /snapshot\.5 read/, code);
    expect((await open()).lastAppendedZxid).toBe(20n);
  });

  test.each(['snapshot.30', 'snapshot.100000000'])('does not skip %s, which the log may not cover', async (name) => {
    fixture.disk.open(`${SNAPSHOT_DIR}/${name}`, 'create').close();
    failCalls(fixture.disk, new RegExp(name), 'EACCES');
    await expect(open()).rejects.toThrow(name);
  });

  test('accepts a read-only log, and still makes it durable', async () => {
    const bytes = fixture.disk.readFile(`${LOG_DIR}/log.1`);
    fixture.corrupt(`${LOG_DIR}/log.1`, () => new Uint8Array(0));
    fixture.disk.open(`${LOG_DIR}/log.1`, 'write').writeNow(bytes, 0);
    failCalls(fixture.disk, /log\.1 write/, 'EACCES');
    await open();
    expect(fixture.machine.disk.durableBytes(`${LOG_DIR}/log.1`)).toEqual(bytes);
  });

  test('discards a torn write without room for a copy', async () => {
    fixture.writeLog(...transactions.slice(20));
    fixture.corrupt(`${LOG_DIR}/log.15`, (bytes) => bytes.fill(0, 0, 512));
    fillDisk();
    expect((await open()).lastAppendedZxid).toBe(20n);
    expect(fixture.disk.list(LOG_DIR)).toEqual(['log.1']);
  });
});

describe('a TRUNC', () => {
  test('succeeds without room for a copy of the tail', async () => {
    fillDisk();
    expect(await settle(database.truncateTo(zxid(8n)))).toBe(true);
    expect(fixture.disk.list(LOG_DIR)).toEqual(['log.1']);
    expect(zxidAfterCrash()).toBe(8n);
  });

  test('gives way to a SNAP if the log is unreadable', async () => {
    failCalls(fixture.disk, /^open .*log\.1 /);
    expect(await settle(database.truncateTo(zxid(8n)))).toBe(false);
    await settle(database.replaceWith(stateAt(8)));
    expect(zxidAfterCrash()).toBe(8n);
  });
});

test.each([
  ['create its marker', /incomplete create/],
  ['remove its marker', /^remove .*incomplete/],
  ['remove an earlier discarded set', /^remove .*superseded\.log/],
  ['remove an outdated snapshot', /^remove .*\/snapshot\.0/],
])('a SNAP succeeds although it cannot %s', async (_what, pattern) => {
  const failed = failCalls(fixture.disk, pattern);
  for (const count of [25, 30]) await settle(database.replaceWith(stateAt(count)));
  expect(failed).not.toEqual([]);
  expect(fixture.disk.list(SNAPSHOT_DIR).join()).toMatch(/discarded\.\d\.superseded\.snapshot\.19,snapshot\.1e$/);
  database = await open();
  await writeUpTo(31);
  expect(zxidAfterCrash()).toBe(31n);
});

test.each(['EDQUOT', 'EFBIG'])('preallocation may fail with %s', async (code) => {
  const file = fixture.disk.open('/padded', 'create');
  file.write = () => Promise.reject(new DiskError(code, file.path));
  await expect(new FilePadding(1024).padFile(file, 16)).resolves.toBeUndefined();
});

test('a member that has synchronized votes although it cannot remove data-missing', () => {
  const missing = new MissingData(fixture.machine.world, { dataDir: '/new', dataLogDir: '/new' });
  fixture.disk.makeDirectories('/new/version-2');
  missing.detect({ isNew: true, isLogTailMissing: false }, false);
  failCalls(fixture.disk, /^remove /);
  missing.onSynchronized();
  expect(missing.vote).toBe('full');
});

test.each([/^listAsync/, /^sizeAsync/])('directory sizes are 0 if %s fails', async (pattern) => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  failCalls(zoo.machine.world.disk, pattern);
  expect(await zoo.settle(directorySizes(zoo.server ?? expect.unreachable()))).toEqual({ dataBytes: 0, logBytes: 0 });
});

describe('a backup is refused', () => {
  const backup = { name: 'snapshot.5', zxid: NO_ZXID, compression: 'none' } as const;

  test('before it fills the disk', async () => {
    fixture.disk.freeBytes = async () => 100;
    await expect(settle(readBackup(fixture.machine.world, database, backup))).rejects.toThrow('free some disk space');
  });

  test('if it turns out not to fit, and leaves no file behind', async () => {
    fillDisk();
    await expect(settle(readBackup(fixture.machine.world, database, backup))).rejects.toThrow('ENOSPC');
    expect(fixture.disk.list(SNAPSHOT_DIR)).toEqual(['snapshot.0', 'snapshot.5']);
  });
});

describe('a leader keeps its epoch', () => {
  async function ensemble() {
    const zoo = new SimulatedEnsemble({ seed: 1 });
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runFor(3000);
    const leader = zoo.leader ?? expect.unreachable();
    const client = await zoo.settle(zoo.connect('client', { to: Number(leader.id) }));
    await zoo.settle(client.create('/x'));
    await zoo.simulation.runFor(100);
    return { zoo, leader, client, peer: leader.peer ?? expect.unreachable() };
  }

  test.each([/^listAsync/, /^readFileAsync/])('and sends a snapshot if %s fails for a DIFF', async (pattern) => {
    const { zoo, leader, client, peer } = await ensemble();
    const follower = zoo.members.find((member) => member !== leader) ?? expect.unreachable();
    follower.kill();
    await zoo.settle(Promise.all(Array.from({ length: 600 }, () => client.setData('/x', 'y'))));
    const failed = failCalls(peer.world.disk, pattern);
    await zoo.settle(follower.start());
    await zoo.simulation.runFor(5000);
    expect([failed.length, leader.failure, peer.epochs.current]).toEqual([1, null, 1n]);
    expect(follower.server?.tree.get('/x')?.version).toBe(600);
  });

  test('if a restore does not fit', async () => {
    const { zoo, leader, client, peer } = await ensemble();
    fillDisk(leader.machine);
    await expect(
      zoo.settle(peer.restore({ name: 'snapshot.0', zxid: NO_ZXID, compression: 'none' })),
    ).rejects.toThrow();
    await zoo.settle(client.setData('/x', 'y'));
    expect([leader.failure, peer.epochs.current]).toEqual([null, 1n]);
  });
});
