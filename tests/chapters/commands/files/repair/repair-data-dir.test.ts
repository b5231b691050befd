/** Tests of repairing corrupt data directories: what is recovered, and what is reported as lost. */
import { Buffer } from 'node:buffer';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { readEpochFile, writeEpochFile } from '#20-data-files/epoch-file.js';
import { parseSnapshotName, sortSnapshotNames } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { RecoverableLog } from '#commands/files/repair/recoverable-log.js';
import { planRecovery } from '#commands/files/repair/recovery-plan.js';
import { reportLines } from '#commands/files/repair/recovery-report.js';
import { writeRecoveredData } from '#commands/files/repair/recovery-writer.js';
import { applyAll, DataDirFixture, LOG_DIR, newTree, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { describeTree } from '#tests/fixtures/model-tree.js';
import { createNode, sampleLog } from '#tests/fixtures/sample-log.js';

const FROM: DataDirectories = { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR };
const INTO: DataDirectories = { snapshotDirectory: '/new/version-2', logDirectory: '/new-logs/version-2' };

/** Create transactions with zxids from 1. */
const ALL: readonly Transaction[] = Array.from({ length: 24 }, (_, i) =>
  createNode(i + 1, Buffer.from(`data ${i + 1}`), null),
);
/** The contents of the three logs. A snapshot precedes each. */
const PARTS = [ALL.slice(0, 8), ALL.slice(8, 16), ALL.slice(16)];

const treeUpTo = (count: number): DataTree => applyAll(newTree(), ALL.slice(0, count));

let stored: DataDirFixture;
beforeEach(async () => {
  stored = new DataDirFixture();
  await writeHistory(stored);
});

async function writeHistory(data: DataDirFixture): Promise<void> {
  for (const part of PARTS) {
    await data.writeSnapshot(treeUpTo(Number(part[0]?.header.zxid) - 1));
    data.writeLog(...part);
  }
}

const [FIRST, SECOND, THIRD] = ['log.1', 'log.9', 'log.11'].map((name) => `${LOG_DIR}/${name}`) as [
  string,
  string,
  string,
];
const SNAPSHOT_16 = `${SNAPSHOT_DIR}/snapshot.10`;

interface EntryRange {
  readonly startBytes: number;
  readonly endBytes: number;
}

function entryRangesIn(path: string): EntryRange[] {
  const file = stored.disk.open(path, 'read');
  return [...readTxnLog(file, { isLastLog: true })].map(({ startBytes, endBytes }) => ({ startBytes, endBytes }));
}

/** Flips a bit in one entry of a log, and returns the entry's byte range. */
function corruptTransaction(path: string, index: number): EntryRange {
  const range = entryRangesIn(path)[index] as EntryRange;
  stored.corrupt(path, flipBitAt(range.startBytes + 50));
  return range;
}

const flipBitAt =
  (at: number) =>
  (bytes: Buffer): undefined =>
    void bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);

async function repair({ pastDamage = false, disk = stored.disk } = {}) {
  const plan = planRecovery(disk, FROM, { pastDamage });
  await stored.simulation.settle(writeRecoveredData(disk, plan, INTO));
  return {
    log: plan.log,
    skipped: plan.skipped,
    report: [...reportLines(plan, false)],
    tree: stored.recover(INTO).tree,
  };
}

const expectTree = (actual: DataTree, expected: DataTree): void =>
  expect(describeTree(actual)).toEqual(describeTree(expected));

