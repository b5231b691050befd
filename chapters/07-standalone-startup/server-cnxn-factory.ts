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
import { addressText, isWildcard } from '#runtime/network-error.js';

/** By which ways clients come in. */
export interface ClientNetworks {
  /** For `clientPort`. */
  readonly plain: Network;
  /** For `secureClientPort`. */
  readonly secure: Network;
  /** Is told whether anybody serves, for those who want to know before they do anything for a client. */
  readonly door?: { isOpen: boolean };
}

const TURNED_AWAY: ConnectionHandler = { data: () => {}, closed: () => {} };

/** @apache server.ServerCnxnFactory */
export class ServerCnxnFactory {
  private readonly clock: World['clock'];
  private readonly networks: ClientNetworks;
  private readonly log: Log;
  private readonly limits: ServerConfig;
  private readonly cnxns = new Set<ServerCnxn>();
  private readonly countByHost = new Map<string, number>();
  private readonly bySession = new Map<SessionId, ServerCnxn>();
  /** Of the requests of each session, which outlives its connections. */
  private readonly orders = new WeakMap<Session, ServerCnxn['order']>();
  private readonly sessionless = new Map<ServerCnxn, Timer>();
  private readonly pausedCnxns = new Set<ServerCnxn>();
  private readonly outputs = new OutputPool();
  private readonly backlogs = new BacklogLimit();
  private unflushed: ServerCnxn[] = [];
  private listener: Listener | null = null;
  private secureListener: Listener | null = null;
  /** As it was asked for. */
  private address: Address | null = null;
  private isClosed = false;
  private moving: Promise<void> = Promise.resolve();
  /** Who serves; nobody yet, or nobody any more. */
  private server: CnxnServer | null = null;

  /** @param networks Default: that of the world, for all */
  constructor(
    { clock, network, log }: Pick<World, 'clock' | 'network' | 'log'>,
    limits: ServerConfig,
    networks?: ClientNetworks,
  ) {
    this.clock = clock;
    this.networks = networks ?? { plain: network, secure: network };
    this.log = log;
    this.limits = limits;
  }

  /**
   * Takes the addresses of the configuration. Until `serve`, whoever connects is turned away, and will try again.
   * @returns where it listens, with the port that port 0 became; that for TLS if there is no other
   * @throws {NetworkError} (as a rejection) when an address can't be used
   */
  async open(): Promise<Address> {
    const { clientPort, clientPortAddress, secureClientPort, secureClientPortAddress } = this.limits;
    if (secureClientPort !== NO_PORT) {
      const address = { host: secureClientPortAddress, port: secureClientPort };
      this.secureListener = await this.listenIn(this.networks.secure, address);
      if (clientPort === NO_PORT) return this.secureListener.address;
    }
    return this.listen({ host: clientPortAddress, port: clientPort });
  }

  private async listen(address: Address): Promise<Address> {
    this.listener = await this.listenIn(this.networks.plain, address);
    this.address = address;
    return this.listener.address;
  }

  private listenIn(network: Network, address: Address): Promise<Listener> {
    const { clientPortListenBacklog: backlog } = this.limits;
    return network.listen(address, (connection) => this.accept(connection), backlog === -1 ? undefined : backlog);
  }

  /**
   * Clients find this server elsewhere from now on. Those that are connected stay. Where the new address can't be used, it
   * stays at the old one. Never fails; what went wrong is in the log.
   */
  moveTo({ host, port }: Address): Promise<void> {
    const to = { host: isWildcard(host) ? '' : host, port };
    this.moving = this.moving
      .then(() => this.move(to))
      .catch((error) => this.log.error('this server has no address for clients any more: restart it', error));
    return this.moving;
  }

