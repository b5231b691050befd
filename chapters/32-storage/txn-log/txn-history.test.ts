import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { withHistoryInMemory } from '#16-leader-follower-sync/extensions/history-in-memory.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { Database } from '#32-storage/database.js';
import { CommittedLog, type LoggedTxn } from '#32-storage/history/committed-log.js';
import { applyTransaction } from '#32-storage/tree-and-sessions.js';
import { epochBoundariesOf } from '#32-storage/txn-log/epoch-boundaries.js';
import { readHistory, TxnHistory } from '#32-storage/txn-log/txn-history.js';
import { TxnLog } from '#32-storage/txn-log.js';
import { Simulation } from '#simulator/world/simulation.js';
import { newTree } from '#tests/fixtures/data-dir-fixture.js';
import { createNode, sampleLog } from '#tests/fixtures/sample-log.js';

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

function sourcesOf(files: Record<string, Buffer>) {
  const { disk } = new Simulation({ seed: 1 }).machine('leader').world;
  disk.makeDirectories('/data');
  for (const [name, bytes] of Object.entries(files)) disk.open(`/data/${name}`, 'create').writeNow(bytes, 0);
  return { disk, logDirectory: '/data', epochBoundaries: new Map(), maxEntryBytes: 0x20_0000 };
}

async function history(
  files: Record<string, Buffer>,
  from: Transaction,
  last: Transaction,
  applied: readonly Transaction[] = [],
  maxBytes = 0x10_0000,
): Promise<LoggedTxn[] | null> {
  const data = { tree: newTree(), sessionTimeoutsMs: new Map() };
  for (const each of applied) applyTransaction(data, each);
  const sources = { ...sourcesOf(files), epochBoundaries: epochBoundariesOf(data.tree) };
  const txns = await readHistory(sources, from.header.zxid, last.header.zxid, maxBytes);
  return txns?.map((each) => ({ zxid: each.zxid, bytes: each.bytes })) ?? null;
}

test('the limit counts exactly the missing transactions, across log files and epochs', async () => {
  const step = fc.record({
    dataBytes: fc.oneof({ arbitrary: fc.nat(50), weight: 9 }, fc.nat(150_000)),
    starts: fc.constantFrom('nothing', 'nothing', 'file', 'epoch'),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 2, maxLength: 20 }), fc.nat(), async (steps, choice) => {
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
      expect(text(await history(logFiles(...logs), from, last, wanted, missingBytes))).toEqual(
        text(wanted.map(logged)),
      );
      expect(await history(logFiles(...logs), from, last, wanted, missingBytes - 1)).toBeNull();
    }),
    { numRuns: 60 },
  );
});

test('the end of a long log is found through the index, without reading what comes before', async () => {
  const simulation = new Simulation({ seed: 1 });
  const { disk } = simulation.machine('leader').world;
  disk.makeDirectories('/data');
  const log = new TxnLog(disk, '/data', { forceSync: true, preAllocSizeBytes: 0 });
  const txns = Array.from({ length: 1200 }, (_, i) => logged(txn(1, i + 1, Buffer.alloc(10_000))));
  for (const each of txns) log.appendSerialized(each);
  await simulation.settle(log.commit());

  const reads = vi.spyOn(disk, 'readFileAsync');
  const sources = { disk, logDirectory: '/data', epochBoundaries: new Map(), maxEntryBytes: 0x20_0000 };
  const read = async (missing: number, index?: TxnLog['index']): Promise<number> => {
    reads.mockClear();
    const wanted = txns.slice(-1 - missing).map((each) => each.zxid);
    const [first, last] = [wanted[0], wanted.at(-1)] as [Zxid, Zxid];
    const found = await readHistory({ ...sources, ...(index && { index }) }, first, last, 0x100_0000);
    expect(found?.map((each) => each.zxid)).toEqual(wanted);
    return Math.min(...reads.mock.calls.map(([, range]) => range?.startBytes ?? 0));
  };
  // The log has 12 MB. Without an index, the scan crosses the boundaries of several read windows.
  for (const missing of [0, 3, 250]) expect(await read(missing, log.index)).toBeGreaterThan(8_000_000);
  for (const missing of [0, 782, 783, 784, 1199]) expect(await read(missing)).toBeLessThan(100);
});

