/**
 * All that an ensemble has committed, in order, and what each node held at each moment: what somebody would know who was
 * always there. Servers and clients are judged by it.
 */
import type { Buffer } from 'node:buffer';
import { DataTree } from '#01-data-model/data-tree.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { applyTransaction as applyTo, type TreeAndSessions } from '#32-storage/database.js';

/** A node from a transaction on, until the next one that changes it. */
export interface NodeState {
  readonly zxid: Zxid;
  /** Undefined: there is no such node. */
  readonly data: Buffer | null | undefined;
}

export class CommittedHistory {
  private readonly transactions: Transaction[] = [];
  private readonly indexByZxid = new Map<Zxid, number>([[NO_ZXID, -1]]);
  private readonly nodeStates = new Map<string, NodeState[]>();
  private readonly data: TreeAndSessions;

  constructor() {
    const tree = DataTree.fresh({ extendedTypes: false });
    const recordState = (path: string, zxid: Zxid): void => {
      const state = { zxid, data: tree.get(path)?.data };
      const versions = this.nodeStates.get(path);
      if (versions) versions.push(state);
      else this.nodeStates.set(path, [state]);
    };
    tree.listener = { nodeCreated: recordState, nodeDeleted: recordState, dataChanged: recordState };
    this.data = { tree, sessionTimeoutsMs: new Map() };
  }

  get length(): number {
    return this.transactions.length;
  }

  /** The number of the last transaction. */
  get lastZxid(): Zxid {
    return this.transactions.at(-1)?.header.zxid ?? NO_ZXID;
  }

  [Symbol.iterator](): Iterator<Transaction> {
    return this.transactions.values();
  }

  has(zxid: Zxid): boolean {
    return this.indexByZxid.has(zxid);
  }

  /** Null when no such transaction was committed. */
  at(zxid: Zxid): Transaction | null {
    return this.transactions[this.indexByZxid.get(zxid) ?? -1] ?? null;
  }

  /** The number of the one before it. */
  previousZxid(zxid: Zxid): Zxid {
    return this.transactions[(this.indexByZxid.get(zxid) ?? 0) - 1]?.header.zxid ?? NO_ZXID;
  }

  add({ zxid, bytes }: LoggedTxn): void {
    const transaction = decodeTransaction(bytes);
    this.indexByZxid.set(zxid, this.transactions.length);
    this.transactions.push(transaction);
    applyTo(this.data, transaction);
  }

  /** What a node was when a transaction had just taken effect; null before it was created first. */
  nodeAt(path: string, zxid: Zxid): NodeState | null {
    return this.nodeStates.get(path)?.findLast((state) => state.zxid <= zxid) ?? null;
  }

  /** When a node was changed next after a transaction; null when it never was. */
  nextChangeZxid(path: string, afterZxid: Zxid): Zxid | null {
    return this.nodeStates.get(path)?.find((state) => state.zxid > afterZxid)?.zxid ?? null;
  }
}
