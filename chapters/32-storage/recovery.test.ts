import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { encodeEntry } from '#20-data-files/txn-log-format.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { applyAll, DataDirFixture, LOG_DIR, newTree, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { describeTree } from '#tests/fixtures/model-tree.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

const ALICE = sessionId(0x0100_0000_0000_0001n);
const BOB = sessionId(0x0100_0000_0000_0002n);

let fixture: DataDirFixture;

beforeEach(() => {
  fixture = new DataDirFixture();
});

/** Transactions that create /node-N for each N in the range. */
const creations = (first: number, last: number): Transaction[] =>
  Array.from({ length: last - first + 1 }, (_, i) => createNode(first + i, Buffer.from(`data ${first + i}`), null));

const transaction = (id: number, clientId: typeof ALICE, body: TxnBody): Transaction => ({
  header: { clientId, cxid: 0, zxid: zxid(BigInt(id)), time: id, type: body.type },
  body,
  digest: null,
});

/** Builds a tree from the transactions. */
const treeOf = (...transactions: Transaction[]) => applyAll(newTree(), transactions);

/** Returns the numbers of the test nodes in the tree. */
const numbers = ({ tree }: { tree: ReturnType<typeof newTree> }): number[] =>
  [...tree.require('/').children]
    .filter((name) => name.startsWith('node-'))
    .map((name) => Number(name.slice(5)))
    .sort((a, b) => a - b);

const upTo = (last: number): number[] => Array.from({ length: last }, (_, i) => i + 1);

const logNames = (): string[] => fixture.disk.list(LOG_DIR);

function errorOf(run: () => unknown): Error {
  try {
    run();
  } catch (error) {
    return error as Error;
  }
  throw new Error('expected an error, but none was thrown');
}

function writeFile(path: string, bytes: Uint8Array): void {
  const file = fixture.disk.open(path, 'create');
  file.writeNow(bytes, 0);
  file.syncNow();
  file.close();
  fixture.disk.syncDirectory(path.slice(0, path.lastIndexOf('/')));
}

describe('recovery', () => {
  test('of an empty directory yields only the reserved nodes', () => {
    const recovered = fixture.recover();
    expect(recovered).toMatchObject({ replayed: 0, isNew: true });
    expect(describeTree(recovered.tree)).toEqual(describeTree(newTree()));
  });

  test('loads the snapshot and replays the log on top of it', async () => {
    const all = creations(1, 9);
    await fixture.writeSnapshot(treeOf(...all.slice(0, 4)));
    fixture.writeLog(...all);
    const recovered = fixture.recoverAfterCrash();
    expect(recovered).toMatchObject({ replayed: 5, isNew: false });
    expect(describeTree(recovered.tree)).toEqual(describeTree(treeOf(...all)));
    expect(fixture.warnings).toEqual([]);
  });

  test('replays consecutive logs and ignores those from before the snapshot', async () => {
    await fixture.writeSnapshot(treeOf(...creations(1, 4)));
    writeFile(`${LOG_DIR}/log.1`, Buffer.from('no log at all'));
    fixture.writeLog(...creations(3, 5));
    fixture.writeLog(...creations(6, 6));
    fixture.writeLog(...creations(7, 9));
    expect(numbers(fixture.recoverAfterCrash())).toEqual(upTo(9));
  });

  test('reads existing data even if jute.maxbuffer has been lowered', async () => {
    const data = Buffer.alloc(3_000_000, 'x');
    const step = { type: OpCode.create, record: { path: '/step', data, acl: [], ephemeral: false, parentCVersion: 2 } };
    const all = [createNode(1, data, null), transaction(2, ALICE, { type: OpCode.multi, record: { steps: [step] } })];
    await fixture.writeSnapshot(treeOf(...all.slice(0, 1)));
    fixture.writeLog(...all);
    const { tree } = fixture.recoverAfterCrash();
    expect([...tree.require('/').children].sort()).toEqual(['node-1', 'step', 'zookeeper']);
    expect(fixture.warnings).toEqual([]);
  });

  test('gives the same result after it has repaired the files', async () => {
    await fixture.writeSnapshot(treeOf(...creations(1, 2)));
    fixture.writeLog(...creations(3, 5));
    const end = fixture.disk.readFile(`${LOG_DIR}/log.3`).indexOf(Buffer.alloc(64));
    fixture.corrupt(`${LOG_DIR}/log.3`, (bytes) => bytes.subarray(0, end - 1));
    writeFile(`${LOG_DIR}/log.6`, Buffer.alloc(0));
    const first = fixture.recoverAfterCrash();
    expect(numbers(first)).toEqual(upTo(4));
    expect(describeTree(fixture.recoverAfterCrash().tree)).toEqual(describeTree(first.tree));
    expect(fixture.warnings).toHaveLength(2);
  });

  test('restores the open sessions', async () => {
    await fixture.writeSnapshot(newTree(), new Map([[ALICE, 4000]]));
    fixture.writeLog(
      transaction(1, BOB, { type: OpCode.createSession, record: { timeOut: 9000 } }),
      transaction(2, ALICE, { type: OpCode.closeSession, record: { paths2Delete: [] } }),
    );
    expect(fixture.recoverAfterCrash().sessionTimeoutsMs).toEqual(new Map([[BOB, 9000]]));
    proves('SE-20');
  });

  test('replays the close of a session that is already absent from the snapshot', async () => {
    await fixture.writeSnapshot(newTree(), new Map());
    fixture.writeLog(transaction(1, ALICE, { type: OpCode.closeSession, record: null }));
    expect(fixture.recoverAfterCrash().sessionTimeoutsMs.size).toBe(0);
  });

  test('replays error transactions', async () => {
    await fixture.writeSnapshot(newTree());
    fixture.writeLog(
      transaction(1, ALICE, { type: OpCode.error, record: { err: ErrorCode.NoNode } }),
      ...creations(2, 2),
    );
    expect(fixture.recoverAfterCrash().tree.lastProcessedZxid).toBe(2n);
  });

  test('reads a closeSession transaction larger than the maximum request', async () => {
    const paths = Array.from({ length: 40_000 }, (_, i) => `/a-path-of-a-good-length-that-is-one-of-very-many-${i}`);
    await fixture.writeSnapshot(newTree());
    fixture.writeLog(transaction(1, ALICE, { type: OpCode.closeSession, record: { paths2Delete: paths } }));
    expect(fixture.disk.readFile(`${LOG_DIR}/log.1`).length).toBeGreaterThan(2_097_150);
    expect(fixture.recoverAfterCrash().replayed).toBe(1);
  });
});

