/**
 * Manages all client connections: accepts them, enforces the connection limits, maps each session to its connection,
 * and flushes output at the end of each event loop turn.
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
import { MemoryBudget } from '#07-standalone-startup/back-pressure/memory-budget.js';
import { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { OutputPool } from '#07-standalone-startup/connection/output-pool.js';
import { type CnxnRegistry, type CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { ChurnMap } from '#runtime/churn-map.js';
import { formatAddress, isLoopback, isWildcard } from '#runtime/network-error.js';
import type { HandshakeStats } from '#security/tls/handshake-stats.js';

/** The transports on which the server accepts clients. */
export interface ClientNetworks {
  /** For `clientPort`. */
  readonly plain: Network;
  /** For `secureClientPort`. */
  readonly secure: Network;
  /**
   * Kept open while a server is serving, so that the transport can drop connections before the TLS handshake otherwise.
   */
  readonly gate?: { isOpen: boolean };
  /** Absent without TLS. */
  readonly handshakes?: HandshakeStats;
}

const REJECTED_HANDLER: ConnectionHandler = { data: () => {}, closed: () => {} };

/** @apache server.ServerCnxnFactory */
export class ServerCnxnFactory implements CnxnRegistry {
  /** Kept here because the factory outlives the servers of a member's successive roles. */
  readonly stats: ServerStats;
  private readonly clock: World['clock'];
  private readonly networks: ClientNetworks;
  private readonly log: Log;
  private readonly config: ServerConfig;
  /** All connections, each with its sessionless timer if that is running. */
  private readonly cnxns = new ChurnMap<ServerCnxn, Timer | null>();
  private readonly countByHost = new Map<string, number>();
  private readonly bySession = new ChurnMap<SessionId, ServerCnxn>();
  /** Each session's request order, which outlives its connections. */
  private readonly sessionQueues = new WeakMap<Session, ServerCnxn['order']>();
  private pausedCnxns = new Set<ServerCnxn>();
  readonly outputPool = new OutputPool();
  readonly memory: MemoryBudget;
  readonly timeShare: TimeShare;
  private unflushed: ServerCnxn[] = [];
  private listener: Listener | null = null;
  private secureListener: Listener | null = null;
  /** The requested address, in which the port may be 0. */
  private address: Address | null = null;
  private isClosed = false;
  private pendingRebind: Promise<void> = Promise.resolve();
  /** Null while no server is serving. */
  private server: CnxnServer | null = null;

  /** @param networks defaults to the world's network for both ports */
  constructor(
    world: Pick<World, 'clock' | 'network' | 'log' | 'heapBytes'>,
    config: ServerConfig,
    networks?: ClientNetworks,
  ) {
    const { clock, network, log } = world;
    this.clock = clock;
    this.networks = networks ?? { plain: network, secure: network };
    this.stats = new ServerStats(networks?.handshakes);
    this.log = log;
    this.memory = new MemoryBudget(world, () => this.connections);
    this.timeShare = new TimeShare(clock);
    this.config = config;
  }

  /**
   * Binds the configured client ports. Until `setZooKeeperServer` is called, new connections are closed and clients
   * retry.
   *
   * @returns the bound address of the plaintext port, or else of the TLS port; `NO_PORT` if there is neither
   * @throws {NetworkError} (as a rejection) if an address cannot be bound
   */
  async open(): Promise<Address> {
    const { clientPort, clientPortAddress, secureClientPort, secureClientPortAddress } = this.config;
    if (secureClientPort !== NO_PORT) {
      const address = { host: secureClientPortAddress, port: secureClientPort };
      this.secureListener = await this.listenOn(this.networks.secure, address);
    }
    if (clientPort === NO_PORT) return this.secureListener?.address ?? { host: '', port: NO_PORT };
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
   * Moves the plaintext listener to a new address and keeps existing connections open. If the new address cannot be
   * bound, the listener stays at the old one. Never rejects: errors are logged.
   */
  reconfigure({ host, port }: Address): Promise<void> {
    const to = { host: isWildcard(host) ? '' : host, port };
    this.pendingRebind = this.pendingRebind
      .then(() => this.rebind(to))
      .catch((error) => this.log.error('cannot bind any client address; restart this server', error));
    return this.pendingRebind;
  }

  /** @throws {NetworkError} (as a rejection) if neither the new nor the old address can be bound */
  private async rebind(to: Address): Promise<void> {
    const { address: from, listener } = this;
    if (listener === null || from === null || this.isClosed || formatAddress(from) === formatAddress(to)) return;
    await listener.close();
    try {
      await this.listen(to);
      this.log.info(`client address changed to ${formatAddress(to)}`);
    } catch (error) {
      this.log.error(`cannot bind client address ${formatAddress(to)}; keeping ${formatAddress(from)}`, error);
      await this.listen(from);
    }
    // The factory may have been closed while binding.
    if (this.isClosed) await this.listener?.close();
  }

  get port(): number {
    return this.listener?.address.port ?? NO_PORT;
  }

  /** The TLS port. */
  get securePort(): number {
    return this.secureListener?.address.port ?? NO_PORT;
  }

  /** Routes new connections to this server, and closes all connections to the previous one. */
  setZooKeeperServer(server: CnxnServer): void {
    this.closeConnections();
    this.setServer(server);
  }

  /** Closes all connections and rejects new ones. Clients will retry. */
  stopServing(): void {
    this.closeConnections();
    this.setServer(null);
  }

  private setServer(server: CnxnServer | null): void {
    this.server = server;
    this.memory.server = null;
    if (this.networks.gate) this.networks.gate.isOpen = server !== null;
  }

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
    for (const cnxn of this.cnxns.keys()) cnxn.close();
  }

