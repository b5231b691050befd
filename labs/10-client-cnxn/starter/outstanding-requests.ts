/**
 * The client's request pipeline. Requests are sent in call order without waiting for replies. The server replies in the
 * same order, so each reply belongs to the oldest in-flight request.
 *
 *     add → unsent → send → sent → receive → the caller
 *              \              \
 *               `--- fail -----`→ an error whose outcome is notDone or unknown
 *
 * The connection can be lost at any moment. A request that was sent is never resent, because the server may have
 * applied it, and only the caller knows whether it is safe to retry. Watch events must not be lost, however. After a
 * reconnect, the client tells the server the zxid up to which its watches are current, and the server fires them for
 * any later change.
 *
 * Invariants:
 * - Each call is settled exactly once.
 * - A reply is delivered only after all earlier calls have been settled.
 * - A change made between two connections still fires its watch.
 *
 * @apache ClientCnxn.SendThread
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).

import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ReplyHeader } from '#05-jute/records/proto.js';
import type { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import type { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import { Packet } from '#10-client-cnxn/requests/client-request.js';
import type { ClientWatchRegistry } from '#10-client-cnxn/watches/client-watch-registry.js';
import { setWatchesBatches } from '#10-client-cnxn/watches/set-watches-batches.js';
import { Fifo } from '#runtime/fifo.js';

/** The part of the socket that the pipeline uses. */
export interface RequestSocket {
  /** Back-pressure: the send buffer is full because the server is not reading, so no more should be sent. */
  readonly isCongested: boolean;
  /** @throws whatever the packet throws during serialization, in which case nothing is sent */
  send(packet: Packet): void;
}

export class OutstandingRequests {
  /** The latest zxid seen in a reply. A server that has not yet applied it refuses the client's connection. */
  lastZxidSeen: Zxid = NO_ZXID;
  /** While watches are being restored, the zxid up to which all of them are current. Otherwise null. */
  private restoreFromZxid: Zxid | null = null;
  private readonly unsent = new Fifo<Packet>();
  /** The in-flight requests, oldest first. */
  private readonly sent = new Fifo<Packet>();
  /** The most recently assigned xid. */
  private xid = 0;
  private readonly watches: ClientWatchRegistry;
  private readonly deliveries: DeliveryQueue;

  constructor(watches: ClientWatchRegistry, deliveries: DeliveryQueue) {
    this.watches = watches;
    this.deliveries = deliveries;
  }

  get hasUnsent(): boolean {
    return this.unsent.length > 0;
  }

  get hasInFlight(): boolean {
    return this.sent.length > 0;
  }

  add(packet: Packet): void {
    this.unsent.push(packet);
  }

  /**
   * Sends as many queued requests as it can, in call order, without waiting for replies. It never passes one to a
   * congested socket, and never sends a request that its caller has canceled.
   *
   * @lab 10.1
   */
  send(socket: RequestSocket): void {
    throw new Error('lab 10.1 is not written yet: OutstandingRequests.send');
  }

  /**
   * Sends one request under the xid that follows `this.xid` (see `nextXid`). From then on the request is in flight
   * until it gets its reply or fails, even if its caller cancels it.
   *
   * If the socket throws, nothing was sent: the caller passed an argument that cannot be serialized, such as an invalid
   * number. That call fails with the thrown error, and other calls are unaffected.
   *
   * @lab 10.1
   */
  private transmit(socket: RequestSocket, packet: Packet): void {
    throw new Error('lab 10.1 is not written yet: OutstandingRequests.transmit');
  }

  /**
   * Processes a reply, and gives the caller its result through `deliveries`. A correct server replies to every request,
   * in request order. `lastZxidSeen` reflects every accepted reply that carries a zxid, whatever its result.
   * @param header a `zxid` of 0 or less means that the reply carries no zxid
   * @returns the request that the reply belongs to
   * @throws {ProtocolError} if a correct server could not have sent this reply next
   * @throws {ArchiveError} if the reply cannot be deserialized. After either error, no state has changed, and the
   * client closes the connection.
   * @lab 10.2
   */
  receive(header: ReplyHeader, archive: BinaryInputArchive): Packet {
    throw new Error('lab 10.2 is not written yet: OutstandingRequests.receive');
  }

  /**
   * Handles the loss of the connection or the session, after which no more replies will arrive. Every call that has no
   * reply yet fails with `code`, in call order, and none of them is sent on a later connection.
   *
   * @lab 10.3
   */
  fail(code: ErrorCode): void {
    throw new Error('lab 10.3 is not written yet: OutstandingRequests.fail');
  }

  /**
   * Fails only the request whose reply was expected next, if there is one, with `detail` as its specific reason.
   *
   * @lab 10.3
   */
  failNext(code: ErrorCode, detail: string): void {
    throw new Error('lab 10.3 is not written yet: OutstandingRequests.failNext');
  }

  /**
   * Restores the watches on a new connection. The requests from `setWatchesBatches` must all be sent before any queued
   * request, even if they congest the socket. They are in flight like any others: they have xids, and their replies go
   * through `receive`. The server handles each by setting its watches, and by firing those on nodes that changed after
   * the zxid in the request.
   *
   * No change may be missed, however often the connection is lost, and at whatever moment. A reply with zxid z shows
   * that the client has received the events up to z, but only for the watches that the server had by then set on that
   * connection.
   *
   * Nor may old changes fire watches needlessly. The zxid is never lower than `lastZxidSeen` was at the end of the last
   * connection that had no SetWatches request left unanswered.
   *
   * @lab 10.4
   */
  restoreWatches(socket: RequestSocket): void {
    throw new Error('lab 10.4 is not written yet: OutstandingRequests.restoreWatches');
  }
}

/**
 * Numbers requests as Apache does: from 1, wrapping to 1 before the largest 32-bit integer. Values below 1 are
 * reserved.
 */
export function nextXid(xid: number): number {
  return xid >= 2 ** 31 - 2 ? 1 : xid + 1;
}

const noop = (): void => {};
