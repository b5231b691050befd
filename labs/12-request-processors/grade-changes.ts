/** A wrapper around `OutstandingChanges` for the unit checks, which records each call for the failure report. */
import { Buffer } from 'node:buffer';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { PathMap } from '#01-data-model/path-map.js';
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type SessionId, sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { type ChangeRecord, newRecord } from '#12-request-processors/change-record.js';
import { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';
import type { Attempt } from '../runner/checks/attempt.js';

export const ALICE = sessionId(0x100000000000001n);
export const BOB = sessionId(0x100000000000002n);

/** A transaction's effect on one node. */
export interface Change {
  readonly path: string;
  readonly version?: number;
  readonly owner?: SessionId;
  /** Default: true. */
  readonly exists?: boolean;
}

/** An arbitrary successful transaction. */
export const SUCCESS_TXN: TxnBody = { type: OpCode.check, record: { path: '/', version: 0 } };

export const errorTxn = (err: ErrorCode): TxnBody => ({ type: OpCode.error, record: { err } });

/** The tree initially contains /payout. */
export class ChangesUnderTest {
  readonly changes: OutstandingChanges;
  readonly tree = DataTree.fresh({ extendedTypes: false, digest: false });
  private readonly attempt: Attempt;
  private lastZxid = 0;

  constructor(attempt: Attempt) {
    this.attempt = attempt;
    this.changes = new OutstandingChanges(this.tree);
    this.createInTree('/payout');
  }

  /** Creates a node directly in the tree, without a change record. */
  createInTree(path: string, owner: SessionId = NO_SESSION): void {
    this.attempt.record(`the tree contains ${path}${formatOwner(owner)}`);
    this.tree.createNode(path, Buffer.alloc(0), null, newStat(zxid(0n), 0, owner), -1);
  }

  /** Prepares a successful request with these records. */
  prepare(...changes: Change[]): Zxid {
    this.decide(changes);
    return zxid(BigInt(this.lastZxid));
  }

  /** Adds the records of one new transaction, without `decide`, which is a later gap. */
  add(...changes: Change[]): Zxid {
    const txnZxid = this.next();
    for (const change of changes) this.addOne(txnZxid, change);
    return txnZxid;
  }

  addOne(txnZxid: Zxid, { path, version = 0, owner = NO_SESSION, exists = true }: Change): void {
    const description = exists ? `version ${version}${formatOwner(owner)}` : 'deleted';
    this.attempt.record(`add(${path} after transaction ${txnZxid}: ${description})`);
    const record: ChangeRecord = newRecord(txnZxid, Number(txnZxid) * 1000, path, null, null, owner);
    record.version = version;
    record.exists = exists;
    this.changes.add(record);
  }

  /** @param errorCode the error code to fail with, or null to succeed */
  decide(changes: readonly Change[], errorCode: ErrorCode | null = null): TxnBody {
    const txnZxid = this.next();
    const adds = changes.length === 0 ? 'adds no records' : `first adds the records of transaction ${txnZxid}:`;
    this.attempt.record(`decide(a request that ${formatOutcome(errorCode)}), which ${adds}`);
    return this.changes.decide(() => {
      for (const change of changes) this.addOne(txnZxid, change);
      return succeedOrThrow(errorCode);
    });
  }

  /** @param steps for each step, its records or the error code that it fails with */
  decideSteps(steps: readonly (readonly Change[] | ErrorCode)[]): TxnBody[] {
    const txnZxid = this.next();
    const names = steps.map(
      (step, index) => `step ${index + 1} ${formatOutcome(typeof step === 'number' ? step : null)}`,
    );
    this.attempt.record(`decide(a multi: decideSteps(${names.join(', ')}))`);
    let bodies: TxnBody[] = [];
    this.changes.decide(() => {
      bodies = this.changes.decideSteps(steps, (step) => {
        if (typeof step === 'number') return succeedOrThrow(step);
        for (const change of step) this.addOne(txnZxid, change);
        return SUCCESS_TXN;
      });
      return SUCCESS_TXN;
    });
    return bodies;
  }

  applied(txnZxid: Zxid): void {
    this.attempt.record(`applied(${txnZxid})`);
    this.changes.applied(txnZxid);
  }

  /** Creates and deletes `count` nodes, each of another session, while always keeping one transaction outstanding. */
  runWithoutIdling(count: number): void {
    this.attempt.record(
      `${count} times: a request adds /f<i> and fails, a transaction creates /n<i>, and the next deletes it; ` +
        'each transaction is applied after the next one is prepared',
    );
    for (let i = 1; i <= 2 * count; i++) {
      const txnZxid = this.next();
      const node = Math.ceil(i / 2);
      const record = newRecord(txnZxid, Number(txnZxid) * 1000, `/n${node}`, null, null, sessionId(BigInt(node)));
      record.exists = i % 2 === 1;
      if (record.exists) {
        this.changes.decide(() => {
          this.changes.add(newRecord(txnZxid, Number(txnZxid) * 1000, `/f${i}`, null, null, NO_SESSION));
          throw KeeperException.of(ErrorCode.NoAuth);
        });
      }
      this.changes.decide(() => {
        this.changes.add(record);
        return SUCCESS_TXN;
      });
      this.changes.applied(zxid(txnZxid - 1n));
    }
  }

  // ------------------------------------------------------------------------------------------ assertions

  /** @param expected for each step, `done` or an error code */
  expectSteps(bodies: readonly TxnBody[], ...expected: ('done' | ErrorCode)[]): void {
    const actual = bodies.map((body) => (body.type === OpCode.error ? errorCodeName(body.record.err) : 'done'));
    const names = expected.map((each) => (each === 'done' ? each : errorCodeName(each)));
    if (actual.join() !== names.join())
      this.attempt.fail(names.join('; '), actual.join('; '), 'the transactions of the steps');
  }

  /** @param version null if the node must not be found */
  expectFound(path: string, version: number | null): void {
    const record = this.changes.find(path);
    const text = (found: number | null | undefined): string => (found == null ? 'no node' : `version ${found}`);
    const actual = record === undefined ? null : record.version;
    if (actual !== version) this.attempt.fail(text(version), text(actual), `find('${path}')`);
  }

  /**
   * The number of records and map entries reachable from the object, whatever its fields are, or the size of its
   * largest array or set if that is higher.
   */
  get retainedCount(): number {
    const seen = new Set<unknown>([this.tree]);
    const stack: unknown[] = [this.changes];
    let count = 0;
    let largestSize = 0;
    for (let each = stack.pop(); each !== undefined; each = stack.pop()) {
      if (typeof each !== 'object' || each === null || seen.has(each)) continue;
      seen.add(each);
      if ('czxid' in each && 'zxid' in each) count++;
      if (each instanceof Map || each instanceof PathMap) count += each.size;
      if (Array.isArray(each)) largestSize = Math.max(largestSize, each.length);
      if (each instanceof Set) largestSize = Math.max(largestSize, each.size);
      const items = each instanceof Map || each instanceof Set ? each.values() : Object.values(each);
      for (const item of items) stack.push(item ?? null);
    }
    return Math.max(count, largestSize);
  }

  private next(): Zxid {
    return zxid(BigInt(++this.lastZxid));
  }
}

const formatOwner = (owner: SessionId): string =>
  owner === NO_SESSION ? '' : `, owned by ${owner === ALICE ? 'alice' : 'bob'}`;

const formatOutcome = (errorCode: ErrorCode | null): string =>
  errorCode === null ? 'succeeds' : `fails with ${errorCodeName(errorCode)}`;

function succeedOrThrow(errorCode: ErrorCode | null): TxnBody {
  if (errorCode === null) return SUCCESS_TXN;
  throw KeeperException.of(errorCode);
}

export { ErrorCode };
