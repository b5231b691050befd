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
   * Sends the queued requests in call order, without waiting for replies. Zoowalk only: it skips canceled requests, and
   * stops while the socket is congested, which leaves the rest where their outcome is certain if the connection breaks.
   *
   * @lab 10.1
   */
  send(socket: RequestSocket): void {
    while (this.unsent.length > 0 && !socket.isCongested) {
      const packet = this.unsent.shift() as Packet;
      if (!packet.isCanceled) this.transmit(socket, packet);
    }
  }

  /**
   * Sends one request under the next xid. It then stays in `sent` even if its caller cancels it, because the server
   * will still reply.
   *
   * @lab 10.1
   */
  private transmit(socket: RequestSocket, packet: Packet): void {
    this.xid = nextXid(this.xid);
    packet.xid = this.xid;
    try {
      socket.send(packet);
    } catch (error) {
      // An argument could not be serialized. Nothing was sent and no reply will come, so only this call fails.
      packet.failWith(error instanceof Error ? error : new Error(String(error)));
      this.deliveries.settle(packet);
      return;
    }
    this.sent.push(packet);
  }

  /**
   * Completes the oldest in-flight request. The server replies in request order, so the xid serves only as a check.
   * @returns the request that the reply belongs to
   * @throws {ProtocolError} if the xid is not that of the oldest request
   * @throws {ArchiveError} if the reply cannot be deserialized
   * @lab 10.2
   */
  receive(header: ReplyHeader, archive: BinaryInputArchive): Packet {
    const packet = this.sent.peek();
    if (packet?.xid !== header.xid) {
      const expected = packet ? `expected xid ${packet.xid}` : 'no request is outstanding';
      throw new ProtocolError(`received a reply with xid ${header.xid}, but ${expected}`);
    }
    // Decode first. If that throws, the request is still in flight, and fails when the client closes the connection.
    packet.receive(header.err, archive, this.watches);
    // A zxid of 0 or less means that the reply carries none.
    if (header.zxid > NO_ZXID) this.lastZxidSeen = header.zxid;
    this.sent.shift();
    this.deliveries.settle(packet);
    return packet;
  }

  /**
   * Fails every call that has no reply yet, in call order, after the loss of the connection or the session. The unsent
   * ones fail too, so that none of them runs on the next connection after an earlier call that may have been lost.
   *
   * @lab 10.3
   */
  fail(code: ErrorCode): void {
    for (const queue of [this.sent, this.unsent]) {
      for (let packet = queue.shift(); packet; packet = queue.shift()) this.failOne(packet, code);
    }
  }

  /**
   * Fails only the request whose reply was expected next, if there is one, with `detail` as its specific reason.
   *
   * @lab 10.3
   */
  failNext(code: ErrorCode, detail: string): void {
    const packet = this.sent.shift();
    if (packet) this.failOne(packet, code, detail);
  }

  /** @lab 10.3 helper */
  private failOne(packet: Packet, code: ErrorCode, detail?: string): void {
    packet.fail(code, detail);
    this.deliveries.settle(packet);
  }

  /**
   * Sets the watches again on a new connection, ahead of any queued request. Each SetWatches request carries the zxid
   * up to which the client has received its events, and the server fires the watches on nodes that have changed since.
   *
   * Zoowalk only: after an interrupted restore, the next one starts from the same zxid, so that no change is missed.
   *
   * @lab 10.4
   */
  restoreWatches(socket: RequestSocket): void {
    // The replies to an interrupted restore advanced lastZxidSeen, but did not cover the watches in its later batches.
    const relativeZxid = this.restoreFromZxid ?? this.lastZxidSeen;
    const batches = [...setWatchesBatches(this.watches, relativeZxid)];
    this.restoreFromZxid = batches.length > 0 ? relativeZxid : null;
    // Replies arrive in order, so the reply to the last batch confirms all of them.
    const onRestored = (): void => {
      this.restoreFromZxid = null;
    };
    for (const batch of batches) {
      const request = { ...batch, operation: 'setWatches', readReply: noop };
      this.transmit(socket, new Packet<unknown>(request, batch === batches.at(-1) ? onRestored : noop, noop));
    }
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
