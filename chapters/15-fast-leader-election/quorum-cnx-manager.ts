/**
 * Connections for elections: one between each two servers that have something to tell each other.
 *
 * Either of two servers may want to speak first, and both may at once. Then there would be two connections, and each
 * side could close the one that the other one keeps. So there is a rule: the connection that the server with the larger
 * id has opened is the one that stays. The one with the smaller id may only knock: it opens a connection, says who it
 * is, and closes it; the other one then connects back.
 *
 * Without quorum TLS, the id that a peer claims is not verified. So everything that a stranger can make grow has a
 * limit. What arrives is a vote, and where clients may change the ensemble, a newer list of its servers.
 *
 * @apache quorum.QuorumCnxManager
 */
import type { Buffer } from 'node:buffer';
import type { Address, Connection, World } from '#00-introduction/world.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { ConnectBackoff } from '#15-fast-leader-election/connections/connect-backoff.js';
import {
  type ConnectTimeouts,
  FirstReachableConnector,
} from '#15-fast-leader-election/connections/connect-first-reachable.js';
import {
  ElectionConnection,
  type ElectionConnectionOwner,
} from '#15-fast-leader-election/connections/election-connection.js';
import { ElectionListener } from '#15-fast-leader-election/connections/election-listener.js';
import { encodeInitialMessage, type InitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { PeerLink } from '#15-fast-leader-election/peer-link.js';
import { formatAddress } from '#runtime/network-error.js';
import { PendingHandshakes } from '#runtime/pending-handshakes.js';

const MAX_PENDING_HANDSHAKES = 64;

export interface QuorumCnxOptions {
  readonly id: ServerId;
  /** This server's own election addresses, as the others know them. At least one. */
  readonly electionAddresses: readonly Address[];
  /** Listens on all addresses of the machine instead of the named ones. */
  readonly quorumListenOnAllIPs?: boolean;
  /** Tells others all of one's addresses. Only servers from 3.6 on understand it. */
  readonly multiAddressEnabled?: boolean;
  /** How long a connection may take to open. `cnxTimeout`; default: 5000. */
  readonly connectTimeoutMs?: number;
  /** How long somebody who has connected may take to say who it is. Default: 10 000. */
  readonly handshakeTimeoutMs?: number;
  /** How long one of several addresses has to answer before the next one is tried besides. Default: 1000. */
  readonly reachabilityTimeoutMs?: number;
  /** How often to try to listen. 0: for ever. `electionPortBindRetry`; default: 3. */
  readonly bindRetries?: number;
  /** Told of what is worth counting. */
  readonly onEvent?: (event: QuorumCnxEvent, peer: ServerId) => void;
  /** Told of each message that passes, for pictures of elections on a real network. */
  readonly onMessage?: (direction: 'to' | 'from', peer: ServerId, message: Buffer) => void;
}

export type QuorumCnxEvent =
  /** This server has knocked at one with a larger id, and closed the connection. */
  | 'knocked'
  /** One with a smaller id has knocked, and is being connected back to. */
  | 'connects back'
  /** A new connection has begun with the last message of the one before. */
  | 'repeats the last message';

/** What the manager needs to know of the ensemble, and who listens to it. */
export interface QuorumCnxPeer {
  /** Where a server can be reached: its addresses in the configuration in force, and others in one that is proposed. */
  electionAddressesOf(id: ServerId): readonly Address[];
  /** A notification, not decoded. */
  received(sender: ServerId, message: Buffer): void;
}

/** What a server without an id of its own says instead. It gets one here, for as long as the connection lasts. */
const OBSERVER_ID = 2n ** 63n - 1n;

/** How many servers may be connected that are in no configuration: new ones, which are to be added later. */
const MAX_NON_MEMBERS = 100;
/** How many of them may be connected back to at once. */
const MAX_CONNECTS_TO_NON_MEMBERS = 20;
/** Of the addresses that a server says it has, only the first ones are tried. */
const MAX_ADVERTISED_ADDRESSES = 8;

const DEFAULTS = {
  quorumListenOnAllIPs: false,
  multiAddressEnabled: false,
  connectTimeoutMs: 5000,
  handshakeTimeoutMs: 10_000,
  reachabilityTimeoutMs: 1000,
  bindRetries: 3,
  onEvent: () => {},
  onMessage: () => {},
};

export class QuorumCnxManager implements ElectionConnectionOwner {
  private readonly world: Pick<World, 'clock' | 'network' | 'log'>;
  private readonly options: Required<QuorumCnxOptions>;
  private readonly peer: QuorumCnxPeer;
  private readonly links = new Map<ServerId, PeerLink>();
  private readonly connectors = new Map<ServerId, FirstReachableConnector>();
  private readonly backoff: ConnectBackoff;
  private readonly pendingHandshakes: PendingHandshakes;
  private readonly listener: ElectionListener;
  private nextObserverId = -1n;
  private isHalted = false;

  constructor(world: Pick<World, 'clock' | 'network' | 'log'>, options: QuorumCnxOptions, peer: QuorumCnxPeer) {
    this.world = world;
    this.options = { ...DEFAULTS, ...options };
    this.peer = peer;
    this.backoff = new ConnectBackoff(world.clock);
    this.pendingHandshakes = new PendingHandshakes(
      world.clock,
      this.options.handshakeTimeoutMs,
      MAX_PENDING_HANDSHAKES,
    );
    this.listener = new ElectionListener(world, this.options, (connection) => this.accept(connection));
  }

  /**
   * Listens on the election addresses, and waits until that works.
   * @throws {NetworkError} (as a rejection) it did not, after all retries
   */
  listen(): Promise<void> {
    return this.listener.listen();
  }

  /** Where it listens. */
  get listenAddresses(): readonly Address[] {
    return this.listener.addresses;
  }

  /**
   * Says something to another server, as soon as there is a connection; what was to be said before and has not been is
   * forgotten. Asks for a connection, if there is none.
   * @param message not to be changed any more
   */
  send(to: ServerId, message: Buffer): void {
    if (this.isHalted) return;
    let link = this.links.get(to);
    if (link === undefined) {
      if (!this.isMember(to)) return;
      link = this.createLink(to);
      this.links.set(to, link);
    }
    link.send(message);
    this.connectAfterBackoff(to);
  }

  /** Asks for a connection to everybody to whom there is something to say. */
  connectAll(): void {
    for (const id of this.links.keys()) this.connectAfterBackoff(id);
  }

  /** Closes the connection to a server, if there is one. The next connection repeats the last message. */
  disconnect(id: ServerId): void {
    this.links.get(id)?.close();
  }

  /** Whether there is anybody to whom everything was said. If not, nothing gets out, and there is no use in saying more. */
  haveDelivered(): boolean {
    return [...this.links.values()].some((link) => link.hasDelivered);
  }

  isConnectedTo(id: ServerId): boolean {
    return this.links.get(id)?.isConnected ?? false;
  }

  /** Closes everything. */
  halt(): void {
    this.isHalted = true;
    this.listener.close();
    this.pendingHandshakes.closeAll();
    this.backoff.stop();
    for (const connector of this.connectors.values()) connector.stop();
    for (const link of this.links.values()) link.close();
    this.connectors.clear();
    this.links.clear();
  }

  // ------------------------------------------------------------------------- connections that others open

  private accept(connection: Connection): void {
    const accepted = ElectionConnection.accepted(this, connection);
    if (this.isHalted) accepted.destroy();
    else this.pendingHandshakes.add(accepted);
  }

  onInitialMessage(connection: ElectionConnection, message: InitialMessage): void {
    this.pendingHandshakes.remove(connection);
    const { id } = this.options;
    const sender = message.sender === OBSERVER_ID ? serverId(this.nextObserverId--) : message.sender;
    if (!connection.acceptClaim(sender)) {
      connection.destroy();
    } else if (sender === id) {
      const description = formatAddress(connection.remote);
      this.world.log.warn(`${description} has connected to the election port as server ${id}, but that is this server`);
      connection.destroy();
    } else if (sender > id) {
      this.attachConnection(sender, connection);
    } else {
      // It would not knock if it believed that there is a connection.
      this.links.get(sender)?.close();
      connection.destroy();
      this.connectOne(sender, message.addresses);
      this.options.onEvent('connects back', sender);
    }
  }

  // -------------------------------------------------------------------- connections that this server opens

  private connectAfterBackoff(to: ServerId): void {
    if (!this.isConnectedTo(to)) this.backoff.schedule(to, () => this.connectOne(to));
  }

  /** @param advertised where the server itself has said that it is; the configuration knows more */
  private connectOne(to: ServerId, advertised: readonly Address[] = []): void {
    if (this.isConnectedTo(to) || this.connectors.has(to)) return;
    const addresses = uniqueAddresses([
      ...advertised.slice(0, MAX_ADVERTISED_ADDRESSES),
      ...this.peer.electionAddressesOf(to),
    ]);
    if (
      addresses.length === 0 ||
      (!this.isMember(to) && this.countNonMembers(this.connectors) >= MAX_CONNECTS_TO_NON_MEMBERS)
    )
      return;
    const { connectTimeoutMs, reachabilityTimeoutMs } = this.options;
    const timeouts: ConnectTimeouts = { connectTimeoutMs, nextAddressAfterMs: reachabilityTimeoutMs };
    const connector = new FirstReachableConnector(this.world, this.backoff.rotate(to, addresses), timeouts, {
      onConnected: (connection, address) => {
        if (this.isMember(to)) this.backoff.recordAttempt(to, address);
        this.onConnected(to, connection);
      },
      onFailed: (error) => this.onConnectFailed(to, error),
    });
    this.connectors.set(to, connector);
  }

  private onConnected(to: ServerId, connection: ElectionConnection): void {
    this.connectors.delete(to);
    if (!connection.acceptClaim(to)) {
      connection.destroy();
      return;
    }
    const { id, electionAddresses, multiAddressEnabled } = this.options;
    connection.owner = this;
    connection.write(encodeInitialMessage(id, electionAddresses, multiAddressEnabled));
    if (to < id) {
      this.attachConnection(to, connection);
    } else {
      connection.end();
      this.options.onEvent('knocked', to);
    }
  }

  private onConnectFailed(to: ServerId, error: Error): void {
    this.connectors.delete(to);
    this.world.log.warn(`no connection for elections to server ${to}`, error);
  }

  // ----------------------------------------------------------------------------- connections that are used

  private attachConnection(id: ServerId, connection: ElectionConnection): void {
    let link = this.links.get(id);
    if (link === undefined) {
      if (!this.isMember(id)) this.evictOldestNonMember();
      link = this.createLink(id);
      this.links.set(id, link);
    }
    if (link.isConnected) {
      const description = `server ${id} has connected once more, from ${formatAddress(connection.remote)}`;
      this.world.log.warn(
        `${description}: its last connection is closed. Two servers with one id do that again and again`,
      );
    }
    connection.peer = id;
    if (link.attach(connection)) this.options.onEvent('repeats the last message', id);
  }

  private createLink(id: ServerId): PeerLink {
    return new PeerLink((message) => this.options.onMessage('to', id, message));
  }

  received(connection: ElectionConnection, message: Buffer): void {
    if (connection.peer === null) return;
    this.backoff.reset(connection.peer);
    this.options.onMessage('from', connection.peer, message);
    this.peer.received(connection.peer, message);
  }

  drained(connection: ElectionConnection): void {
    if (connection.peer !== null) this.links.get(connection.peer)?.flush();
  }

  closed(connection: ElectionConnection, error: Error | null): void {
    const id = connection.peer;
    if (id === null) {
      this.pendingHandshakes.remove(connection);
      if (error) this.world.log.warn(`${formatAddress(connection.remote)} did not say which server it is`, error);
      return;
    }
    this.links.get(id)?.onConnectionLost();
    if (!this.isMember(id)) this.links.delete(id);
    this.world.log.info(`the connection for elections to server ${id} is gone${error ? `: ${error.message}` : ''}`);
  }

  // ------------------------------------------------------------------------------------------- strangers

  private isMember(id: ServerId): boolean {
    return this.peer.electionAddressesOf(id).length > 0;
  }

  private countNonMembers(map: ReadonlyMap<ServerId, unknown>): number {
    return [...map.keys()].filter((id) => !this.isMember(id)).length;
  }

  /** The one that has been connected the longest has to go. */
  private evictOldestNonMember(): void {
    if (this.countNonMembers(this.links) < MAX_NON_MEMBERS) return;
    const oldest = [...this.links.keys()].find((id) => !this.isMember(id));
    if (oldest === undefined) return;
    this.links.get(oldest)?.close();
    this.links.delete(oldest);
  }
}

function uniqueAddresses(addresses: readonly Address[]): Address[] {
  return [...new Map(addresses.map((address) => [formatAddress(address), address])).values()];
}
