/**
 * The client's loop. Requests leave in the order of the calls, many at a time; the server answers in the same order, and
 * each reply finds its request.
 *
 *     add → unsent → send → sent → receive → the caller
 *              \              \
 *               `--- fail -----`→ an error that says: not done, or unknown
 *
 * A connection may break at any moment. What was sent on it is never sent again, since the server may have done it: only the
 * caller can know whether twice is too often. What must not be lost are the changes of which the watches have not heard.
 * So the next server is told up to which change they know everything, and fires them for what came after it.
 *
 * Invariants: each call is settled once; nobody hears of a reply before those that were asked for earlier are settled; no
 * change falls between two connections without its watch being fired.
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

/** Where requests go. */
export interface RequestSocket {
  /** The server does not read, and so much waits for it already that no more is to be sent. */
  readonly isCongested: boolean;
  /** @throws what the packet throws while it is written; nothing is sent then */
  send(packet: Packet): void;
}

export class OutstandingRequests {
  /** The latest change that a reply has told of. A server that does not know it yet refuses the client. */
  lastZxidSeen: Zxid = NO_ZXID;
  /** While the watches are being set again: of all changes up to here they have heard. Otherwise null. */
  private restoreFromZxid: Zxid | null = null;
  private readonly unsent = new Fifo<Packet>();
  /** Without a reply yet. */
  private readonly sent = new Fifo<Packet>();
  /** The number that was given last. */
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
   * Sends what waits, in the order of the calls, until the socket is congested. What its caller has given up is left out.
   * @lab 10.1
   */
  send(socket: RequestSocket): void {
    throw new Error('lab 10.1 is not written yet: OutstandingRequests.send');
  }

  /**
   * Sends one request with the next number, its `xid`. From then on its reply is due.
   *
   * When the socket throws, nothing was sent, and only what the caller gave can be the reason: a number that is none, say.
   * That call fails with the error, and the others go on.
   * @lab 10.1
   */
  private transmit(socket: RequestSocket, packet: Packet): void {
    throw new Error('lab 10.1 is not written yet: OutstandingRequests.transmit');
  }

  /**
   * Takes a reply in, notes the change that it tells of, and lets `deliveries` tell who asked for it. A server answers in the
   * order of the requests.
   * @param header its `zxid` is 0 or less when it tells of no change
   * @returns what it was the reply to
   * @throws {ProtocolError | ArchiveError} when it is not the reply that is due, or can't be read; the request still waits
   * then, and nothing is noted
   * @lab 10.2
   */
  receive(header: ReplyHeader, archive: BinaryInputArchive): Packet {
    throw new Error('lab 10.2 is not written yet: OutstandingRequests.receive');
  }

  /**
   * The connection is gone, or the session: no replies come any more. Every call that has none fails, in the order of the
   * calls, and nothing is left for the next connection. A packet knows by its number whether it was sent.
   * @lab 10.3
   */
  fail(code: ErrorCode): void {
    throw new Error('lab 10.3 is not written yet: OutstandingRequests.fail');
  }

  /**
   * Fails the one whose reply was due, if there is one, for a reason of its own.
   * @lab 10.3
   */
  failNext(code: ErrorCode, detail: string): void {
    throw new Error('lab 10.3 is not written yet: OutstandingRequests.failNext');
  }

  /**
   * On a new connection, before anything else is asked: sets the watches again. `setWatchesBatches` makes the requests,
   * several if there are many watches. The server fires at once what has changed after the zxid that they name.
   *
   * So that has to be a change up to which every watch has heard of everything. When the last connection ended, that was
   * `lastZxidSeen`; unless it ended before the last of these requests was answered. Then it is still the one that they named.
   * @lab 10.4
   */
  restoreWatches(socket: RequestSocket): void {
    throw new Error('lab 10.4 is not written yet: OutstandingRequests.restoreWatches');
  }
}

/** Apache's numbers: from 1, and from 1 again before the last that an int can hold. Below 1 they mean other things. */
export function nextXid(xid: number): number {
  return xid >= 2 ** 31 - 2 ? 1 : xid + 1;
}

const noop = (): void => {};