  /** @throws {NetworkError} (as a rejection) the old address can't be used any more either */
  private async move(to: Address): Promise<void> {
    const { address: from, listener } = this;
    if (listener === null || from === null || this.isClosed || addressText(from) === addressText(to)) return;
    await listener.close();
    try {
      await this.listen(to);
      this.log.info(`clients are served at ${addressText(to)} from now on`);
    } catch (error) {
      this.log.error(`clients can't be served at ${addressText(to)}; it stays ${addressText(from)}`, error);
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
  serve(server: CnxnServer): void {
    this.closeConnections();
    this.setServer(server);
  }

  /** Whoever connects is turned away, and will try again. */
  serveNobody(): void {
    this.closeConnections();
    this.setServer(null);
  }

  private setServer(server: CnxnServer | null): void {
    this.server = server;
    if (this.networks.door) this.networks.door.isOpen = server !== null;
  }

  /** Who serves at present. */
  get served(): CnxnServer | null {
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
  bind(session: Session, cnxn: ServerCnxn): void {
    this.stopWaitingForSession(cnxn);
    this.closeSession(session.id);
    this.bySession.set(session.id, cnxn);
    // What came over an earlier connection may be under way: a client that asks what became of it must not be too early.
    cnxn.order = this.orders.get(session) ?? cnxn.order;
    this.orders.set(session, cnxn.order);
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
    this.stopWaitingForSession(cnxn);
    const { host } = cnxn.remote;
    const left = (this.countByHost.get(host) ?? 1) - 1;
    if (left === 0) this.countByHost.delete(host);
    else this.countByHost.set(host, left);
    const id = cnxn.session?.id;
    if (id !== undefined && this.bySession.get(id) === cnxn) this.bySession.delete(id);
  }

  /** This one has something to send when the turn ends. */
  needsFlush(cnxn: ServerCnxn): void {
    if (this.unflushed.at(-1) !== cnxn) this.unflushed.push(cnxn);
  }

  flush(): void {
    const { unflushed } = this;
    if (unflushed.length === 0) return;
    this.unflushed = [];
    for (const cnxn of unflushed) cnxn.flush();
  }

  paused(cnxn: ServerCnxn): void {
    this.pausedCnxns.add(cnxn);
  }

  /** The server has caught up with some of its work. */
  resumePaused(): void {
    if (this.pausedCnxns.size === 0) return;
    const paused = [...this.pausedCnxns];
    this.pausedCnxns.clear();
    for (const cnxn of paused) if (!cnxn.resumeIfReady()) this.pausedCnxns.add(cnxn);
  }

  private accept(connection: Connection): void {
    if (this.server === null) {
      connection.setHandler(TURNED_AWAY);
      connection.destroy();
      return;
    }
    const cnxn = new ServerCnxn(this.server, connection, this.outputs, this.backlogs);
    connection.setHandler(cnxn);
    const { host } = connection.remote;
    const fromHost = this.countByHost.get(host) ?? 0;
    const { maxClientCnxns, maxCnxns } = this.limits;
    const tooMany =
      (isReached(maxClientCnxns, fromHost) && `maxClientCnxns=${maxClientCnxns} from this address`) ||
      (isReached(maxCnxns, this.cnxns.size) && `maxCnxns=${maxCnxns} in all`);
    if (tooMany) {
      this.log.warn(`refusing a connection from ${addressText(connection.remote)}: there are ${tooMany} already`);
      this.server.stats.connectionsRefused++;
      connection.destroy();
      return;
    }
    this.cnxns.add(cnxn);
    this.countByHost.set(host, fromHost + 1);
    this.limitTimeWithoutSession(cnxn);
  }

  /** For one that has no session yet, or none any more. */
  limitTimeWithoutSession(cnxn: ServerCnxn): void {
    if (this.sessionless.has(cnxn)) return;
    const { sessionlessConnectionTimeoutMs } = this.limits;
    this.sessionless.set(
      cnxn,
      this.clock.schedule(sessionlessConnectionTimeoutMs, () => {
        if (this.server !== null) this.server.stats.sessionlessExpired++;
        cnxn.close();
      }),
    );
  }

  private stopWaitingForSession(cnxn: ServerCnxn): void {
    this.sessionless.get(cnxn)?.cancel();
    this.sessionless.delete(cnxn);
  }
}

const isReached = (limit: number, count: number): boolean => limit > 0 && count >= limit;