describe('an unusable snapshot', () => {
  const all = creations(1, 9);

  /** Snapshots at 2 and 6, and all logs. */
  beforeEach(async () => {
    await fixture.writeSnapshot(treeOf(...all.slice(0, 2)), new Map([[ALICE, 4000]]));
    await fixture.writeSnapshot(treeOf(...all.slice(0, 6)), new Map([[ALICE, 4000]]));
    fixture.writeLog(...all.slice(0, 6));
    fixture.writeLog(...all.slice(6));
  });
  const NEWEST = `${SNAPSHOT_DIR}/snapshot.6`;

  /** Expects the older snapshot plus the log to yield the same tree. */
  function expectSkipped(): void {
    const recovered = fixture.recoverAfterCrash();
    expect(recovered.replayed).toBe(7);
    expect(describeTree(recovered.tree)).toEqual(describeTree(treeOf(...all)));
    expect(recovered.sessionTimeoutsMs).toEqual(new Map([[ALICE, 4000]]));
    expect(fixture.warnings[0]).toContain(`skipping an unusable snapshot: ${NEWEST}`);
  }

  test.each([0, 1, 300])('is skipped if it is truncated to %i bytes', (length) => {
    fixture.corrupt(NEWEST, (bytes) => bytes.subarray(0, length));
    expectSkipped();
  });

  test.each([
    ['a child before its parent', '/a/b', '/a/b appears before its parent'],
    ['a duplicate node', '/', '/ appears twice'],
  ])('is skipped if it has %s', (_, path, warning) => {
    const writer = new SnapshotWriter();
    writer.writeHeader(new Map(), new Map());
    const stat = newStat(zxid(1n), 0, NO_SESSION);
    writer.writeNode('/', null, -1n, stat);
    writer.writeNode(path, null, -1n, stat);
    writer.finish();
    writeFile(NEWEST, writer.drain());
    expectSkipped();
    expect(fixture.warnings[0]).toContain(warning);
  });

  test('is skipped if reading it fails with EIO', () => {
    fixture.machine.crash();
    fixture.machine.restart();
    const { disk } = fixture;
    const open = disk.open.bind(disk);
    disk.open = (path, mode) => {
      if (path === NEWEST) fixture.machine.disk.faults.failReads = 1;
      return open(path, mode);
    };
    expect(numbers(fixture.recover())).toEqual(upTo(9));
    expect(fixture.warnings[0]).toContain('EIO');
  });

  test('fails recovery if there is no usable one', () => {
    for (const name of ['snapshot.2', 'snapshot.6'])
      fixture.corrupt(`${SNAPSHOT_DIR}/${name}`, (bytes) => bytes.fill(0));
    expect(() => fixture.recover()).toThrow(RecoveryError);
    expect(() => fixture.recover()).toThrow(`${SNAPSHOT_DIR}: no usable snapshot (2 tried)`);
  });

  describe('whose zxid the logs do not reach', () => {
    beforeEach(() => fixture.corrupt(NEWEST, (bytes) => bytes.subarray(0, 100)));

    test.each([
      ['the logs end earlier', creations(1, 5), '0x5'],
      ['there are no logs', [], '0x2'],
    ])('fails recovery if %s', (_reason, remaining, reached) => {
      for (const name of logNames()) fixture.disk.remove(`${LOG_DIR}/${name}`);
      if (remaining.length > 0) fixture.writeLog(...remaining);
      const error = errorOf(() => fixture.recover());
      expect(error).toBeInstanceOf(RecoveryError);
      expect(error.message).toContain(`snapshot.6 is unusable, and the logs in ${LOG_DIR} end at zxid ${reached}`);
      fixture.disk.remove(NEWEST);
      expect(numbers(fixture.recover())).toEqual(upTo(Number(reached)));
    });

    test('fails recovery even if a newer skipped snapshot proves nothing', () => {
      fixture.disk.rename(NEWEST, `${SNAPSHOT_DIR}/snapshot.100000000`);
      writeFile(NEWEST, Buffer.alloc(100));
      fixture.disk.remove(`${LOG_DIR}/log.7`);
      fixture.disk.remove(`${LOG_DIR}/log.1`);
      fixture.writeLog(...creations(1, 4));
      expect(() => fixture.recover()).toThrow('snapshot.6 is unusable, and the logs');
    });

    test('is accepted if its zxid only marks the start of an epoch', () => {
      fixture.disk.rename(NEWEST, `${SNAPSHOT_DIR}/snapshot.100000000`);
      expect(numbers(fixture.recover())).toEqual(upTo(9));
    });
  });
});

