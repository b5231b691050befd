/**
 * The effects of transactions that are prepared but not yet applied to the tree. Later requests must see those effects:
 * if two clients concurrently set a node at version 3, only one may succeed. PrepRequestProcessor therefore validates
 * against the tree *plus* these change records, one for each node that an outstanding transaction touches. Records are
 * released once their transaction has been applied.
 *
 * Invariants: records are in zxid order; a lookup by path returns the newest record; a rejected request leaves no
 * records.
 *
 * @apache server.ZooKeeperServer#outstandingChanges
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { DataTree } from '#01-data-model/data-tree.js';
import { type AdHash, DIGEST_VERSION, nodeDigest } from '#01-data-model/digest/tree-digest.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { PathMap } from '#01-data-model/path-map.js';
import type { TxnDigest } from '#05-jute/records/txn.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { type ChangeRecord, nextRecord, recordFromTree } from '#12-request-processors/change-record.js';

export class OutstandingChanges {
  private readonly tree: DataTree;
  /** Oldest first. Records before `head` have already been applied. */
  private records: ChangeRecord[] = [];
  private head = 0;
  /** The newest record for each path. */
  private readonly newest = new PathMap<ChangeRecord>();
  /** The undo log of the request being prepared: for each of its records, the previous entry in `newest`, if any. */
  private replaced: (ChangeRecord | undefined)[] = [];

  /** The tree digest after all outstanding transactions, or null if digests are disabled. */
  private readonly digestSum: AdHash | null;

  constructor(tree: DataTree) {
    this.tree = tree;
    this.digestSum = tree.digest?.copySum() ?? null;
  }

  /**
   * Returns the node as it will be once every change recorded so far has been applied to the tree. The caller does not
   * modify the result; `nextRecord` makes a modifiable copy.
   *
   * @returns undefined if the node will not exist, including when an outstanding transaction deletes it
   * @apache server.PrepRequestProcessor#getRecordForPath
   * @lab 12.1
   */
  find(path: string): Readonly<ChangeRecord> | undefined {
    throw new Error('lab 12.1 is not written yet: OutstandingChanges.find');
  }

  /** @throws {KeeperException} NoNode */
  require(path: string): Readonly<ChangeRecord> {
    const record = this.find(path);
    if (record === undefined) throw KeeperException.of(ErrorCode.NoNode);
    return record;
  }

  /**
   * Records a change made by the request being prepared. `find` returns this record until a newer one is added for the
   * path or the transaction is applied to the tree.
   *
   * @lab 12.1
   */
  add(record: ChangeRecord): void {
    throw new Error('lab 12.1 is not written yet: OutstandingChanges.add');
  }

  /**
   * Records that a child of the node is created (1) or deleted (-1). The `cversion` counts only creations, because the
   * next sequence number is derived from it. It is a signed 32-bit integer and wraps around. In both cases, `pzxid`
   * becomes this transaction's zxid.
   *
   * A multi may create many children of one node. A transaction may modify its own record of the parent in place,
   * because all its records are kept or rolled back together. It must never modify a record of an earlier transaction.
   * `digestAfter` finds a node's earlier state through `previous`, which `nextRecord` sets.
   *
   * @param parent as returned by `require`
   * @lab 12.1
   */
  addToChildCount(parent: Readonly<ChangeRecord>, zxid: Zxid, difference: 1 | -1): void {
    throw new Error('lab 12.1 is not written yet: OutstandingChanges.addToChildCount');
  }

  /**
   * Prepares one request atomically. If `prepare` throws a KeeperException, all records that it added are rolled back,
   * so that the next request sees the same state as if this one had never been made. Whether it succeeds or fails,
   * the cost must not depend on the number of outstanding transactions.
   *
   * @param prepare validates the request, adds its records and returns its transaction
   * @returns the transaction from `prepare` or, if it throws a KeeperException, an `error` transaction with that code
   * @throws any other error that `prepare` throws
   * @apache server.PrepRequestProcessor#pRequest
   * @lab 12.2
   */
  decide(prepare: () => TxnBody): TxnBody {
    throw new Error('lab 12.2 is not written yet: OutstandingChanges.decide');
  }

  /**
   * Prepares the steps of a multi atomically. It is called from within `decide`. Each step sees the changes of the
   * steps before it. If a step throws a KeeperException, the records of all steps are rolled back and the remaining
   * steps are not prepared. The caller may still reject the whole request afterward.
   *
   * @param prepare validates one step, adds its records and returns its transaction
   * @returns one transaction per step. A failed step gets an `error` transaction with its code. The steps before it
   * keep their transactions (a multi that contains an error is never applied), and the steps after it get an `error`
   * transaction with RuntimeInconsistency
   * @throws any other error that `prepare` throws
   * @apache server.PrepRequestProcessor#rollbackPendingChanges
   * @lab 12.3
   */
  decideSteps<S>(steps: readonly S[], prepare: (step: S) => TxnBody): TxnBody[] {
    throw new Error('lab 12.3 is not written yet: OutstandingChanges.decideSteps');
  }

  /**
   * Releases the records of all transactions up to and including `zxid`, which have been applied to the tree. The
   * changes of later transactions remain visible. This is called for every transaction, so its amortized cost must not
   * depend on the number of outstanding transactions. Memory use must not grow with the number of completed
   * transactions, even if there are always some outstanding.
   *
   * @apache server.FinalRequestProcessor#processRequest
   * @lab 12.4
   */
  applied(zxid: Zxid): void {
    throw new Error('lab 12.4 is not written yet: OutstandingChanges.applied');
  }

  /**
   * Returns the ephemeral nodes that a session will own after all outstanding transactions are applied. These are the
   * nodes to delete when the session closes.
   *
   * @returns paths without duplicates, in any order
   * @apache server.PrepRequestProcessor#pRequest2Txn
   * @lab 12.5
   */
  ephemerals(owner: SessionId): string[] {
    throw new Error('lab 12.5 is not written yet: OutstandingChanges.ephemerals');
  }

  /**
   * Returns the tree digest after the most recently prepared transaction. Call it exactly once for each successful
   * transaction.
   *
   * @returns null if digests are disabled
   */
  digestAfter(zxid: Zxid): TxnDigest | null {
    const { records, digestSum } = this;
    // Iterate backward, because a node's last record holds its final state.
    for (let i = records.length - 1; i >= this.head; i--) {
      const record = records[i] as ChangeRecord;
      if (record.zxid !== zxid) break;
      // Only once per node, since a multi may write the same node thousands of times.
      const before = digestSum !== null && record.isLast ? recordBeforeTxn(record) : null;
      // Unlink even if digests are disabled, or a continuously written node would retain its entire history.
      record.previous = null;
      if (digestSum === null || !record.isLast) continue;
      record.digest = record.exists ? nodeDigest(record.path, record.data, record) : 0;
      digestSum.remove(before?.digest ?? 0);
      digestSum.add(record.digest);
    }
    return digestSum === null ? null : { version: DIGEST_VERSION, treeDigest: digestSum.value };
  }

  /** Passes the digests computed for a transaction's nodes to the tree, so that it does not compute them again. */
  transferDigests(zxid: Zxid): void {
    if (this.digestSum === null) return;
    for (let i = this.head; i < this.records.length; i++) {
      const record = this.records[i] as ChangeRecord;
      if (record.zxid > zxid) return;
      if (record.exists && record.isLast) this.tree.setPrecalculatedDigest(record.path, record.digest);
    }
  }

  /** The number of outstanding records. */
  get count(): number {
    return this.records.length - this.head;
  }
}

/**
 * Returns the node's record from before this transaction, and marks the transaction's intermediate records as
 * superseded.
 *
 * @returns null if the node did not exist
 */
function recordBeforeTxn({ previous, zxid }: ChangeRecord): ChangeRecord | null {
  let before = previous;
  while (before !== null && before.zxid === zxid) {
    before.isLast = false;
    before = before.previous;
  }
  return before;
}
