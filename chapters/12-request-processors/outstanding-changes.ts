/**
 * Between the moment a transaction is decided and the moment it is in the tree, the next requests must already see
 * what it will have done: two clients that set version 3 at the same time can't both succeed. So the first processor
 * decides on the tree *plus* these records, one for each node that a transaction under way touches. The last processor
 * says what has arrived in the tree.
 *
 * Invariants: records stand in the order of their zxids; by path one finds the newest; what was refused has left no
 * record.
 *
 * @apache server.ZooKeeperServer#outstandingChanges
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { type AdHash, DIGEST_VERSION, nodeDigest } from '#01-data-model/digest/tree-digest.js';
import { PathMap } from '#01-data-model/path-map.js';
import type { TxnDigest } from '#05-jute/records/txn.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/txn.js';
import { type ChangeRecord, nextRecord, recordFromTree } from '#12-request-processors/change-record.js';

export { type ChangeRecord, newRecord, nextRecord } from '#12-request-processors/change-record.js';

export class OutstandingChanges {
  private readonly tree: DataTree;
  /** Oldest first. Those before `head` are in the tree already. */
  private records: ChangeRecord[] = [];
  private head = 0;
  /** By path. */
  private readonly newest = new PathMap<ChangeRecord>();
  /** What stood in `newest` before each record of the request that is being decided; undefined: nothing. */
  private replaced: (ChangeRecord | undefined)[] = [];

  /** The digest of the tree after all that is under way; null when digests are switched off. */
  private readonly digestSum: AdHash | null;

  constructor(tree: DataTree) {
    this.tree = tree;
    this.digestSum = tree.digest?.copySum() ?? null;
  }

  /**
   * The node as the next transaction will find it: as the newest record of its path says, or else as it is in the tree. The
   * caller changes nothing in it: `nextRecord` makes a copy to be changed.
   * @returns undefined when there will be no such node, be it that a transaction under way deletes it
   * @apache server.PrepRequestProcessor#getRecordForPath
   * @lab 12.1
   */
  find(path: string): Readonly<ChangeRecord> | undefined {
    const record = this.newest.get(path);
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
   * Notes what the request that is being decided does to a node. From now on `find` gives this record, until there is a
   * newer one, or the transaction is in the tree.
   * @lab 12.1
   */
  add(record: ChangeRecord): void {
    this.replaced.push(this.newest.get(record.path));
    this.records.push(record);
    this.newest.set(record.path, record);
  }

  /**
   * Notes that a child of the node comes (1) or goes (-1). The `cversion` counts the children that came: the next sequence
   * number is made of it. It has 32 bits, and wraps. The `pzxid` is that of this transaction.
   *
   * A multi may bring many children to one node. Its own record of the parent may be changed, since all its records stay
   * or go together; one of an earlier transaction never.
   * @param parent as `require` gives it
   * @lab 12.1
   */
  addToChildCount(parent: Readonly<ChangeRecord>, zxid: Zxid, difference: 1 | -1): void {
    const isSameTxn = parent.zxid === zxid;
    const record = isSameTxn ? (parent as ChangeRecord) : nextRecord(parent, zxid);
    record.childCount += difference;
    if (difference === 1) record.cversion = (record.cversion + 1) | 0;
    record.pzxid = zxid;
    if (!isSameTxn) this.add(record);
  }

  /**
   * Decides one request, which either adds its records, or leaves none: when `prepare` throws a KeeperException, all that
   * it has added is taken back, so that the next request finds what it would have found without this one. What it costs must
   * not depend on how many are under way.
   * @param prepare checks the request, adds its records, and returns its transaction
   * @returns the transaction of `prepare`; when it throws a KeeperException, an `error` transaction with that code
   * @throws whatever else `prepare` throws
   * @apache server.PrepRequestProcessor#pRequest
   * @lab 12.2
   */
  decide(prepare: () => TxnBody): TxnBody {
    // To set the length to 0 would give the memory back as well, and ask for it again at once.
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
   * Decides the steps of a multi, within `decide`: all of them, or none. Each step is prepared on top of those before it.
   * When one fails, the records of all steps are taken back, and no more are prepared.
   * @param prepare the same for one step
   * @returns a transaction for each step. When one fails: its own is an `error` with its code, those before it stay as they
   * are (what applies a multi that has an error in it does none of them), and those after it are `error` with
   * RuntimeInconsistency
   * @throws whatever else `prepare` throws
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
        bodies.push(errorTxn(error.code));
        while (bodies.length < steps.length) bodies.push(errorTxn(ErrorCode.RuntimeInconsistency));
        break;
      }
    }
    return bodies;
  }

  /**
   * Transactions up to `zxid` are in the tree now: their records have done their work. Where a later transaction has a
   * newer record, that one stays. Called for each transaction: what it costs must not depend on how many are under way, and
   * what is kept must not grow with how many have gone by, even if some are under way all the time.
   * @apache server.FinalRequestProcessor#processRequest
   * @lab 12.4
   */
  applied(zxid: Zxid): void {
    while (this.head < this.records.length) {
      const record = this.records[this.head] as ChangeRecord;
      if (record.zxid > zxid) break;
      this.head++;
      if (this.newest.get(record.path) === record) this.newest.delete(record.path);
    }
    if (this.head === this.records.length) {
      this.records.length = 0;
      this.head = 0;
    } else if (this.head >= 4096) {
      this.records = this.records.slice(this.head);
      this.head = 0;
    }
  }

  /**
   * The ephemeral nodes that a session will own once all that is under way is done: what goes with the session when it
   * ends.
   * @returns paths, each once; their order is free
   * @apache server.PrepRequestProcessor#pRequest2Txn
   * @lab 12.5
   */
  ephemerals(owner: SessionId): string[] {
    const paths = new Set(this.tree.ephemerals(owner));
    for (let i = this.head; i < this.records.length; i++) {
      const record = this.records[i] as ChangeRecord;
      if (!record.exists) paths.delete(record.path);
      else if (record.ephemeralOwner === owner) paths.add(record.path);
    }
    return [...paths];
  }

  /**
   * The digest of the tree after the transaction that was decided last. To be asked for once after each that did not fail.
   * @returns null when digests are switched off
   */
  digestAfter(zxid: Zxid): TxnDigest | null {
    const { records, digestSum } = this;
    // Backwards: of several records of one node, the last one says how it will be.
    for (let i = records.length - 1; i >= this.head; i--) {
      const record = records[i] as ChangeRecord;
      if (record.zxid !== zxid) break;
      // Only once for each node: a multi may write one of them thousands of times.
      const before = digestSum !== null && record.isLast ? recordBeforeTxn(record) : null;
      // With digests or without: else a node that is written without a break would keep its whole past.
      record.previous = null;
      if (digestSum === null || !record.isLast) continue;
      record.digest = record.exists ? nodeDigest(record.path, record.data, record) : 0;
      digestSum.remove(before?.digest ?? 0);
      digestSum.add(record.digest);
    }
    return digestSum === null ? null : { version: DIGEST_VERSION, treeDigest: digestSum.value };
  }

  /** Hands the digests of the nodes that a transaction has changed to the tree, which has them as they are in its records. */
  transferDigests(zxid: Zxid): void {
    if (this.digestSum === null) return;
    for (let i = this.head; i < this.records.length; i++) {
      const record = this.records[i] as ChangeRecord;
      if (record.zxid > zxid) return;
      if (record.exists && record.isLast) this.tree.setPrecalculatedDigest(record.path, record.digest);
    }
  }

  /** How many records there are. */
  get count(): number {
    return this.records.length - this.head;
  }

  /**
   * Takes back what was added since `decide` began.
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
 * What the node was before the transaction of a record: the transaction's own records in between are not the last ones.
 * @returns null: it was not there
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