describe('repairing a data directory', () => {
  test('recovers everything from an intact directory', async () => {
    const { log, tree, report } = await repair();
    expectTree(tree, treeUpTo(24));
    expect(log).toMatchObject({ missing: [], afterGap: null, tornTail: null });
    expect(report).toEqual([
      'recovered: everything up to transaction 0x18',
      `  from ${SNAPSHOT_16} and 8 logged transactions`,
    ]);
  });

  test('does not take the zxid of a restored znode for missing history', async () => {
    const restored = applyAll(treeUpTo(16), [createNode(0x9999, null, null)]);
    restored.lastProcessedZxid = zxid(16n);
    await stored.writeSnapshot(restored);
    expect((await repair()).log.missing).toEqual([]);
  });

  test('stops at the first gap and reports the transactions after it', async () => {
    const { startBytes, endBytes } = corruptTransaction(THIRD, 3);
    const { tree, report } = await repair();
    expectTree(tree, treeUpTo(19));
    expect(report).toEqual([
      `missing: 1 transaction, 0x14; ${THIRD} is corrupt from offset ${startBytes} to ${endBytes}`,
      'skipped: 4 valid transactions after the gap, 0x15 to 0x18; use --past-damage to include them',
      'recovered: everything up to transaction 0x13',
      `  from ${SNAPSHOT_16} and 3 logged transactions`,
    ]);
  });

  test('includes the transactions after a gap with pastDamage', async () => {
    corruptTransaction(THIRD, 3);
    const { tree, report } = await repair({ pastDamage: true });
    expectTree(tree, applyAll(newTree(), [...ALL.slice(0, 19), ...ALL.slice(20)]));
    expect(report.at(-3)).toBe('inconsistent: this state may never have existed, because it skips a gap');
    expect(report.at(-2)).toBe(
      'recovered: everything up to transaction 0x13, plus the surviving later transactions up to 0x18',
    );
  });

  test('denies access to a node whose ACL was in neither the snapshot nor the surviving log', async () => {
    const fuzzy = treeUpTo(16);
    fuzzy.setAcl('/node-1', null, 1);
    await stored.writeSnapshot(fuzzy);
    corruptTransaction(THIRD, 3);
    const { tree } = await repair({ pastDamage: true });
    expect(tree.acl(tree.require('/node-1'))).toEqual([{ perms: 0, id: { scheme: 'world', id: 'anyone' } }]);
  });

  describe('with a fuzzy snapshot that needs a corrupt entry', () => {
    beforeEach(async () => {
      const tree = treeUpTo(16);
      const written = stored.writeSnapshot(tree);
      applyAll(tree, ALL.slice(16, 20));
      await written;
      corruptTransaction(THIRD, 1);
    });

    test('reaches the exact state from an older snapshot', async () => {
      const { tree, report } = await repair();
      expectTree(tree, treeUpTo(17));
      expect(report[0]).toContain(`skipped: ${SNAPSHOT_16}: it is fuzzy`);
      expect(report.at(-2)).toBe('recovered: everything up to transaction 0x11');
    });

    test('keeps it, and says that the state may never have existed, if an older one would lose more', async () => {
      corruptTransaction(SECOND, 1);
      const { tree, report } = await repair();
      expect(tree.lastProcessedZxid).toBe(17n);
      expect(report).toContainEqual(expect.stringMatching(/^inconsistent: .* never have existed, because its fuzzy/));
    });
  });

  test('gives a compressed snapshot the extension that Apache’s server needs', async () => {
    stored.corrupt(SNAPSHOT_16, (bytes) => gzipSync(bytes));
    expectTree((await repair()).tree, treeUpTo(24));
    expect(stored.disk.list(INTO.snapshotDirectory)).toEqual(['snapshot.10.gz']);
  });

  test('loses nothing if the newest snapshot covers the corrupt entries', async () => {
    corruptTransaction(FIRST, 2);
    corruptTransaction(SECOND, 7);
    const { log, tree } = await repair();
    expect(log.missing).toEqual([]);
    expectTree(tree, treeUpTo(24));
  });

  test('falls back to an older snapshot if the newest is corrupt', async () => {
    stored.corrupt(SNAPSHOT_16, flipBitAt(300));
    const { log, skipped, tree } = await repair();
    expect(skipped).toEqual([{ path: SNAPSHOT_16, reason: expect.stringContaining('checksum mismatch') }]);
    expect(log.missing).toEqual([]);
    expectTree(tree, treeUpTo(24));
  });

  test('infers missing transactions from the name of a corrupt snapshot', async () => {
    stored.corrupt(SNAPSHOT_16, flipBitAt(300));
    for (const path of [THIRD, SECOND]) stored.disk.remove(path);
    const { report, tree } = await repair();
    expect(report[1]).toBe(`missing: 8 transactions, 0x9 to 0x10; ${SNAPSHOT_16} covered this range, but is corrupt`);
    expectTree(tree, treeUpTo(8));
  });

  test('starts from an empty tree if the logs reach back to the first transaction', async () => {
    for (const { name } of sortSnapshotNames(stored.disk.list(SNAPSHOT_DIR)))
      stored.disk.remove(`${SNAPSHOT_DIR}/${name}`);
    const { report, tree } = await repair();
    expect(report.at(-1)).toBe('  from an empty tree and 24 logged transactions');
    expectTree(tree, treeUpTo(24));
  });

  test('salvages the readable nodes of a corrupt snapshot if there is no other', async () => {
    for (const name of ['snapshot.0', 'snapshot.8']) stored.disk.remove(`${SNAPSHOT_DIR}/${name}`);
    for (const path of [FIRST, SECOND]) stored.disk.remove(path);
    stored.corrupt(SNAPSHOT_16, (bytes) => bytes.subarray(0, bytes.length - 200));
    expect(planRecovery(stored.disk, FROM, { pastDamage: false })).toMatchObject({
      base: { kind: 'empty' },
      log: { transactions: 0, missing: [{ from: 1n, to: 16n }] },
    });
    const { report, tree } = await repair({ pastDamage: true });
    const nodes = Number(/the first (\d+) nodes .*\(possibly corrupt\) and 8 logged/.exec(report.at(-1) ?? '')?.[1]);
    expect(nodes).toBeGreaterThan(10);
    expect(tree.nodeCount).toBe(nodes + 1 + 8);
    expect(tree.require('/node-24').data?.toString()).toBe('data 24');
  });

  test('tolerates read errors in a log or a snapshot', async () => {
    const { startBytes } = entryRangesIn(THIRD)[3] as EntryRange;
    const { log, tree } = await repair({ disk: failingAt(stored.disk, THIRD, startBytes) });
    // A read error affects a whole block, so neighboring entries are lost too.
    expectTree(tree, treeUpTo(Number(log.completeZxid)));
    clear(INTO.snapshotDirectory);
    expectTree((await repair({ disk: failingAt(stored.disk, SNAPSHOT_16, 10) })).tree, treeUpTo(24));
  });

  test('uses only a replacement snapshot, like startup, unless it is corrupt', async () => {
    const replacement = `${SNAPSHOT_DIR}/replacement.snapshot.5`;
    stored.disk.rename(await stored.writeSnapshot(treeUpTo(5)), replacement);
    expectTree((await repair()).tree, treeUpTo(5));
    expect(stored.disk.list(INTO.snapshotDirectory)).toEqual(['snapshot.5']);
    clear(INTO.snapshotDirectory);
    stored.corrupt(replacement, flipBitAt(300));
    const { tree, skipped } = await repair();
    expectTree(tree, treeUpTo(24));
    expect(skipped).toMatchObject([{ path: replacement }]);
  });

  test('copies both epoch files, and keeps the accepted epoch if the other is corrupt', async () => {
    const names = ['acceptedEpoch', 'currentEpoch'];
    const epochs = () => names.map((name) => readEpochFile(stored.disk, `${INTO.snapshotDirectory}/${name}`));
    names.forEach((name, i) => void writeEpochFile(stored.disk, `${SNAPSHOT_DIR}/${name}`, 3n - BigInt(i)));
    await repair();
    expect(epochs()).toEqual([3n, 2n]);
    clear(INTO.snapshotDirectory);
    stored.corrupt(`${SNAPSHOT_DIR}/currentEpoch`, () => Buffer.from('\0'));
    expect((await repair()).skipped).toMatchObject([{ path: `${SNAPSHOT_DIR}/currentEpoch` }]);
    expect(epochs()).toEqual([3n, 0n]);
  });
});