  get size(): number {
    return this.cnxns.size;
  }

  get connections(): readonly ServerCnxn[] {
    return this.cnxns.keys();
  }

  /** Attaches a session to a connection, and closes the session's previous connection. */
  addSession(session: Session, cnxn: ServerCnxn): void {
    this.cancelSessionlessTimer(cnxn);
    this.closeSession(session.id);
    this.bySession.set(session.id, cnxn);
    // Requests from an earlier connection may still be in flight. Sharing the queue keeps FIFO client order, so a read
    // that checks their outcome waits for them.
    cnxn.order = this.sessionQueues.get(session) ?? cnxn.order;
    this.sessionQueues.set(session, cnxn.order);
  }

  /** Closes the session's connection, if it has one. */
  closeSession(id: SessionId): void {
    this.bySession.get(id)?.close();
    this.bySession.delete(id);
  }

  /** Unregisters a closed connection. */
  remove(cnxn: ServerCnxn): void {
    this.cancelSessionlessTimer(cnxn);
    if (!this.cnxns.delete(cnxn)) return;
    this.pausedCnxns.delete(cnxn);
    const { host } = cnxn.remote;
    const remaining = (this.countByHost.get(host) ?? 1) - 1;
    if (remaining === 0) this.countByHost.delete(host);
    else this.countByHost.set(host, remaining);
    const id = cnxn.session?.id;
    if (id !== undefined && this.bySession.get(id) === cnxn) this.bySession.delete(id);
  }

  /** Marks a connection as having output for the next `flush`. */
  scheduleFlush(cnxn: ServerCnxn): void {
    if (!cnxn.output.isFlushScheduled) this.unflushed.push(cnxn);
    cnxn.output.isFlushScheduled = true;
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

  /** Resumes the paused connections that are ready. Called when the server completes a batch. */
  resumePaused(): void {
    if (this.pausedCnxns.size === 0) return;
    const paused = this.pausedCnxns;
    this.pausedCnxns = new Set();
    for (const cnxn of paused) if (!cnxn.resumeIfReady()) this.pausedCnxns.add(cnxn);
  }

  private accept(connection: Connection): void {
    if (this.server === null) {
      connection.setHandler(REJECTED_HANDLER);
      connection.destroy();
      return;
    }
    const cnxn = new ServerCnxn(this.server, this, connection);
    connection.setHandler(cnxn);
    const { host } = connection.remote;
    const hostCount = this.countByHost.get(host) ?? 0;
    const { maxClientCnxns, maxCnxns } = this.config;
    const exceededLimit =
      (isLimitReached(maxClientCnxns, hostCount) && `maxClientCnxns=${maxClientCnxns} for this address`) ||
      (isLimitReached(maxCnxns, this.cnxns.size) && `maxCnxns=${maxCnxns} for this server`);
    if (exceededLimit) {
      this.log.warn(
        `rejecting connection from ${formatAddress(connection.remote)}: too many connections (${exceededLimit})`,
      );
      this.stats.connectionsRejected++;
      cnxn.close();
      return;
    }
    this.cnxns.set(cnxn, null);
    this.countByHost.set(host, hostCount + 1);
    this.countNonMtls(cnxn);
    this.startSessionlessTimer(cnxn);
  }

  /** Shows which clients have yet to migrate to TLS. */
  private countNonMtls({ localPort, peerCertificate, remote }: ServerCnxn): void {
    if (!this.networks.handshakes || localPort === this.securePort || peerCertificate !== null) return;
    this.stats.nonMtlsConnections[isLoopback(remote.host) ? 'local' : 'remote']++;
  }

  /** Limits how long a connection stays open before it has a session, or while it is closing. */
  startSessionlessTimer(cnxn: ServerCnxn): void {
    if (this.cnxns.get(cnxn) !== null) return;
    const { sessionlessConnectionTimeoutMs } = this.config;
    this.cnxns.set(
      cnxn,
      this.clock.schedule(sessionlessConnectionTimeoutMs, () => {
        this.stats.sessionlessExpired++;
        cnxn.close();
      }),
    );
  }

  private cancelSessionlessTimer(cnxn: ServerCnxn): void {
    const timer = this.cnxns.get(cnxn);
    if (!timer) return;
    timer.cancel();
    this.cnxns.set(cnxn, null);
  }
}

const isLimitReached = (limit: number, count: number): boolean => limit > 0 && count >= limit;
