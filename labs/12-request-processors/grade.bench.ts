/** The benchmarks of lab 12: the cost of each operation with many outstanding transactions. */

import { Buffer } from 'node:buffer';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { nextRecord } from '#12-request-processors/change-record.js';
import { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';
import { slope } from '../runner/checks/bench-checks.js';

const SUCCESS_TXN: TxnBody = { type: OpCode.check, record: { path: '/', version: 0 } };
/** Created once, because capturing a stack trace costs more than the rollback that is being measured. */
const REJECTION = KeeperException.of(ErrorCode.NoAuth);
const NODES = 16_000;

const paths = Array.from({ length: NODES }, (_, index) => `/node${index}`);

function changesOverTree(): OutstandingChanges {
  const tree = DataTree.fresh({ extendedTypes: false, digest: false });
  for (const path of paths) tree.createNode(path, Buffer.alloc(0), null, newStat(zxid(1n), 0, NO_SESSION), -1);
  return new OutstandingChanges(tree);
}

/** Prepares a write like a setData: looks up the node and adds a record for it. */
function prepareWrite(changes: OutstandingChanges, txnZxid: Zxid, isRejected: boolean): TxnBody {
  const record = nextRecord(changes.require(paths[Number(txnZxid) % NODES] as string), txnZxid);
  record.version++;
  changes.add(record);
  if (isRejected) throw REJECTION;
  return SUCCESS_TXN;
}

function decideOne(changes: OutstandingChanges, txnZxid: Zxid, isRejected = false): void {
  changes.decide(() => prepareWrite(changes, txnZxid, isRejected));
}

function decideMulti(changes: OutstandingChanges, txnZxid: Zxid, isRejected: boolean): void {
  changes.decide(() => {
    const steps = changes.decideSteps([isRejected], (fails) => prepareWrite(changes, txnZxid, fails));
    return { type: OpCode.multi, record: { steps } };
  });
}

export default [
  slope({
    gap: '12.2',
    name: 'decide takes constant time, regardless of the number of outstanding requests',
    invariant: 'The work per request does not depend on the number of outstanding requests.',
    points: 2,
    unit: 'requests',
    sizes: [1000, 4000, 16_000],
    limit: 1.5,
    prepare: (size) => {
      const changes = changesOverTree();
      return () => {
        for (let i = 1; i <= size; i++) decideOne(changes, zxid(BigInt(i)), i % 4 === 0);
      };
    },
  }),
  slope({
    gap: '12.4',
    name: 'applied takes constant time per transaction, regardless of the number outstanding',
    invariant: 'The work per request does not depend on the number of outstanding requests.',
    points: 2,
    unit: 'transactions',
    sizes: [1000, 4000, 16_000],
    limit: 1.5,
    prepare: (size) => {
      const changes = changesOverTree();
      for (let i = 1; i <= size; i++) decideOne(changes, zxid(BigInt(i)));
      return () => {
        for (let i = 1; i <= size; i++) changes.applied(zxid(BigInt(i)));
      };
    },
  }),
  slope({
    gap: '12.4',
    name: 'a server that is never idle does not slow down',
    invariant: 'A record is kept until its transaction is applied, and no longer.',
    points: 1,
    unit: 'transactions',
    sizes: [1000, 4000, 16_000],
    limit: 1.5,
    prepare: (size) => {
      const changes = changesOverTree();
      return () => {
        for (let i = 1; i <= size; i++) {
          decideOne(changes, zxid(BigInt(i)));
          if (i > 8) changes.applied(zxid(BigInt(i - 8)));
        }
        changes.applied(zxid(BigInt(size)));
      };
    },
  }),
  slope({
    gap: '12.3',
    name: 'a multi takes constant time, regardless of the number of outstanding requests',
    invariant: 'The work per request does not depend on the number of outstanding requests.',
    points: 1,
    unit: 'multis',
    sizes: [1000, 4000, 16_000],
    limit: 1.5,
    prepare: (size) => {
      const changes = changesOverTree();
      return () => {
        for (let i = 1; i <= size; i++) decideMulti(changes, zxid(BigInt(i)), i % 4 === 0);
      };
    },
  }),
];