function clear(directory: string): void {
  for (const name of stored.disk.list(directory)) stored.disk.remove(`${directory}/${name}`);
}

test('detects gaps at an epoch change as far as the zxids reveal them', () => {
  const missing = (corruptIndex: number | null, ...ids: readonly bigint[]) => {
    const { bytes, boundaries } = sampleLog(ids.map(withZxid));
    if (corruptIndex !== null) bytes.writeUInt8(1, (boundaries[corruptIndex] as number) + 60);
    const log = new RecoverableLog(zxid(0x1_0000_0005n), false);
    log.add(bufferSource('log.100000006', bytes));
    return log.missing.map(({ from, to }) => [from, to]);
  };
  expect(missing(null, 0x1_0000_0006n, 0x2_0000_0001n)).toEqual([]);
  expect(missing(null, 0x1_0000_0006n, 0x2_0000_0003n)).toEqual([[0x2_0000_0001n, 0x2_0000_0002n]]);
  // There is no way to know whether more transactions followed the corrupt one.
  expect(missing(1, 0x1_0000_0006n, 0x1_0000_0007n, 0x2_0000_0001n)).toEqual([[0x1_0000_0007n, null]]);
});

const withZxid = (id: bigint): Transaction => {
  const transaction = createNode(1, Buffer.from('data'));
  return { ...transaction, header: { ...transaction.header, zxid: zxid(id) } };
};

