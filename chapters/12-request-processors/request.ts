/**
 * A request on its way through the processors, and what the processors know of whoever sent it.
 */

import type { Buffer } from 'node:buffer';
import type { Watcher } from '#02-watch/watch-manager.js';
import { type Identities, NO_IDENTITIES } from '#03-acl/access-control.js';
import type { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import type { RequestOrder } from '#12-request-processors/request-order.js';

/** Where a request came from and its reply goes: a client's connection. */
export interface Requester extends Watcher {
  readonly order: RequestOrder<Request>;
  /** The connection is closed: nobody reads an answer, and no watch may be set. */
  readonly isClosed: boolean;
  /** How many of its requests wait before the first processor. */
  throttledCount: number;

  /** Begins a reply. Its body, if any, goes into the archive; then comes `endReply`. */
  beginReply(xid: number): BinaryOutputArchive;
  /** Ends the reply that was begun. With an error, what was written as its body is dropped. */
  endReply(zxid: Zxid, error: ErrorCode): void;

  /** The reply to a request was written, when this was the last transaction: for those who look after the server. */
  onReplied(request: Request, lastZxid: Zxid): void;

  /** The session that was asked for is durable. */
  finishSessionInit(session: Session): void;
  /** Sends what is written, then closes. */
  closeAfterReplies(): void;
  /** Closes at once, without an answer. */
  close(): void;
}

export interface Request {
  /** Null for what the server asks of itself, such as closing an expired session. */
  readonly requester: Requester | null;
  readonly session: Session;
  /** What the client had proved to be when it asked. */
  readonly identities: Identities;
  readonly xid: number;
  readonly operation: Operation;
  /** The decoded body, of the type that the operation's `decode` gives. */
  readonly record: unknown;
  /** The server that the client speaks to, by its id: in an ensemble, a session belongs to one of them at a time. */
  readonly owner: bigint;
  /** The request as the client has sent it, on a server that leaves the decision to another one; null elsewhere. */
  readonly raw: RawRequest | null;
  /** When it was read, in monotonic milliseconds. */
  readonly receivedMs: number;
  /** The length of its frame, if that makes it a large one; 0 otherwise. */
  readonly largeBytes: number;
  /** Its share of the connection's reply budget, released when it is answered. */
  readonly reservation?: Reservation | null;

  /** Its answer has to wait for something else than the requests before it: a write for its transaction. */
  readonly awaitsCommit: boolean;
  /** Set by the first processor, for writes: what will be done, or that it failed. */
  txn: Transaction | null;
}

/** What a server asks of itself: nobody waits for an answer. */
export function createInternalRequest(
  fields: Pick<Request, 'owner' | 'receivedMs' | 'session' | 'operation' | 'record'>,
): Request {
  const withoutClient = { requester: null, identities: NO_IDENTITIES, raw: null } as const;
  return { ...fields, ...withoutClient, xid: 0, largeBytes: 0, awaitsCommit: true, txn: null };
}

export interface Reservation {
  /** For a read that has to wait: the estimated length of its reply. */
  readonly replyBytes: number;
  /** For a write: how much it can lengthen the reply to a later read. */
  readonly listGrowthBytes: number;
}

export interface RawRequest {
  readonly opcode: number;
  readonly body: Buffer;
}
