/**
 * All connections of clients: accepts them, keeps to the limits, knows which one speaks for which session, and sends
 * what was written when a turn ends.
 */

import type {
  Address,
  Connection,
  ConnectionHandler,
  Listener,
  Log,
  Network,
  Timer,
  World,
} from '#00-introduction/world.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { BacklogLimit } from '#07-standalone-startup/back-pressure/backlog-limit.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { OutputPool } from '#07-standalone-startup/output-pool.js';
import { type CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { formatAddress, isWildcard } from '#runtime/network-error.js';

/** By which ways clients come in. */
export interface ClientNetworks {
  /** For `clientPort`. */
  readonly plain: Network;
  /** For `secureClientPort`. */
  readonly secure: Network;
  /** Is told whether anybody serves, for those who want to know before they do anything for a client. */
  readonly gate?: { isOpen: boolean };
}

const REJECTED_HANDLER: ConnectionHandler = { data: () => {}, closed: () => {} };

/** @apache server.ServerCnxnFactory */
export class ServerCnxnFactory {
  private readonly clock: World['clock'];
  private readonly networks: ClientNetworks;
  private readonly log: Log;
  private readonly config: ServerConfig;
  private readonly cnxns = new Set<ServerCnxn>();
  private readonly countByHost = new Map<string, number>();
  private readonly bySession = new Map<SessionId, ServerCnxn>();
  /** Of the requests of each session, which outlives its connections. */
  private readonly sessionQueues = new WeakMap<Session, ServerCnxn['order']>();
  private readonly sessionless = new Map<ServerCnxn, Timer>();
  private readonly pausedCnxns = new Set<ServerCnxn>();
  private readonly outputPool = new OutputPool();
  private readonly backlogLimit = new BacklogLimit();
  private unflushed: ServerCnxn[] = [];
  private listener: Listener | null = null;
  private secureListener: Listener | null = null;
  /** As it was asked for. */
  private address: Address | null = null;
  private isClosed = false;
  private pendingRebind: Promise<void> = Promise.resolve();
  /** Who serves; nobody yet, or nobody any more. */
  private server: CnxnServer | null = null;

  /** @param networks Default: that of the world, for all */
  constructor(
    { clock, network, log }: Pick<World, 'clock' | 'network' | 'log'>,
    config: ServerConfig,
    networks?: ClientNetworks,
  ) {
    this.clock = clock;
    this.networks = networks ?? { plain: network, secure: network };
    this.log = log;
    this.config = config;
  }

  /**
   * Takes the addresses of the configuration. Until `setZooKeeperServer`, whoever connects is turned away, and will try again.
   * @returns where it listens, with the port that port 0 became; that for TLS if there is no other
   * @throws {NetworkError} (as a rejection) when an address can't be used
   */
  async open(): Promise<Address> {
    const { clientPort, clientPortAddress, secureClientPort, secureClientPortAddress } = this.config;
    if (secureClientPort !== NO_PORT) {
      const address = { host: secureClientPortAddress, port: secureClientPort };
      this.secureListener = await this.listenOn(this.networks.secure, address);
      if (clientPort === NO_PORT) return this.secureListener.address;
    }
    return this.listen({ host: clientPortAddress, port: clientPort });
  }

  private async listen(address: Address): Promise<Address> {
    this.listener = await this.listenOn(this.networks.plain, address);
    this.address = address;
    return this.listener.address;
  }

  private listenOn(network: Network, address: Address): Promise<Listener> {
    const { clientPortListenBacklog: backlog } = this.config;
    return network.listen(address, (connection) => this.accept(connection), backlog === -1 ? undefined : backlog);
  }

  /**
   * Clients find this server elsewhere from now on. Those that are connected stay. Where the new address can't be used, it
   * stays at the old one. Never fails; what went wrong is in the log.
   */
  reconfigure({ host, port }: Address): Promise<void> {
    const to = { host: isWildcard(host) ? '' : host, port };
    this.pendingRebind = this.pendingRebind
      .then(() => this.rebind(to))
      .catch((error) => this.log.error('this server has no address for clients any more: restart it', error));
    return this.pendingRebind;
  }

  /** @throws {NetworkError} (as a rejection) the old address can't be used any more either */
  private async rebind(to: Address): Promise<void> {
    const { address: from, listener } = this;
    if (listener === null || from === null || this.isClosed || formatAddress(from) === formatAddress(to)) return;
    await listener.close();
    try {
      await this.listen(to);
      this.log.info(`clients are served at ${formatAddress(to)} from now on`);
    } catch (error) {
      this.log.error(`clients can't be served at ${formatAddress(to)}; it stays ${formatAddress(from)}`, error);
      await this.listen(from);
    }
    // Meanwhile the server may have ended.
    if (this.isClosed) await this.listener?.close();
  }

  get port(): number {
    return this.listener?.address.port ?? NO_PORT;
  }

  /** For clients with TLS. */
  get securePort(): number {
    return this.secureListener?.address.port ?? NO_PORT;
  }

  /** Whoever connects is served by this server from now on. Connections to the one before are closed. */
  setZooKeeperServer(server: CnxnServer): void {
    this.closeConnections();
    this.setServer(server);
  }

  /** Whoever connects is turned away, and will try again. */
  stopServing(): void {
    this.closeConnections();
    this.setServer(null);
  }

  private setServer(server: CnxnServer | null): void {
    this.server = server;
    if (this.networks.gate) this.networks.gate.isOpen = server !== null;
  }

  /** Who serves at present. */
  get currentServer(): CnxnServer | null {
    return this.server;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    const closing = Promise.all([this.listener?.close(), this.secureListener?.close()]);
    this.server = null;
    this.closeConnections();
    await closing;
  }

  closeConnections(): void {
    for (const cnxn of [...this.cnxns]) cnxn.close();
  }

  get size(): number {
    return this.cnxns.size;
  }

  get connections(): readonly ServerCnxn[] {
    return [...this.cnxns];
  }

  /** The connection speaks for the session from now on; one that did before is closed. */
  addSession(session: Session, cnxn: ServerCnxn): void {
    this.cancelSessionlessTimer(cnxn);
    this.closeSession(session.id);
    this.bySession.set(session.id, cnxn);
    // What came over an earlier connection may be under way: a client that asks what became of it must not be too early.
    cnxn.order = this.sessionQueues.get(session) ?? cnxn.order;
    this.sessionQueues.set(session, cnxn.order);
  }

  /** Closes the connection that speaks for a session, if there is one. */
  closeSession(id: SessionId): void {
    this.bySession.get(id)?.close();
    this.bySession.delete(id);
  }

  /** The connection is gone. */
  remove(cnxn: ServerCnxn): void {
    if (!this.cnxns.delete(cnxn)) return;
    this.pausedCnxns.delete(cnxn);
    this.cancelSessionlessTimer(cnxn);
    const { host } = cnxn.remote;
    const remaining = (this.countByHost.get(host) ?? 1) - 1;
    if (remaining === 0) this.countByHost.delete(host);
    else this.countByHost.set(host, remaining);
    const id = cnxn.session?.id;
    if (id !== undefined && this.bySession.get(id) === cnxn) this.bySession.delete(id);
  }

  /** This one has something to send when the turn ends. */
  scheduleFlush(cnxn: ServerCnxn): void {
    if (this.unflushed.at(-1) !== cnxn) this.unflushed.push(cnxn);
  }

  flush(): void {
    const { unflushed } = this;
    if (unflushed.length === 0) return;
    this.unflushed = [];
    for (const cnxn of unflushed) cnxn.flush();
  }

  onPaused(cnxn: ServerCnxn): void {
    this.pausedCnxns.add(cnxn);
  }

  /** The server has caught up with some of its work. */
  resumePaused(): void {
    if (this.pausedCnxns.size === 0) return;
    const onPaused = [...this.pausedCnxns];
    this.pausedCnxns.clear();
    for (const cnxn of onPaused) if (!cnxn.resumeIfReady()) this.pausedCnxns.add(cnxn);
  }

  private accept(connection: Connection): void {
    if (this.server === null) {
      connection.setHandler(REJECTED_HANDLER);
      connection.destroy();
      return;
    }
    const cnxn = new ServerCnxn(this.server, connection, this.outputPool, this.backlogLimit);
    connection.setHandler(cnxn);
    const { host } = connection.remote;
    const hostCount = this.countByHost.get(host) ?? 0;
    const { maxClientCnxns, maxCnxns } = this.config;
    const exceededLimit =
      (isLimitReached(maxClientCnxns, hostCount) && `maxClientCnxns=${maxClientCnxns} from this address`) ||
      (isLimitReached(maxCnxns, this.cnxns.size) && `maxCnxns=${maxCnxns} in all`);
    if (exceededLimit) {
      this.log.warn(
        `refusing a connection from ${formatAddress(connection.remote)}: there are ${exceededLimit} already`,
      );
      this.server.stats.connectionsRejected++;
      connection.destroy();
      return;
    }
    this.cnxns.add(cnxn);
    this.countByHost.set(host, hostCount + 1);
    this.startSessionlessTimer(cnxn);
  }

  /** For one that has no session yet, or none any more. */
  startSessionlessTimer(cnxn: ServerCnxn): void {
    if (this.sessionless.has(cnxn)) return;
    const { sessionlessConnectionTimeoutMs } = this.config;
    this.sessionless.set(
      cnxn,
      this.clock.schedule(sessionlessConnectionTimeoutMs, () => {
        if (this.server !== null) this.server.stats.sessionlessExpired++;
        cnxn.close();
      }),
    );
  }

  private cancelSessionlessTimer(cnxn: ServerCnxn): void {
    this.sessionless.get(cnxn)?.cancel();
    this.sessionless.delete(cnxn);
  }
}

const isLimitReached = (limit: number, count: number): boolean => limit > 0 && count >= limit;