describe('a log', () => {
  test('without a snapshot fails recovery unless trustEmptySnapshot is set', () => {
    fixture.writeLog(...creations(1, 3));
    expect(() => fixture.recoverAfterCrash()).toThrow(RecoveryError);
    expect(() => fixture.recover()).toThrow(`${LOG_DIR}: found a transaction log but no snapshot in ${SNAPSHOT_DIR}`);
    const recovered = fixture.recover({ trustEmptySnapshot: true });
    expect(numbers(recovered)).toEqual(upTo(3));
    expect(recovered.isNew).toBe(false);
  });

  test.each([
    ['at the start', [creations(3, 4), creations(5, 7)], 'log.3: the transactions between 0x0 and 0x3'],
    ['in the middle', [creations(1, 3), creations(6, 7)], 'log.6: the transactions between 0x3 and 0x6'],
  ])('with a gap %s fails recovery', async (_, logs, expected) => {
    await fixture.writeSnapshot(newTree());
    for (const transactions of logs) fixture.writeLog(...transactions);
    const error = errorOf(() => fixture.recoverAfterCrash());
    expect(error).toBeInstanceOf(RecoveryError);
    expect(error.message).toContain(`${LOG_DIR}/${expected} are missing from the transaction log.`);
  });

  test('may start at any zxid if there never was a snapshot', () => {
    fixture.writeLog(...creations(3, 5));
    expect(numbers(fixture.recover({ trustEmptySnapshot: true }))).toEqual([3, 4, 5]);
  });

  test('that ends before the fuzzy snapshot does yields an incomplete result', async () => {
    const tree = applyAll(DataTree.fresh({ extendedTypes: true, digest: true }), creations(1, 3));
    const stop = fixture.simulation.onEvent((event) => {
      if (event.kind !== 'create') return;
      stop();
      applyAll(tree, creations(4, 5));
    });
    await fixture.writeSnapshot(tree);
    fixture.writeLog(...creations(1, 4));
    expect(fixture.recover().isComplete).toBe(false);
    fixture.writeLog(...creations(5, 5));
    expect(fixture.recover().isComplete).toBe(true);
  });

  test('may continue with the first zxid of a new epoch', async () => {
    await fixture.writeSnapshot(treeOf(...creations(1, 3)));
    fixture.writeLog(transaction(0x1_0000_0001, ALICE, { type: OpCode.createSession, record: { timeOut: 1 } }));
    expect(fixture.recoverAfterCrash().tree.lastProcessedZxid).toBe(0x1_0000_0001n);
    expect(fixture.warnings).toEqual([]);
  });

  test.each([0x2_0000_0002, 0x1_0000_0000])(
    'has a gap before zxid %d, which is not the first of an epoch',
    async (id) => {
      await fixture.writeSnapshot(treeOf(...creations(1, 3)));
      fixture.writeLog(transaction(id, ALICE, { type: OpCode.createSession, record: { timeOut: 1 } }));
      expect(() => fixture.recover()).toThrow(`between 0x3 and 0x${id.toString(16)} are missing`);
    },
  );

  test.each([
    ['the leader sent a snapshot in the middle of an epoch', 0x2_0000_0007, 0x2_0000_0008],
    ['the leader sent a snapshot before its first write', 0x2_0000_0000, 0x2_0000_0001],
    ['some epochs had no transactions', 0x2_0000_0000, 0x5_0000_0001],
    ['the leader exhausted the zxid counter', 0x1_ffff_fffe, 0x2_0000_0001],
    ['a standalone server’s counter overflows into the epoch', 0xffff_ffff, 0x1_0000_0000],
  ])('has no gap when %s', async (_when, last, next) => {
    fixture.writeLog(...creations(1, 3));
    const tree = newTree();
    tree.lastProcessedZxid = zxid(BigInt(last));
    await fixture.writeSnapshot(tree);
    fixture.writeLog(transaction(next, ALICE, { type: OpCode.createSession, record: { timeOut: 1 } }));
    expect(fixture.recover().replayed).toBe(1);
  });

  test('with corruption before its end fails recovery', async () => {
    await fixture.writeSnapshot(newTree());
    fixture.writeLog(...creations(1, 3));
    fixture.corrupt(`${LOG_DIR}/log.1`, (bytes) => bytes.fill(0xff, 100, 104));
    expect(() => fixture.recoverAfterCrash()).toThrow(TxnLogError);
  });

  test('with an unreadable operation in a multi is attributed to a newer version', () => {
    const unknown = { type: 99, record: null } as unknown as TxnBody;
    const short = { type: OpCode.delete, record: null } as unknown as TxnBody;
    for (const [i, step] of [unknown, short].entries()) {
      fixture = new DataDirFixture();
      fixture.writeLog(...creations(1, 2), transaction(3, ALICE, { type: OpCode.multi, record: { steps: [step] } }));
      const error = errorOf(() => fixture.recover({ trustEmptySnapshot: true }));
      expect(error).toBeInstanceOf(TxnLogError);
      expect([i, error]).toMatchObject([i, { reason: 'unreadable-transaction', path: `${LOG_DIR}/log.1` }]);
      expect(error.message).toMatch(
        /^\/logs\/version-2\/log\.1: the entry at offset \d\d+ has a valid checksum, but .*newer server/,
      );
    }
  });

  test('with digest mismatches is replayed, with a single warning', async () => {
    await fixture.writeSnapshot(newTree());
    const wrong = { version: 2, treeDigest: 5n };
    fixture.writeLog(...creations(1, 3).map((each) => ({ ...each, digest: wrong })));
    const recovered = fixture.recover();
    expect(numbers(recovered)).toEqual([1, 2, 3]);
    expect(recovered).toMatchObject({ digestsCompared: 3, digestMismatches: 3 });
    expect(fixture.warnings).toHaveLength(1);
    expect(fixture.warnings[0]).toContain('/logs/version-2/log.1: digest mismatch at zxid 0x1: the tree has 0x');
    expect(fixture.recover({ digest: false })).toMatchObject({ digestsCompared: 0, digestMismatches: 0 });
    proves('DG-4');
  });
});

