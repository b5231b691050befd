import { Buffer } from 'node:buffer';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Simulation } from '#00-introduction/simulation.js';
import { watchedDisk } from '#00-introduction/watched-disk.js';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import { createNode, sampleLog } from '#20-data-files/sample-log.js';
import { CommittedLog, type LoggedTxn } from '#32-storage/committed-log.js';
import { historyFrom } from '#32-storage/history.js';
import { TxnLog } from '#32-storage/txn-log.js';

function txn(epoch: number, counter: number, data: Buffer = Buffer.from('x')): Transaction {
  const { header, ...rest } = createNode(counter, data);
  return { ...rest, header: { ...header, zxid: zxid((BigInt(epoch) << 32n) + BigInt(counter)) } };
}

const logged = (each: Transaction): LoggedTxn => ({ zxid: each.header.zxid, bytes: encodeTransaction(each) });
const sizeOf = (txns: readonly Transaction[]): number => sampleLog(txns).bytes.length - sampleLog([]).bytes.length;
const logName = ({ header }: Transaction): string => `log.${hex(header.zxid)}`;

function logFiles(...logs: readonly Transaction[][]): Record<string, Buffer> {
  return Object.fromEntries(logs.map((txns) => [logName(txns[0] as Transaction), sampleLog(txns, 40).bytes]));
}

function history(
  files: Record<string, Buffer>,
  from: Transaction,
  last: Transaction,
  maxBytes = 0x10_0000,
): LoggedTxn[] | null {
  const { disk } = new Simulation({ seed: 1 }).machine('leader').world;
  disk.makeDirectories('/data');
  for (const [name, bytes] of Object.entries(files)) disk.open(`/data/${name}`, 'create').writeNow(bytes, 0);
  const sources = { disk, logDirectory: '/data', snapshotDirectory: '/data', maxEntryBytes: 0x20_0000 };
  const txns = historyFrom(
    { ...sources, committed: new CommittedLog(), lastZxid: last.header.zxid },
    from.header.zxid,
    maxBytes,
  );
  return txns?.map((each) => ({ zxid: each.zxid, bytes: each.bytes })) ?? null;
}

test('the limit counts exactly the missing transactions, across log files and epochs', () => {
  const step = fc.record({
    dataBytes: fc.oneof({ arbitrary: fc.nat(50), weight: 9 }, fc.nat(150_000)),
    starts: fc.constantFrom('nothing', 'nothing', 'file', 'epoch'),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 2, maxLength: 20 }), fc.nat(), (steps, choice) => {
      const logs: Transaction[][] = [];
      let [epoch, counter] = [1, 0];
      for (const { dataBytes, starts } of steps) {
        if (starts === 'epoch') [epoch, counter] = [epoch + 1, 0];
        if (starts === 'file' || logs.length === 0) logs.push([]);
        logs.at(-1)?.push(txn(epoch, ++counter, Buffer.alloc(dataBytes, 'x')));
      }
      const wanted = logs.flat().slice(choice % (steps.length - 1));
      const [from, last] = [wanted[0], wanted.at(-1)] as [Transaction, Transaction];
      const missingBytes = sizeOf(wanted.slice(1));
      const text = (txns: LoggedTxn[] | null) => txns?.map((each) => [each.zxid, each.bytes.toString('base64')]);
      expect(text(history(logFiles(...logs), from, last, missingBytes))).toEqual(text(wanted.map(logged)));
      expect(history(logFiles(...logs), from, last, missingBytes - 1)).toBeNull();
    }),
    { numRuns: 60 },
  );
});

test('the end of a long log is found through the index, without reading what comes before', async () => {
  const simulation = new Simulation({ seed: 1 });
  const { disk } = simulation.machine('leader').world;
  disk.makeDirectories('/data');
  const log = new TxnLog(disk, '/data', { forceSync: true, preAllocSizeBytes: 0, isNonBlocking: true });
  const txns = Array.from({ length: 1200 }, (_, i) => logged(txn(1, i + 1, Buffer.alloc(10_000))));
  for (const each of txns) log.appendSerialized(each);
  await simulation.settle(log.commit());

  for (const missing of [0, 3, 250]) {
    let reads = 0;
    const counting = watchedDisk(disk, (call) => {
      if (call === 'read') reads++;
    });
    const wanted = txns.slice(-1 - missing).map((each) => each.zxid);
    const sources = { disk: counting, logDirectory: '/data', snapshotDirectory: '/data', maxEntryBytes: 0x20_0000 };
    const found = historyFrom(
      { ...sources, index: log.index, committed: new CommittedLog(), lastZxid: wanted.at(-1) as Zxid },
      wanted[0] as Zxid,
      0x40_0000,
    );
    expect(found?.map((each) => each.zxid)).toEqual(wanted);
    // A scan of the 12 MB takes about 190 reads.
    expect(reads).toBeLessThan(70);
  }
});

test('node data that imitates log entries is not mistaken for them', () => {
  const imitation = sampleLog([txn(1, 2, Buffer.from('forged')), txn(1, 3, Buffer.from('forged'))]).bytes;
  const txns = [txn(1, 1, imitation), txn(1, 2), txn(1, 3)];
  expect(history(logFiles(txns), txn(1, 2), txn(1, 3))).toEqual(txns.slice(1).map(logged));
});

test('a corrupt byte never yields a wrong or incomplete history', () => {
  const [older, newer] = [[1, 2, 3].map((counter) => txn(1, counter)), [txn(2, 1)]];
  const { bytes, boundaries } = sampleLog(older, 40);
  const expected = [...older.slice(1), ...newer].map(logged);
  for (let at = 16; at < (boundaries.at(-1) as number); at++) {
    for (const value of [0, 0xff]) {
      const files = { ...logFiles(newer), 'log.100000001': Buffer.from(bytes).fill(value, at, at + 1) };
      expect([null, expected], `byte ${at}`).toContainEqual(history(files, txn(1, 2), txn(2, 1)));
    }
  }
});

test.each([
  ['snapshot.100000003', false],
  ['snapshot.100000002', true],
  ['snapshot.200000000', true],
  ['snapshot.200000001', true],
])('with %s, a log that goes from 0x100000002 to 0x200000001 is complete: %s', (snapshot, isComplete) => {
  const files = { ...logFiles([txn(1, 1), txn(1, 2)], [txn(2, 1)]), [snapshot]: Buffer.alloc(1) };
  expect(history(files, txn(1, 1), txn(2, 1)) !== null).toBe(isComplete);
});