describe('an epoch change whose zxids show no gap', () => {
  /** Writes two logs per epoch, with one transaction each. */
  async function writeEpochs(epochs: readonly bigint[], hasDigests = true): Promise<void> {
    stored = new DataDirFixture();
    const tree = DataTree.fresh({ extendedTypes: true, digest: true });
    await stored.writeSnapshot(tree);
    const ids = epochs.flatMap((epoch) => [1n, 2n].map((counter) => zxid((epoch << 32n) + counter)));
    for (const [index, id] of ids.entries()) {
      const { header, body } = ALL[index] as Transaction;
      const transaction = { header: { ...header, zxid: id }, body, digest: null };
      const treeDigest = applyAll(tree, [transaction]).digest?.value ?? 0n;
      stored.writeLog({ ...transaction, digest: hasDigests ? { version: 2, treeDigest } : null });
    }
  }
  const removeLogs = (...ids: readonly string[]): void => {
    for (const id of ids) stored.disk.remove(`${LOG_DIR}/log.${id}`);
  };

  test('is verified by digests, even if some epochs had no transactions', async () => {
    await writeEpochs([2n, 3n, 7n]);
    expect((await repair()).report[0]).toBe('recovered: everything up to transaction 0x700000002');
  });

  test.each([
    ['a whole epoch', ['200000001', '200000002'], 0x1_0000_0002n],
    ['the end of an epoch', ['200000002'], 0x2_0000_0001n],
  ])('is reported as a gap if the digests show that %s is missing', async (_description, removedLogs, last) => {
    await writeEpochs([1n, 2n, 3n]);
    removeLogs(...removedLogs);
    const { log, tree } = await repair();
    expect(log.missing).toEqual([{ from: last + 1n, to: null, reason: expect.stringContaining('digest') }]);
    expect(tree.lastProcessedZxid).toBe(last);
    for (const directory of Object.values(INTO)) clear(directory);
    expect((await repair({ pastDamage: true })).tree.lastProcessedZxid).toBe(0x3_0000_0002n);
  });

  test('is reported as a gap if the snapshots and the first epoch are missing', async () => {
    await writeEpochs([1n, 2n]);
    clear(SNAPSHOT_DIR);
    removeLogs('100000001', '100000002');
    expect((await repair()).log).toMatchObject({ transactions: 0, missing: [{ from: 1n, to: null }] });
  });

  test('is reported as unverified without digests', async () => {
    await writeEpochs([1n, 3n], false);
    expect((await repair()).report.slice(0, 2)).toEqual([
      'unverified: transactions may be missing between 0x100000002 and 0x300000001; no digest is available to check',
      'recovered: the remaining data up to transaction 0x300000002',
    ]);
  });

  test('does not let logs without digests that start in a later epoch substitute for a corrupt snapshot', async () => {
    await writeEpochs([3n], false);
    const path = await stored.writeSnapshot(stored.recover().tree);
    stored.corrupt(path, (bytes) => bytes.subarray(0, bytes.length - 100));
    stored.disk.remove(`${SNAPSHOT_DIR}/snapshot.0`);
    expect(planRecovery(stored.disk, FROM, { pastDamage: true }).base.kind).toBe('corrupt');
  });
});