describe('after a power loss', () => {
  beforeEach(async () => {
    await fixture.writeSnapshot(newTree());
    fixture.writeLog(...creations(1, 4));
  });

  /** Expects recovery up to `last`, and that new writes then survive another crash without warnings. */
  function expectContinuesFrom(last: number): void {
    expect(numbers(fixture.recoverAfterCrash())).toEqual(upTo(last));
    fixture.writeLog(...creations(last + 1, last + 2));
    const warnings = fixture.warnings.length;
    expect(numbers(fixture.recoverAfterCrash())).toEqual(upTo(last + 2));
    expect(fixture.warnings).toHaveLength(warnings);
  }

  test('a torn entry of any length is truncated', () => {
    const archive = new BinaryOutputArchive();
    encodeEntry(archive, createNode(5, Buffer.from('x'), null));
    for (let length = 1; length < archive.position; length++) {
      fixture = new DataDirFixture();
      fixture.writeLog(...creations(1, 4));
      const path = `${LOG_DIR}/log.1`;
      fixture.corrupt(path, (bytes) => {
        archive.bytes().copy(bytes, bytes.lastIndexOf(0x42) + 1, 0, length);
        return bytes;
      });
      expect(numbers(fixture.recoverAfterCrash({ trustEmptySnapshot: true })), `${length} bytes`).toEqual(upTo(4));
      const rest = fixture.disk.readFile(path);
      expect(rest.subarray(rest.lastIndexOf(0x42) + 1).every((byte) => byte === 0)).toBe(true);
    }
  });

  test('a log with only a header is accepted', () => {
    writeFile(`${LOG_DIR}/log.5`, fixture.disk.readFile(`${LOG_DIR}/log.1`).subarray(0, 16));
    expectContinuesFrom(4);
  });

  test.each([
    ['empty', Buffer.alloc(0)],
    ['cut off in its header', Buffer.from('ZKLG\0\0')],
    ['all zeros', Buffer.alloc(5000)],
  ])('a log that is %s is removed', (_name, bytes) => {
    writeFile(`${LOG_DIR}/log.5`, bytes);
    expect(numbers(fixture.recoverAfterCrash())).toEqual(upTo(4));
    expect(logNames()).toEqual(['log.1']);
    expect(fixture.warnings[0]).toContain(`${LOG_DIR}/log.5: removing this empty log`);
    expectContinuesFrom(4);
  });

  test('complete transactions in a truncated tail are saved in a separate file', async () => {
    fixture = new DataDirFixture();
    await fixture.writeSnapshot(newTree());
    fixture.writeLog(...upTo(4).map((id) => createNode(id, Buffer.alloc(1500, 'x'), null)));
    const path = `${LOG_DIR}/log.1`;
    // Zero one sector of the second transaction.
    fixture.corrupt(path, (bytes) => bytes.fill(0, 2048, 2560));
    const before = fixture.disk.readFile(path);
    expect(numbers(fixture.recoverAfterCrash())).toEqual([1]);
    const [copy = ''] = fixture.disk.list(LOG_DIR);
    const fromBytes = Number(/^cut-off\.log\.1\.from-(\d+)$/.exec(copy)?.[1]);
    expect(Buffer.concat([fixture.disk.readFile(path), fixture.disk.readFile(`${LOG_DIR}/${copy}`)])).toEqual(before);
    expect(fixture.disk.readFile(path)).toHaveLength(fromBytes);
    expect(fixture.warnings[0]).toContain(`saved the discarded part of the log as ${LOG_DIR}/${copy}`);
    expect(numbers(fixture.recoverAfterCrash())).toEqual([1]);
  });

  test('a log whose first sector is unwritten is set aside, but any other bad header is corruption', () => {
    fixture.writeLog(...[5, 6, 7].map((id) => createNode(id, Buffer.alloc(1500, 'x'), null)));
    const path = `${LOG_DIR}/log.5`;
    fixture.corrupt(path, (bytes) => bytes.fill(0, 2, 16));
    expect(() => fixture.recoverAfterCrash()).toThrow('is not a transaction log');
    fixture.corrupt(path, (bytes) => bytes.fill(0, 2, 512));
    const before = fixture.disk.readFile(path);
    expect(numbers(fixture.recoverAfterCrash())).toEqual(upTo(4));
    expect(fixture.disk.readFile(`${LOG_DIR}/cut-off.log.5.from-0`)).toEqual(before);
    expect(fixture.warnings[0]).toContain('saved the discarded part of the log');
    expectContinuesFrom(4);
  });

  test('removing an empty last log allows the torn tail of the previous one to be truncated', () => {
    writeFile(`${LOG_DIR}/log.5`, Buffer.alloc(0));
    fixture.corrupt(`${LOG_DIR}/log.1`, (bytes) => bytes.fill(0, bytes.lastIndexOf(0x42) - 3));
    expectContinuesFrom(3);
  });

  test('several empty logs are all removed', () => {
    for (const name of ['log.5', 'log.100000001']) writeFile(`${LOG_DIR}/${name}`, Buffer.alloc(0));
    expect(numbers(fixture.recoverAfterCrash())).toEqual(upTo(4));
    expect(logNames()).toEqual(['log.1']);
  });

  test('a single empty log is treated as no log', async () => {
    fixture = new DataDirFixture();
    await fixture.writeSnapshot(newTree());
    writeFile(`${LOG_DIR}/log.1`, Buffer.alloc(0));
    expectContinuesFrom(0);
  });
});
