/** A request as it passes through the request processors, and their view of the client that sent it. */

import type { Buffer } from 'node:buffer';
import type { Watcher } from '#02-watch/watch-manager.js';
import { type Identities, NO_IDENTITIES } from '#03-acl/access-control.js';
import type { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import type { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import type { RequestOrder } from '#12-request-processors/request-order.js';

/** The client connection that sent a request and receives its reply. */
export interface Requester extends Watcher {
  readonly order: RequestOrder<Request>;
  /** Once the connection is closed, replies are discarded and no watch may be set. */
  readonly isClosed: boolean;
  /** The number of its requests in the throttler queue. */
  throttledCount: number;

  /** Starts a reply. The caller writes the body, if any, to the archive and then calls `endReply`. */
  beginReply(xid: number): BinaryOutputArchive;
  /** Finishes the current reply. On an error, any body already written is discarded. */
  endReply(zxid: Zxid, error: ErrorCode): void;

  /** Records monitoring statistics after a reply is written. `lastZxid` is the server's last zxid at that time. */
  onReplied(request: Request, lastZxid: Zxid): void;

  /** Back-pressure. It counts the bytes as unread output until the returned function is called. */
  readonly flow?: { reserveOutput(bytes: number): () => void };

  /** Completes the handshake once the new session is durable. */
  finishSessionInit(session: Session): void;
  /** Sends the pending replies, then closes the connection. */
  closeAfterReplies(): void;
  /** Closes the connection immediately and discards unsent replies. */
  close(): void;
}

export interface Request {
  /** Null for an internal request, such as closing an expired session. */
  readonly requester: Requester | null;
  readonly session: Session;
  /** The client's authenticated identities when the request arrived. */
  readonly identities: Identities;
  readonly xid: number;
  readonly operation: Operation;
  /** The body, as returned by the operation's `decode`. */
  readonly record: unknown;
  /** The ID of the server that the client is connected to. In an ensemble, one server owns a session at a time. */
  readonly owner: bigint;
  /** The undecoded request, on a server that forwards it to the leader. Otherwise null. */
  readonly raw: RawRequest | null;
  /** When the request was read, on the monotonic clock. */
  readonly receivedMs: number;
  /** The frame length if this is a large request, otherwise 0. */
  readonly largeBytes: number;
  /** What the byte budgets count for it. A leader raises this if the transaction turns out to be larger. */
  sizeBytes: number;
  /** Its share of the connection's reply budget, released when it is answered. */
  readonly reservation?: Reservation | null;

  /** Whether the reply waits for more than the earlier requests: a write for its commit, or a sync for the leader. */
  readonly awaitsCommit: boolean;
  /** A write's transaction, which may be an error transaction. Set by PrepRequestProcessor. */
  txn: Transaction | null;
}

/** Creates a request that originates in the server and gets no reply. */
export function createInternalRequest(
  fields: Pick<Request, 'owner' | 'receivedMs' | 'session' | 'operation' | 'record'>,
): Request {
  const withoutClient = { requester: null, identities: NO_IDENTITIES, raw: null } as const;
  return { ...fields, ...withoutClient, xid: 0, largeBytes: 0, sizeBytes: 0, awaitsCommit: true, txn: null };
}

/** A forwarded request carries a copy of its client's identities, which can be much longer than its body. */
export function forwardedSizeBytes(bodyBytes: number, identities: Identities): number {
  let sizeBytes = bodyBytes;
  for (const { id } of identities) sizeBytes += id?.length ?? 0;
  return sizeBytes;
}

/** The objects that a step of a multi becomes. On the wire, it can be as short as 18 bytes. */
const STEP_OVERHEAD_BYTES = 512;

/** Each `auth` entry of an ACL becomes such an object for each of the client's identities. */
const ACL_ENTRY_BYTES = 100;
const NO_ACL: readonly ACL[] = [];

/** What the byte budgets add for a decoded request that grows when it is prepared. */
export function overheadBytes(record: unknown, identities: Identities): number {
  if (Array.isArray(record))
    return record.reduce((sum, step) => sum + STEP_OVERHEAD_BYTES + overheadBytes(step.record, identities), 0);
  let authCount = 0;
  for (const { id } of (record as { acl?: ACL[] | null } | null)?.acl ?? NO_ACL) if (id.scheme === 'auth') authCount++;
  return authCount === 0 ? 0 : authCount * forwardedSizeBytes(ACL_ENTRY_BYTES * identities.length, identities);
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
