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
   * Returns the node as it will be once all outstanding transactions have been applied: its newest record if it has
   * one, and otherwise its state in the tree.
   * @returns undefined if the node will not exist
   * @apache server.PrepRequestProcessor#getRecordForPath
   * @lab 12.1
   */
  find(path: string): Readonly<ChangeRecord> | undefined {
    const record = this.newest.get(path);
    // A delete leaves a record too, which hides the node that is still in the tree.
    if (record !== undefined) return record.exists ? record : undefined;
    const node = this.tree.get(path);
    return node === undefined ? undefined : recordFromTree(this.tree, node);
  }

  /** @throws {KeeperException} NoNode */
  require(path: string): Readonly<ChangeRecord> {
    const record = this.find(path);
    if (record === undefined) throw KeeperException.of(ErrorCode.NoNode);
    return record;
  }

  /**
   * Records a change made by the request being prepared, and saves the record that it displaces for a rollback.
   *
   * @lab 12.1
   */
  add(record: ChangeRecord): void {
    this.replaced.push(this.newest.get(record.path));
    this.records.push(record);
    this.newest.set(record.path, record);
  }

  /**
   * Records that a child of the node is created (1) or deleted (-1). The `cversion` counts only creates, because it is
   * also the next sequence number.
   * @param parent as returned by `require`
   * @lab 12.1
   */
  addToChildCount(parent: Readonly<ChangeRecord>, zxid: Zxid, difference: 1 | -1): void {
    // A multi may create many children of one node. It can reuse its own record of the parent, because its records are
    // rolled back together. A record of an earlier transaction has to survive that rollback, so it is copied.
    const isSameTxn = parent.zxid === zxid;
    const record = isSameTxn ? (parent as ChangeRecord) : nextRecord(parent, zxid);
    record.childCount += difference;
    if (difference === 1) record.cversion = (record.cversion + 1) | 0;
    record.pzxid = zxid;
    if (!isSameTxn) this.add(record);
  }

  /**
   * Prepares one request atomically. If the request is rejected, its records are rolled back, so that later requests
   * are not validated against changes that will never happen.
   * @param prepare validates the request, adds its records and returns its transaction
   * @returns that transaction or, if `prepare` throws a KeeperException, an `error` transaction with its code
   * @apache server.PrepRequestProcessor#pRequest
   * @lab 12.2
   */
  decide(prepare: () => TxnBody): TxnBody {
    // Setting the length to 0 would free the array's storage, which the next `add` would have to allocate again.
    while (this.replaced.length > 0) this.replaced.pop();
    try {
      return prepare();
    } catch (error) {
      if (!(error instanceof KeeperException)) throw error;
      this.rollback();
      return errorTxn(error.code);
    }
  }

  /**
   * Prepares the steps of a multi, from within `decide`. Each step sees the records of the steps before it. If one is
   * rejected, the records of all steps are rolled back, and the remaining steps are not attempted.
   * @param prepare validates one step, adds its records and returns its transaction
   * @returns one transaction per step
   * @apache server.PrepRequestProcessor#rollbackPendingChanges
   * @lab 12.3
   */
  decideSteps<S>(steps: readonly S[], prepare: (step: S) => TxnBody): TxnBody[] {
    const bodies: TxnBody[] = [];
    for (const step of steps) {
      try {
        bodies.push(prepare(step));
      } catch (error) {
        if (!(error instanceof KeeperException)) throw error;
        this.rollback();
        // The earlier steps keep their transactions, because a multi that contains an error is never applied.
        bodies.push(errorTxn(error.code));
        while (bodies.length < steps.length) bodies.push(errorTxn(ErrorCode.RuntimeInconsistency));
        break;
      }
    }
    return bodies;
  }

  /**
   * Releases the records of all transactions up to and including `zxid`, whose changes are now in the tree.
   *
   * @apache server.FinalRequestProcessor#processRequest
   * @lab 12.4
   */
  applied(zxid: Zxid): void {
    while (this.head < this.records.length) {
      const record = this.records[this.head] as ChangeRecord;
      if (record.zxid > zxid) break;
      this.head++;
      // If a later transaction has changed the same node, its record stays visible.
      if (this.newest.get(record.path) === record) this.newest.delete(record.path);
    }
    this.trim();
  }

  /**
   * Frees the released records, which are those before `head`.
   *
   * @lab 12.4 helper
   */
  private trim(): void {
    if (this.head === this.records.length) {
      this.records.length = 0;
      this.head = 0;
    } else if (this.head >= 4096) {
      // Under constant load the list never empties, so drop the released records in batches.
      this.records = this.records.slice(this.head);
      this.head = 0;
    }
  }

  /**
   * Returns the ephemeral nodes to delete when a session closes. The close is applied after the outstanding
   * transactions, so their creates and deletes are replayed over the tree's list.
   *
   * @apache server.PrepRequestProcessor#pRequest2Txn
   * @lab 12.5
   */
  ephemerals(owner: SessionId): string[] {
    const paths = new PathSet(this.tree.ephemerals(owner));
    for (let i = this.head; i < this.records.length; i++) {
      const record = this.records[i] as ChangeRecord;
      if (!record.exists) paths.delete(record.path);
      else if (record.ephemeralOwner === owner) paths.add(record.path);
    }
    return [...paths];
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

  /**
   * Removes the records added since `decide` was called, newest first, and restores those that they displaced.
   *
   * @lab 12.2 helper
   */
  private rollback(): void {
    for (let i = this.replaced.length - 1; i >= 0; i--) {
      const { path } = this.records.pop() as ChangeRecord;
      const before = this.replaced[i];
      if (before === undefined) this.newest.delete(path);
      else this.newest.set(path, before);
    }
    this.replaced.length = 0;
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

/** @lab 12.2 helper */
const errorTxn = (err: ErrorCode): TxnBody => ({ type: OpCode.error, record: { err } });
