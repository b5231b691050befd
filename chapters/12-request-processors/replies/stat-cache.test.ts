import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { Stat } from '#05-jute/records/data.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { StatCache } from '#12-request-processors/replies/stat-cache.js';

const create = (path: string, dataBytes = 0): TxnBody => ({
  type: OpCode.create,
  record: { path, data: Buffer.alloc(dataBytes), acl: null, ephemeral: false, parentCVersion: -1 },
});

function apply(tree: DataTree, body: TxnBody): void {
  const next = zxid(tree.lastProcessedZxid + 1n);
  applyTxn(tree, { clientId: NO_SESSION, cxid: 0, zxid: next, time: Number(next), type: body.type }, body);
}

function expectCurrentStats(cache: StatCache, tree: DataTree): void {
  const [cached, plain] = [new BinaryOutputArchive(), new BinaryOutputArchive()];
  for (const [, node] of [...tree.entries(), ...tree.entries()]) {
    cache.write(cached, node);
    Stat.write(plain, tree.stat(node));
  }
  expect(cached.bytes().equals(plain.bytes())).toBe(true);
}

test('the stat is current after every transaction', async () => {
  const path = fc.constantFrom('/a', '/a/b', `/${'long'.repeat(300)}`);
  const bodies = fc.oneof(
    path.map(create),
    path.map((path): TxnBody => ({ type: OpCode.delete, record: { path } })),
    path.map((path): TxnBody => ({ type: OpCode.setData, record: { path, data: Buffer.alloc(1), version: -1 } })),
  );
  await fc.assert(
    fc.property(fc.array(bodies), (sequence) => {
      const tree = DataTree.fresh({ extendedTypes: false });
      const cache = new StatCache(tree);
      for (const body of sequence) {
        apply(tree, body);
        expectCurrentStats(cache, tree);
      }
    }),
  );
});

test('nodes that share an entry get their own stats', () => {
  const tree = DataTree.fresh({ extendedTypes: false });
  for (let i = 0; i < 2000; i++) apply(tree, create(`/${i}`, i % 7));
  expectCurrentStats(new StatCache(tree), tree);
});
