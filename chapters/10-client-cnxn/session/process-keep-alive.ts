/**
 * Decides whether a disconnected client keeps the Node.js process alive. It does if the application can observe what happens to
 * the session or has asked for `renewSession`, so an unused client that was never closed does not. Apache's client has no
 * counterpart: its threads are daemons.
 */
import type { HostProvider } from '#10-client-cnxn/host-provider.js';
import type { OutstandingRequests } from '#10-client-cnxn/outstanding-requests.js';
import type { ClientCnxnOptions } from '#10-client-cnxn/session/client-cnxn-options.js';
import type { ClientWatchRegistry } from '#10-client-cnxn/watches/client-watch-registry.js';

export class ProcessKeepAlive {
  /** Whether the session may own ephemeral nodes. */
  hasEphemerals: boolean;
  private readonly mayReachServer: () => boolean;
  private readonly requests: OutstandingRequests;
  private readonly watches: ClientWatchRegistry;

  constructor(
    options: ClientCnxnOptions,
    hosts: HostProvider,
    requests: OutstandingRequests,
    watches: ClientWatchRegistry,
  ) {
    this.hasEphemerals = options.session !== null;
    this.mayReachServer = () => !hosts.all.every(options.isPermanentlyClosed);
    this.requests = requests;
    this.watches = watches;
  }

  /**
   * Whether the process stays alive until the client reconnects or the session expires.
   * @param renews whether the client has `renewSession`
   */
  awaitsReconnect(renews: boolean): boolean {
    // Queued requests and session watchers also observe an expiry, so they count even if every server is gone for good.
    if (this.requests.hasUnsent || this.watches.hasSessionWatcher) return true;
    return (renews || this.hasEphemerals || this.watches.hasWatches) && this.mayReachServer();
  }

  /** Whether it stays alive between two sessions of a client with `renewSession`. */
  get awaitsNewSession(): boolean {
    return this.requests.hasUnsent || this.mayReachServer();
  }
}