test('after arbitrary corruption, exactly the intact, contiguous prefix of the history is recovered', async () => {
  const logs = [FIRST, SECOND, THIRD];
  const snapshots = ['snapshot.0', 'snapshot.8', 'snapshot.10'].map((name) => `${SNAPSHOT_DIR}/${name}`);
  const files = [...logs, ...snapshots];
  const original = new Map(files.map((path) => [path, stored.disk.readFile(path)]));
  const ranges = logs.flatMap((path) => entryRangesIn(path).map((range) => ({ path, ...range })));
  const isIntact = (path: string, from = 0, to = Number.POSITIVE_INFINITY): boolean =>
    stored.disk
      .readFile(path)
      .subarray(from, to)
      .equals((original.get(path) as Buffer).subarray(from, to));
  const corruption = fc.record({
    path: fc.constantFrom(...files),
    at: fc.nat(2 ** 20),
    bytes: fc.oneof(
      fc.uint8Array({ minLength: 1, maxLength: 30 }),
      fc.nat(700).map((length) => new Uint8Array(length)),
    ),
  });
  await fc.assert(
    fc.property(fc.array(corruption, { maxLength: 4 }), (corruptions) => {
      for (const [path, bytes] of original) stored.corrupt(path, () => bytes);
      for (const { path, at, bytes } of corruptions) {
        stored.corrupt(path, (file) => {
          const from = at % file.length;
          file.set(bytes.subarray(0, file.length - from), from);
          return file;
        });
      }
      const start = [16, 8, 0].find((_, i) => isIntact(snapshots[2 - i] as string));
      const firstLost = ranges.findIndex(
        ({ path, startBytes, endBytes }, i) => i >= (start ?? 0) && !isIntact(path, startBytes, endBytes),
      );
      const expected = firstLost === -1 ? 24 : firstLost;
      const { log, base } = planRecovery(stored.disk, FROM, { pastDamage: false });
      expect([base.kind, Number(log.completeZxid)]).toEqual([start === undefined ? 'empty' : 'snapshot', expected]);
      const missing = log.missing.reduce((sum, { from, to }) => sum + Number((to ?? from) - from) + 1, 0);
      // A loss at the very end is indistinguishable from a write that never finished or never started.
      const { path, startBytes, endBytes } = ranges[23] as EntryRange & { path: string };
      const isErased = stored.disk
        .readFile(path)
        .subarray(startBytes, endBytes)
        .every((byte) => byte === 0);
      if (log.tornTail === null && !isErased) expect(expected + missing + (log.afterGap?.transactions ?? 0)).toBe(24);
    }),
    { numRuns: 200 },
  );
});

test('a power loss during a repair leaves no directory that a server would mistake for complete', async () => {
  let isDone = false;
  for (let event = 0; !isDone; event++) {
    const data = new DataDirFixture(event);
    await writeHistory(data);
    const { simulation, machine, disk } = data;
    const plan = planRecovery(disk, FROM, { pastDamage: false });
    let remainingEvents = event;
    const stop = simulation.onEvent(({ kind }) => {
      if (DISK_EVENTS.has(kind) && remainingEvents-- === 0) machine.crash();
    });
    writeRecoveredData(disk, plan, INTO).then(
      () => {
        isDone = true;
      },
      () => {},
    );
    await simulation.runFor(1000);
    stop();
    if (machine.isRunning) machine.crash();
    machine.restart();
    const { snapshotDirectory } = INTO;
    const names = data.disk.exists(snapshotDirectory) ? data.disk.list(snapshotDirectory) : [];
    if (names.some((name) => parseSnapshotName(name))) expectTree(data.recover(INTO).tree, treeUpTo(24));
    else expect(isDone).toBe(false);
  }
});

const DISK_EVENTS: ReadonlySet<string> = new Set(['write', 'sync', 'create', 'rename', 'make-directory']);

test('large logs are read in bounded chunks', () => {
  stored.writeLog(...Array.from({ length: 3000 }, (_, i) => createNode(25 + i, Buffer.alloc(2000, i), null)));
  let largestRead = 0;
  const disk = withReadHook(stored.disk, (sizeBytes) => {
    largestRead = Math.max(largestRead, sizeBytes);
  });
  expect(planRecovery(disk, FROM, { pastDamage: false }).log.transactions).toBe(3008);
  expect(largestRead).toBeGreaterThan(0);
  expect(largestRead).toBeLessThan(1_000_000);
});

/** Returns a disk on which any read that covers `badByte` of `badPath` fails with EIO. */
function failingAt(disk: Disk, badPath: string, badByte: number): Disk {
  return withReadHook(disk, (sizeBytes, path, from) => {
    if (path === badPath && from <= badByte && badByte < from + sizeBytes) throw new DiskError('EIO', path);
  });
}

function withReadHook(disk: Disk, onRead: (sizeBytes: number, path: string, from: number) => void): Disk {
  const open: Disk['open'] = (path, mode) => {
    const file = disk.open(path, mode);
    if (mode !== 'read') return file;
    const read = file.read.bind(file);
    file.read = (into, from) => {
      onRead(into.length, path, from);
      return read(into, from);
    };
    return file;
  };
  const readFile: Disk['readFile'] = (path) => {
    const bytes = disk.readFile(path);
    onRead(bytes.length, path, 0);
    return bytes;
  };
  return new Proxy(disk, {
    get: (target, name) =>
      name === 'open' ? open : name === 'readFile' ? readFile : Reflect.get(target, name).bind(target),
  });
}