test('transactions that are committed while the log is being read follow it without a gap', async () => {
  const txns = Array.from({ length: 20 }, (_, i) => txn(1, i + 1));
  const all = txns.map(logged);
  const sources = sourcesOf(logFiles(txns.slice(0, 10)));
  const committed = new CommittedLog(3);
  for (const each of all.slice(0, 10)) committed.add(each);
  const recent = new TxnHistory(committed, () => ({
    ...sources,
    lastZxid: committed.last?.zxid as Zxid,
    maxBytes: 9999,
  }));
  const load = (first: number) => {
    const from = all[first]?.zxid as Zxid;
    return recent.load(from, () => recent.from(from)?.map((each) => each.zxid));
  };
  const loading = load(1);
  for (const each of all.slice(10)) committed.add(each);
  expect(await loading).toEqual(all.slice(1).map((each) => each.zxid));
  expect(recent.from(all[1]?.zxid as Zxid)).toBeNull();
});

test('a load that is abandoned while it waits reads nothing', async () => {
  const txns = Array.from({ length: 10 }, (_, i) => txn(1, i + 1));
  const sources = { ...sourcesOf(logFiles(txns)), lastZxid: txn(1, 10).header.zxid, maxBytes: 9999 };
  const recent = new TxnHistory(new CommittedLog(3), () => sources);
  const list = vi.spyOn(sources.disk, 'listAsync');
  const channel = { isClosed: false } as QuorumChannel;
  const load = (to: QuorumChannel) =>
    withHistoryInMemory({ history: recent } as Database, txn(1, 1).header.zxid, to, async () => {});
  const [first, second] = [load({ ...channel } as QuorumChannel), load(channel)];
  Object.assign(channel, { isClosed: true });
  await first;
  await expect(second).rejects.toThrow('closed the connection');
  expect(list).toHaveBeenCalledTimes(1);
});

test('a log that is purged while it is being read yields no history, and no error', async () => {
  const sources = sourcesOf(logFiles([txn(1, 1), txn(1, 2)]));
  vi.spyOn(sources.disk, 'listAsync').mockResolvedValue([logName(txn(1, 1))]);
  sources.disk.remove(`/data/${logName(txn(1, 1))}`);
  expect(await readHistory(sources, txn(1, 1).header.zxid, txn(1, 2).header.zxid, 9999)).toBeNull();
});

test('node data that imitates log entries is not mistaken for them', async () => {
  const imitation = sampleLog([txn(1, 2, Buffer.from('forged')), txn(1, 3, Buffer.from('forged'))]).bytes;
  const txns = [txn(1, 1, imitation), txn(1, 2), txn(1, 3)];
  expect(await history(logFiles(txns), txn(1, 2), txn(1, 3))).toEqual(txns.slice(1).map(logged));
});

test('a corrupt byte never yields a wrong or incomplete history', async () => {
  const [older, newer] = [[1, 2, 3].map((counter) => txn(1, counter)), [txn(2, 1)]];
  const { bytes, boundaries } = sampleLog(older, 40);
  const expected = [...older.slice(1), ...newer].map(logged);
  for (let at = 16; at < (boundaries.at(-1) as number); at++) {
    for (const value of [0, 0xff]) {
      const files = { ...logFiles(newer), 'log.100000001': Buffer.from(bytes).fill(value, at, at + 1) };
      expect([null, expected], `byte ${at}`).toContainEqual(
        await history(files, txn(1, 2), txn(2, 1), [...older, ...newer]),
      );
    }
  }
});

test.each([
  ['took the same step', [txn(1, 2), txn(3, 1)], true],
  ['had more of the first epoch', [txn(1, 3), txn(3, 1)], false],
  ['never had the last entry of the first epoch', [txn(1, 1), txn(3, 1)], false],
  ['had an epoch in between', [txn(1, 2), txn(2, 1), txn(3, 1)], false],
  ["came from an idle leader's snapshot", [txn(3, 0), txn(3, 1)], false],
  ['came from a later snapshot', [], false],
])('a log that goes from 0x100000002 to 0x300000001, when the tree %s', async (_, applied, isUsable) => {
  const files = logFiles([txn(1, 1), txn(1, 2)], [txn(3, 1)]);
  expect((await history(files, txn(1, 1), txn(3, 1), applied)) !== null).toBe(isUsable);
});
