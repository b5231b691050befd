/**
 * Every transaction that an ensemble has committed, in order, and the state of each znode after each one. The checkers
 * compare servers and clients against this global view.
 */
import type { Buffer } from 'node:buffer';
import { DataTree } from '#01-data-model/data-tree.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';

/** The state of a znode from one transaction until the next one that changes it. */
export interface NodeState {
  readonly zxid: Zxid;
  /** Undefined if the znode does not exist. */
  readonly data: Buffer | null | undefined;
}

/** In place of a path, this names the list of the znode's children. */
export const childrenKey = (path: string): string => `children of ${path}`;

export class CommittedHistory {
  /** The header of the transaction that closed each session. */
  readonly closes = new Map<SessionId, Transaction['header']>();
  private readonly transactions: Transaction[] = [];
  private readonly indexByZxid = new Map<Zxid, number>([[NO_ZXID, -1]]);
  private readonly nodeStates = new Map<string, NodeState[]>();
  private readonly data: TreeAndSessions;

  constructor() {
    const tree = DataTree.fresh({ extendedTypes: true });
    const recordState = (path: string, zxid: Zxid): void => {
      const state = { zxid, data: tree.get(path)?.data };
      const versions = this.nodeStates.get(path);
      if (versions) versions.push(state);
      else this.nodeStates.set(path, [state]);
    };
    const recordWithParent = (path: string, zxid: Zxid): void => {
      for (const key of [path, childrenKey(parentPath(path) || '/')]) recordState(key, zxid);
    };
    tree.listener = { nodeCreated: recordWithParent, nodeDeleted: recordWithParent, dataChanged: recordState };
    this.data = { tree, sessionTimeoutsMs: new Map() };
  }

  get length(): number {
    return this.transactions.length;
  }

  /** The zxid of the last transaction. */
  get lastZxid(): Zxid {
    return this.transactions.at(-1)?.header.zxid ?? NO_ZXID;
  }

  [Symbol.iterator](): Iterator<Transaction> {
    return this.transactions.values();
  }

  /** Whether a session's creation has been committed, and its close has not. */
  isOpen(session: SessionId): boolean {
    return this.data.sessionTimeoutsMs.has(session);
  }

  has(zxid: Zxid): boolean {
    return this.indexByZxid.has(zxid);
  }

  /** Null when no such transaction was committed. */
  at(zxid: Zxid): Transaction | null {
    return this.transactions[this.indexByZxid.get(zxid) ?? -1] ?? null;
  }

  /** The zxid of the preceding transaction. */
  previousZxid(zxid: Zxid): Zxid {
    return this.transactions[(this.indexByZxid.get(zxid) ?? 0) - 1]?.header.zxid ?? NO_ZXID;
  }

  add({ zxid, bytes }: LoggedTxn): void {
    const transaction = decodeTransaction(bytes);
    this.indexByZxid.set(zxid, this.transactions.length);
    this.transactions.push(transaction);
    if (transaction.body.type === OpCode.closeSession) this.closes.set(transaction.header.clientId, transaction.header);
    applyTransaction(this.data, transaction);
  }

  /** The state of a znode right after a transaction; null before the znode was first created. */
  nodeAt(path: string, zxid: Zxid): NodeState | null {
    return this.nodeStates.get(path)?.findLast((state) => state.zxid <= zxid) ?? null;
  }

  /** The zxid of the first change to a znode after a transaction; null if there is none. */
  nextChangeZxid(path: string, afterZxid: Zxid): Zxid | null {
    return this.nodeStates.get(path)?.find((state) => state.zxid > afterZxid)?.zxid ?? null;
  }
}
