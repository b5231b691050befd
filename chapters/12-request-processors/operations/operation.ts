/**
 * The description of one opcode. The request processors are generic, and get all opcode-specific behavior from here.
 *
 * A read is answered from the tree. A write is turned into a transaction (`prepare`), which is made durable and applied
 * to the tree (`applyTxn`). Its reply is built from the result.
 */

import type { TxnResult } from '#01-data-model/apply-txn.js';
import type { Watcher } from '#02-watch/watch-manager.js';
import type { Identities } from '#03-acl/access-control.js';
import type { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { PrimaryState, ReplicaState } from '#12-request-processors/operations/replica-state.js';

export type Operation = ReadOperation | WriteOperation;

/** The client that sent a request. */
export interface ClientContext {
  readonly session: Session;
  /** The client's authenticated identities when the request arrived. */
  readonly identities: Identities;
  /** Receives the events of any watch that the request sets. */
  readonly watcher: Watcher;
}

/** @typeParam R the decoded request body */
export interface ReadOperation<R = unknown> {
  readonly kind: 'read';
  readonly opcode: number;
  /** If set, the connection is closed after the reply. */
  readonly session?: 'ends';
  /** The xid of the reply, if it differs from the request's. */
  readonly replyXid?: number;
  /** Exempt from failing with ThrottledOp. */
  readonly isNeverThrottled?: true;
  /** Waits until this server has applied everything that the leader had committed when it received the request. */
  readonly awaitsLeader?: true;
  /** @throws {ArchiveError} if the body is malformed */
  decode(archive: BinaryInputArchive): unknown;
  /**
   * Runs before the reply is started, so that any watch events it causes precede the reply.
   *
   * @throws {KeeperException} if the request fails; its effects so far are not undone
   */
  beforeReply?(state: ReplicaState, record: R, client: ClientContext): void;
  /**
   * Writes the reply body.
   *
   * @throws {KeeperException} if the request fails; the partial body is discarded
   */
  writeReply(state: ReplicaState, record: R, reply: BinaryOutputArchive, client: ClientContext): void;
}

/** The context for preparing a write: the server state, the client, and the transaction's zxid and timestamp. */
export interface TxnContext {
  readonly state: PrimaryState;
  readonly session: Session;
  readonly identities: Identities;
  readonly zxid: Zxid;
  readonly timeMs: number;
}

export interface WriteOperation<R = unknown> {
  readonly kind: 'write';
  readonly opcode: number;
  /**
   * Set if the write opens or closes the session. On completion, the connection finishes its handshake or is closed.
   */
  readonly session?: 'begins' | 'ends';
  /** Exempt from failing with ThrottledOp. */
  readonly isNeverThrottled?: true;
  /** @throws {ArchiveError} if the body is malformed */
  decode(archive: BinaryInputArchive): unknown;
  /**
   * Validates the request against the tree and the outstanding changes, adds its change records, and returns its
   * transaction.
   *
   * @throws {KeeperException} if the request fails, in which case its change records are rolled back
   */
  prepare(context: TxnContext, record: R): TxnBody;
  /** Writes the reply body. */
  writeReply(result: TxnResult, reply: BinaryOutputArchive): void;
}
