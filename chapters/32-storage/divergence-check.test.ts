/** Tests that a learner reports a digest mismatch if, and only if, its tree has diverged. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { encodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { CURRENT_EPOCH, writeEpochFile } from '#20-data-files/epoch-file.js';
import type { Database } from '#32-storage/database.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import {
  applyAll,
  DATABASE_SETTINGS,
  DataDirFixture,
  newTree,
  SNAPSHOT_DIR,
} from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

const mismatches = ({ peer }: SimulatedMember): number | undefined => peer?.database.divergence.mismatches;
const errors = ({ machine }: SimulatedMember): string[] =>
  machine.logEntries.filter(({ level }) => level === 'error').map(({ message }) => message);

async function write(zoo: SimulatedEnsemble, name: string, count: number): Promise<void> {
  const client = await zoo.settle(zoo.connect(name, { to: 1 }));
  for (let i = 0; i < count; i++) await zoo.settle(client.create(`/${name}${i}`));
  await zoo.settle(client.close());
  await zoo.simulation.runFor(100);
}

test.each([
  ['follower', 3],
  ['observer', 4],
])('the %s that rejoins with a different history of the same epoch reports a mismatch', async (_, id) => {
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 1 });
  await zoo.settle(zoo.startAll());
  await write(zoo, 'old', 3);
  for (const member of zoo.members) member.crash();
  const wiped = [zoo.member(1), zoo.member(2)];
  for (const { machine } of wiped) machine.disk.replace();
  await zoo.settle(Promise.all(wiped.map((member) => member.start())));
  await write(zoo, 'new', 6);
  const returning = zoo.member(id);
  await zoo.settle(returning.start());
  await zoo.simulation.runUntil(() => Boolean(returning.peer?.server));
  // The DIFF contains two creates and a closeSession.
  expect(mismatches(returning)).toBe(3);
  await write(zoo, 'more', 2);
  expect(mismatches(returning)).toBe(7);
  expect(errors(returning)).toEqual([expect.stringContaining('digest mismatch at zxid 0x100000006')]);
  await zoo.simulation.runFor(60_000);
  await write(zoo, 'later', 2);
  expect(errors(returning)).toHaveLength(2);
  expect(wiped.map(mismatches)).toEqual([0, 0]);
  proves('DG-4');
});

test('a member whose fuzzy snapshot is ahead of its log compares only after the end of the snapshot', async () => {
  const fixture = new DataDirFixture();
  const open = (): Promise<Database> =>
    fixture.simulation.settle(openDatabase(fixture.machine.world, DATABASE_SETTINGS));
  const leader = newTree();
  const withLeaderDigest = (transaction: Transaction): Transaction => {
    const treeDigest = applyAll(leader, [transaction]).digest?.value ?? 0n;
    return { ...transaction, digest: { version: 2, treeDigest } };
  };
  const update = (id: number): Transaction => ({
    header: { ...createNode(id, null, null).header, zxid: zxid(BigInt(id)), type: OpCode.setData },
    body: { type: OpCode.setData, record: { path: id === 3 ? '/node-1' : '/node-2', data: null, version: id } },
    digest: null,
  });
  const commit = (database: Database, transactions: readonly Transaction[]): void => {
    for (const one of transactions)
      database.applyCommitted({ zxid: one.header.zxid, bytes: encodeTransaction(one) }, one);
  };
  const first = await open();
  writeEpochFile(fixture.disk, `${SNAPSHOT_DIR}/${CURRENT_EPOCH}`, 0n);
  commit(
    first,
    [1, 2].map((id) => withLeaderDigest(createNode(id, Buffer.alloc(0x4_0000), null))),
  );
  const snapshotDone = first.takeSnapshot();
  const unlogged = [3, 4].map((id) => withLeaderDigest(update(id)));
  commit(first, unlogged);
  await fixture.simulation.settle(snapshotDone);

  const second = await open();
  expect(second.atStartup.isComplete).toBe(false);
  commit(second, [...unlogged, withLeaderDigest(update(5))]);
  expect(second.divergence.mismatches).toBe(0);
  commit(second, [{ ...update(6), digest: { version: 2, treeDigest: 1n } }]);
  expect(second.divergence.mismatches).toBe(1);
});
