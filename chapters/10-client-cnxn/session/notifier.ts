/** Reports what happens in a session to the application: to its watchers, through the delivery queue, and to its diagnostics. */
import type { WatcherEvent } from '#05-jute/records/proto.js';
import { type EventTypeName, eventTypeName, type KeeperStateName } from '#06-network-protocol/event-types.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import type { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import { Chroot } from '#10-client-cnxn/requests/chroot.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import type { ClientCnxnOptions } from '#10-client-cnxn/session/client-cnxn-options.js';
import type { ClientSession } from '#10-client-cnxn/session/client-session.js';
import type { ClientWatchRegistry, WatchKind } from '#10-client-cnxn/watches/client-watch-registry.js';
import { nodeEvent, type Watcher } from '#10-client-cnxn/watches/watched-event.js';

type NotifierOptions = Pick<ClientCnxnOptions, 'chroot' | 'onStateChange' | 'diagnostics'>;

export class Notifier {
  /** The state that was reported last. */
  state: KeeperStateName;
  private readonly options: NotifierOptions;
  private readonly chroot: Chroot;
  private readonly session: ClientSession;
  private readonly watches: ClientWatchRegistry;
  private readonly deliveries: DeliveryQueue;

  constructor(
    options: NotifierOptions,
    session: ClientSession,
    watches: ClientWatchRegistry,
    deliveries: DeliveryQueue,
    state: KeeperStateName,
  ) {
    this.options = options;
    this.chroot = new Chroot(options.chroot);
    this.session = session;
    this.watches = watches;
    this.deliveries = deliveries;
    this.state = state;
  }

  changeState(state: KeeperStateName): void {
    if (this.state === state) return;
    const watchers = this.watches.forSessionEvent(state, this.state);
    this.state = state;
    this.deliveries.queueEvent({ type: 'None', state, path: null }, watchers);
    this.options.onStateChange?.(state);
    this.options.diagnostics?.publishState({ state, sessionId: this.session.id });
  }

  /** The expiry was the last event for the watchers. Only the listeners of `close` still wait for one. */
  reportCloseAfterExpiry(): void {
    this.deliveries.queueEvent({ type: 'None', state: 'Closed', path: null }, this.watches.takeSessionWatchers());
  }

  /** @throws {ProtocolError} if the event is invalid */
  receiveEvent(event: WatcherEvent, zxid: Zxid): void {
    const type = eventTypeName(event.type);
    if (type === undefined || type === 'None' || event.path === null) {
      throw new ProtocolError(`received an invalid watch event of type ${event.type}`);
    }
    for (const notification of this.watches.dispatch(type, event.path)) this.notifyWatchers(...notification, zxid);
  }

  notifyWatchers(type: EventTypeName, path: string, watchers: ReadonlySet<Watcher>, zxid?: Zxid): void {
    this.deliveries.queueEvent(nodeEvent(type, this.chroot.toClient(path), zxid), watchers);
  }

  /**
   * Removes watches from the registry and sends a removal event to their watchers.
   * @param path the server-side path, including the chroot
   * @param watcher the watcher to remove; by default, all of them
   */
  removeLocalWatches(kinds: readonly WatchKind[], path: string, watcher?: Watcher): void {
    for (const [type, watchers] of this.watches.remove(kinds, path, watcher)) this.notifyWatchers(type, path, watchers);
  }

  /** @returns `result` */
  trace<T>({ operation, path }: ClientRequest<T>, result: Promise<T>): Promise<T> {
    const { diagnostics } = this.options;
    return diagnostics?.isTracing
      ? diagnostics.traceRequest({ operation, path, sessionId: this.session.id }, result)
      : result;
  }
}
