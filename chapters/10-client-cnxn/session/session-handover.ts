/**
 * What an expired session passes to the next one under `renewSession`, which only Zoowalk's client has: its servers, credentials
 * and kept watchers, and its delivery queue, so that events stay in order.
 *
 * Invariant: no request of the expired session takes effect after one of the next session.
 */
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import type { OutstandingRequests, RequestSocket } from '#10-client-cnxn/outstanding-requests.js';
import type { ClientCnxnOptions } from '#10-client-cnxn/session/client-cnxn-options.js';
import type { ClientSession } from '#10-client-cnxn/session/client-session.js';
import { SessionFence } from '#10-client-cnxn/session/session-fence.js';
import type { ClientWatchRegistry } from '#10-client-cnxn/watches/client-watch-registry.js';

export class SessionHandover {
  /** The options of the next session. */
  readonly options: ClientCnxnOptions;
  readonly deliveries: DeliveryQueue;
  /** Called on each connection of the next session, when it is ready for requests. */
  onWatchesRestored: (() => void) | null = null;
  private watches: ClientWatchRegistry | undefined;
  /** The last zxid that an earlier session saw. It may belong to another history, so no handshake includes it. */
  private readonly inheritedZxid: Zxid;
  private readonly fence: SessionFence | null;

  /** @param earlier the handover with which the expired session itself began */
  constructor(
    options: ClientCnxnOptions,
    expired: ClientSession,
    watches: ClientWatchRegistry,
    deliveries: DeliveryQueue,
    lastZxidSeen: Zxid,
    earlier: SessionHandover | null,
  ) {
    this.options = { ...options, defaultWatcher: watches.defaultWatcher, session: null };
    this.watches = watches;
    this.deliveries = deliveries;
    this.inheritedZxid = lastZxidSeen || (earlier?.inheritedZxid ?? NO_ZXID);
    this.fence = earlier?.pendingFence ?? (expired.hasUnansweredRequests ? new SessionFence(expired) : null);
  }

  /** Null unless the unanswered requests of an earlier session may still reach a server. */
  get pendingFence(): SessionFence | null {
    return this.fence?.isComplete ? null : this.fence;
  }

  /** Returns the expired session's registry only once, because keeping it would keep every earlier session in memory. */
  takeWatches(): ClientWatchRegistry | undefined {
    const { watches } = this;
    this.watches = undefined;
    return watches;
  }

  /** Restores the watches relative to the inherited zxid, until the next session has seen one of its own. */
  restoreWatches(requests: OutstandingRequests, socket: RequestSocket): void {
    const { lastZxidSeen } = requests;
    requests.lastZxidSeen ||= this.inheritedZxid;
    requests.restoreWatches(socket);
    requests.lastZxidSeen = lastZxidSeen;
    this.onWatchesRestored?.();
  }
}
