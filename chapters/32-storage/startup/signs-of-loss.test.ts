/** A standalone server refuses files that show a loss, and leaves them as they are. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { DataTree } from '#01-data-model/data-tree.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { rejectIncompleteData } from '#32-storage/startup/data-missing.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import {
  applyAll,
  DATABASE_SETTINGS,
  DataDirFixture,
  LOG_DIR,
  newTree,
  SNAPSHOT_DIR,
} from '#tests/fixtures/data-dir-fixture.js';
import { createNode, sampleLog } from '#tests/fixtures/sample-log.js';

type Files = Record<string, string | Buffer>;

const txnsOf = (...ids: number[]): Transaction[] => ids.map((id) => createNode(id, Buffer.from('data'), null));
const logOf = (...ids: number[]): Buffer => sampleLog(txnsOf(...ids)).bytes;
const torn = (log: Buffer): Buffer => log.subarray(0, -5);
const flipped = (log: Buffer, at: number): Buffer => Buffer.from(log.map((byte, i) => (i === at ? byte ^ 64 : byte)));

function open(fixture: DataDirFixture, overrides = {}) {
  const settings = { ...DATABASE_SETTINGS, purgeIntervalMs: 3_600_000, ...overrides };
  const { world } = fixture.machine;
  return fixture.simulation.settle(
    openDatabase(world, settings, (findings) => rejectIncompleteData(world.disk, settings, findings)),
  );
}

/** @param snapshots the last zxid of each */
async function directoryWith(snapshots: number[], files: Files): Promise<DataDirFixture> {
  const fixture = new DataDirFixture();
  for (const last of snapshots)
    await fixture.writeSnapshot(applyAll(newTree(), txnsOf(...Array.from({ length: last }, (_, i) => i + 1))));
  for (const [name, content] of Object.entries(files)) {
    const path = `${name.startsWith('log') ? LOG_DIR : SNAPSHOT_DIR}/${name}`;
    fixture.disk.open(path, 'create').writeNow(Buffer.from(content), 0);
  }
  return fixture;
}

async function expectRefusal(fixture: DataDirFixture, message: string, overrides = {}): Promise<void> {
  const changes: unknown[] = [];
  fixture.simulation.onEvent((event) => 'path' in event && event.kind !== 'sync' && changes.push(event));
  await expect(open(fixture, overrides)).rejects.toThrow(message);
  expect(changes).toEqual([]);
}

test.each<[string, number[], Files, string]>([
  ['two emptied logs', [0], { 'log.1': '', 'log.3': '' }, 'log.1 is empty, and is not the newest'],
  ['a renamed log', [0], { 'log.1.fixed': logOf(1, 2) }, 'Rename it to log.1,'],
  ['a renamed log that continues the snapshot', [1], { 'log.1_old': logOf(1, 2) }, 'Rename it to log.1,'],
  ['a compressed log that may continue it', [1], { 'log.1.gz': 'x' }, 'Rename it to log.1,'],
  ['an emptied log and its copy', [0], { 'log.1': '', 'log.1.bak': logOf(1) }, 'log.1.bak is ignored'],
  ['a renamed snapshot', [], { 'snapshot.5.bak': 'x' }, 'Rename it to snapshot.5,'],
  ['a shortened log before an empty one', [0], { 'log.1': torn(logOf(1, 2, 3)), 'log.4': '' }, '0x3 is missing'],
  ['snapshots without any log', [0, 2], {}, 'there is no log, although snapshot.2 follows snapshot.0'],
  ['only an epoch file', [], { currentEpoch: '3' }, 'currentEpoch shows that this server had a history'],
  ['a flipped bit in the last entry', [0], { 'log.1': flipped(logOf(1), 60) }, 'has a checksum mismatch'],
  ['a flipped bit in its length', [0], { 'log.1': flipped(logOf(1), 24) }, 'has an invalid length'],
  ['a member that has not synchronized', [0], { 'data-missing': '' }, 'data-missing shows that'],
  [
    'files that it would otherwise clean up or purge',
    [0, 1, 2, 3],
    { 'log.1': torn(logOf(1, 2, 3, 4)), 'log.4': '', 'log.9.bak': 'x', 'unfinished.snapshot.3': 'x' },
    'log.9.bak is ignored',
  ],
])('refuses %s', async (_, snapshots, files, message) => {
  await expectRefusal(await directoryWith(snapshots, files), message);
});

test.each<[string, number[], Files]>([
  ['an empty last log', [0], { 'log.1': logOf(1, 2), 'log.3': '' }],
  ['a torn write', [0], { 'log.1': torn(logOf(1, 2, 3)) }],
  ['a copy beside its original', [0], { 'log.1': logOf(1, 2), 'log.1.bak': logOf(1, 2, 3), 'snapshot.0~': 'x' }],
  ['a copy of a purged log', [1], { 'log.1.gz': 'x', 'log.2': logOf(2) }],
  ['a copy of a log that the snapshot covers', [2], { 'log.1.bak': logOf(1, 2) }],
  ['a snapshot alone', [2], {}],
  ["a member's snapshots without any log", [0, 2], { currentEpoch: '1' }],
])('starts with %s', async (_, snapshots, files) => {
  expect((await open(await directoryWith(snapshots, files))).tree.lastProcessedZxid).toBe(2n);
});

test('starts if a power loss has left a hole in the last entry', async () => {
  const log = sampleLog([...txnsOf(1, 2), createNode(3, Buffer.alloc(2000, 'x'), null)]).bytes.fill(0, 512, 1024);
  expect((await open(await directoryWith([0], { 'log.1': log }))).tree.lastProcessedZxid).toBe(2n);
});

test('refuses a log directory that does not exist', async () => {
  await expectRefusal(await directoryWith([0], {}), 'Mount the disk of dataLogDir', { dataLogDir: '/unmounted' });
});

test('refuses an epoch whose end is missing according to the digests', async () => {
  const tree = newTree();
  const [first, last, next] = txnsOf(1, 2, 3).map((created, index) => {
    const txn = index < 2 ? created : { ...created, header: { ...created.header, zxid: zxid(0x1_0000_0001n) } };
    const treeDigest = applyAll(tree, [txn]).digest?.value ?? 0n;
    return sampleLog([{ ...txn, digest: { version: 2, treeDigest } }]).bytes;
  }) as [Buffer, Buffer, Buffer];
  const files = { 'log.1': first, 'log.100000001': next };
  await expectRefusal(await directoryWith([0], files), 'missing between 0x1 and 0x100000001');
  expect((await open(await directoryWith([0], { ...files, 'log.2': last }))).divergence.mismatches).toBe(0);
});

/** A snapshot without a digest that is named after `named`, but has a znode from zxid 9. */
async function snapshotAhead(named: bigint, nextTimeOffsetMs: number | null): Promise<DataDirFixture> {
  const fixture = new DataDirFixture();
  const ahead = createNode(9, null, null);
  const tree = applyAll(DataTree.fresh({ extendedTypes: true, digest: false }), [ahead]);
  tree.lastProcessedZxid = zxid(named);
  await fixture.writeSnapshot(tree);
  if (nextTimeOffsetMs !== null) {
    const next = createNode(Number(named) + 1, null, null);
    fixture.writeLog({ ...next, header: { ...next.header, time: ahead.header.time + nextTimeOffsetMs } });
  }
  return fixture;
}

test.each([null, -1])('refuses a fuzzy snapshot whose log is missing or too short', async (timeOffsetMs) => {
  const message = 'the end of the transaction log is missing';
  await expectRefusal(await snapshotAhead(5n, timeOffsetMs), message, { digestEnabled: false });
});

test('accepts the zxids of a copied backup, at first and after later writes', async () => {
  for (const fixture of [await snapshotAhead(0n, null), await snapshotAhead(5n, 1)])
    expect((await open(fixture, { digestEnabled: false })).tree.get('/node-9')).toBeDefined();
});
