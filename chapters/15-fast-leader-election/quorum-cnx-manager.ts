/**
 * Manages the election connections, keeping at most one between each pair of servers.
 *
 * Two servers may connect to each other at the same time, and each could then close the connection that the other
 * keeps. The tiebreak is that only a connection opened by the server with the higher ID survives. The server with the
 * lower ID connects, sends its initial message and closes the connection, which asks the other server to connect back.
 *
 * Without quorum TLS, the ID that a peer claims is not verified, so every resource that an unknown peer can consume is
 * bounded. The messages are votes and, if reconfiguration is enabled, newer configurations.
 *
 * @apache quorum.QuorumCnxManager
 */
import type { Buffer } from 'node:buffer';
import type { Address, Connection, World } from '#00-introduction/world.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { ConnectBackoff } from '#15-fast-leader-election/connections/connect-backoff.js';
import {
  type ConnectTimeouts,
  FirstReachableConnector,
} from '#15-fast-leader-election/connections/connect-first-reachable.js';
import { advertisedMatch, DuplicateIds, hasSameOrigin } from '#15-fast-leader-election/connections/duplicate-ids.js';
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
  /** This server's advertised election addresses. At least one. */
  readonly electionAddresses: readonly Address[];
  /** Whether to listen on all local addresses instead of the configured ones. */
  readonly quorumListenOnAllIPs?: boolean;
  /** Whether to advertise all addresses. Only ZooKeeper 3.6 and later understand that. */
  readonly multiAddressEnabled?: boolean;
  /** `cnxTimeout`. Default: 5000. */
  readonly connectTimeoutMs?: number;
  /** The time for an outgoing TLS handshake, or for an accepted connection's initial message. Default: 10,000. */
  readonly handshakeTimeoutMs?: number;
  /** How long to wait for one address before trying the next in parallel. Default: 1000. */
  readonly reachabilityTimeoutMs?: number;
  /** The number of bind attempts (`electionPortBindRetry`); 0 means no limit. Default: 3. */
  readonly bindRetries?: number;
  /** Called for events that the simulator records. */
  readonly onEvent?: (event: QuorumCnxEvent, peer: ServerId) => void;
  /** Called for each message sent or received, to draw elections on a real network. */
  readonly onMessage?: (direction: 'to' | 'from', peer: ServerId, message: Buffer) => void;
  /** Called for each message from a peer that is known to be the server at its configured address. */
  readonly onVerifiedMessage?: (peer: ServerId) => void;
}

export type QuorumCnxEvent =
  /** This server has asked a server with a higher ID to connect back, and closed the connection. */
  | 'connect-back requested'
  /** This server is connecting back to a server with a lower ID. */
  | 'connecting back'
  /** The last message of the previous connection was resent on a new one. */
  | 'last message resent';

/** The manager's owner, which supplies addresses and receives messages. */
export interface QuorumCnxPeer {
  /** A server's election addresses in both the committed and the proposed configuration. */
  electionAddressesOf(id: ServerId): readonly Address[];
  /** Delivers an undecoded notification. */
  received(sender: ServerId, message: Buffer): void;
}

/** What an election needs from the manager. */
export type ElectionConnections = Pick<
  QuorumCnxManager,
  'listen' | 'send' | 'connectAll' | 'disconnect' | 'isConnectedTo' | 'haveDelivered' | 'halt'
>;

/** The ID sent by an observer that has none. It is assigned a temporary ID for the life of the connection. */
const OBSERVER_ID = 2n ** 63n - 1n;

/** The maximum number of connected servers that are in no configuration, such as servers that are about to be added. */
const MAX_NON_MEMBERS = 100;
/** The maximum number of concurrent connection attempts to such servers. */
const MAX_CONNECTS_TO_NON_MEMBERS = 20;
/** The maximum number of a peer's advertised addresses that are tried. */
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
  onVerifiedMessage: () => {},
};

export class QuorumCnxManager implements ElectionConnectionOwner {
  private readonly world: Pick<World, 'clock' | 'network' | 'log'>;
  private readonly options: Required<QuorumCnxOptions>;
  private readonly peer: QuorumCnxPeer;
  private readonly links = new Map<ServerId, PeerLink>();
  private readonly connectors = new Map<ServerId, FirstReachableConnector>();
  private readonly backoff: ConnectBackoff;
  private readonly duplicateIds: DuplicateIds;
  private readonly pendingHandshakes: PendingHandshakes;
  private readonly listener: ElectionListener;
  private nextObserverId = -1n;
  private isHalted = false;

  constructor(world: Pick<World, 'clock' | 'network' | 'log'>, options: QuorumCnxOptions, peer: QuorumCnxPeer) {
    this.world = world;
    this.options = { ...DEFAULTS, ...options };
    this.peer = peer;
    this.backoff = new ConnectBackoff(world.clock);
    this.duplicateIds = new DuplicateIds(world, this.options.reachabilityTimeoutMs);
    this.pendingHandshakes = new PendingHandshakes(
      world.clock,
      this.options.handshakeTimeoutMs,
      MAX_PENDING_HANDSHAKES,
    );
    this.listener = new ElectionListener(world, this.options, (connection) => this.accept(connection));
  }

  /**
   * Binds the election addresses, retrying if necessary.
   * @throws {NetworkError} (as a rejection) if all attempts fail
   */
  listen(): Promise<void> {
    return this.listener.listen();
  }

  get listenAddresses(): readonly Address[] {
    return this.listener.addresses;
  }

  /**
   * Queues a message for a server, replacing any unsent one, and connects if there is no connection.
   * @param message must not be modified afterward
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

  /** Connects to every server that has a link but no connection. */
  connectAll(): void {
    for (const id of this.links.keys()) this.connectAfterBackoff(id);
  }

  /** Closes the connection to a server, if there is one. The next connection repeats the last message. */
  disconnect(id: ServerId): void {
    this.links.get(id)?.close();
  }

  /** Whether at least one link has written its latest message. If none has, resending is pointless. */
  haveDelivered(): boolean {
    return [...this.links.values()].some((link) => link.hasDelivered);
  }

  isConnectedTo(id: ServerId): boolean {
    return this.links.get(id)?.isConnected ?? false;
  }

  /** Closes the listener and all connections. */
  halt(): void {
    this.isHalted = true;
    this.listener.close();
    this.pendingHandshakes.closeAll();
    this.backoff.stop();
    this.duplicateIds.stop();
    for (const connector of this.connectors.values()) connector.stop();
    for (const link of this.links.values()) link.close();
    this.connectors.clear();
    this.links.clear();
  }

  // --------------------------------------------------------------------------------- incoming connections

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
      this.world.log.warn(
        `${description} connected to the election port as server ${id}, which is this server's ID; check its myid`,
      );
      connection.destroy();
    } else if (sender > id) {
      this.keepIncoming(sender, connection);
    } else {
      this.connectBack(sender, connection);
      this.options.onEvent('connecting back', sender);
    }
  }

  /** Replaces any existing connection, unless that one has a better claim to the ID. */
  private keepIncoming(id: ServerId, newcomer: ElectionConnection): void {
    const link = this.links.get(id);
    const incumbent = link?.currentConnection;
    const configured = this.peer.electionAddressesOf(id);
    if (!link || !incumbent || configured.length === 0 || hasSameOrigin(incumbent, newcomer)) {
      this.attachConnection(id, newcomer);
      return;
    }
    link.resend();
    const onNewcomerWins = (message: Buffer | null): void => {
      newcomer.owner = this;
      this.attachConnection(id, newcomer);
      if (message !== null) this.received(newcomer, message);
    };
    this.duplicateIds.decide({ id, configured, incumbent, newcomer, onNewcomerWins });
  }

  /** The peer asks for a new connection, so any existing one is stale, unless the request comes from a clone. */
  private connectBack(id: ServerId, request: ElectionConnection): void {
    const link = this.links.get(id);
    const incumbent = link?.currentConnection;
    const configured = this.peer.electionAddressesOf(id);
    const isContested =
      incumbent?.isAtConfiguredAddress === true &&
      this.world.clock.monotonicMs() < incumbent.replyDeadlineMs &&
      (advertisedMatch(request.advertised, configured) < 0 || request.remote.host !== incumbent.remote.host);
    if (isContested) this.duplicateIds.onRivalClaim(id, request, incumbent);
    link?.close();
    request.destroy();
    this.connectOne(id, request.advertised, isContested);
  }

  // --------------------------------------------------------------------------------- outgoing connections

  private connectAfterBackoff(to: ServerId): void {
    if (!this.isConnectedTo(to)) this.backoff.schedule(to, () => this.connectOne(to));
  }

  /**
   * @param advertised the addresses from the peer's initial message, which are tried along with the configured ones
   * @param prefersConfigured whether to try the advertised addresses last
   */
  private connectOne(to: ServerId, advertised: readonly Address[] = [], prefersConfigured = false): void {
    if (this.isConnectedTo(to) || this.connectors.has(to)) return;
    const configured = this.peer.electionAddressesOf(to);
    const others = advertised.slice(0, MAX_ADVERTISED_ADDRESSES);
    const addresses = prefersConfigured
      ? uniqueAddresses([...this.backoff.rotate(to, configured), ...others])
      : this.backoff.rotate(to, uniqueAddresses([...others, ...configured]));
    if (
      addresses.length === 0 ||
      (!this.isMember(to) && this.countNonMembers(this.connectors) >= MAX_CONNECTS_TO_NON_MEMBERS)
    )
      return;
    const { connectTimeoutMs, handshakeTimeoutMs, reachabilityTimeoutMs } = this.options;
    const timeouts: ConnectTimeouts = {
      connectTimeoutMs,
      handshakeTimeoutMs,
      nextAddressAfterMs: reachabilityTimeoutMs,
    };
    const connector = new FirstReachableConnector(this.world, addresses, timeouts, {
      onConnected: (connection, address) => {
        if (this.isMember(to)) this.backoff.recordAttempt(to, address);
        connection.isAtConfiguredAddress = advertisedMatch([address], configured) > 0;
        connection.replyDeadlineMs = this.world.clock.monotonicMs() + reachabilityTimeoutMs;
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
      this.options.onEvent('connect-back requested', to);
    }
  }

  private onConnectFailed(to: ServerId, error: Error): void {
    this.connectors.delete(to);
    this.world.log.warn(`cannot open an election connection to server ${to}`, error);
  }

  // ------------------------------------------------------------------------------ established connections

  private attachConnection(id: ServerId, connection: ElectionConnection): void {
    let link = this.links.get(id);
    if (link === undefined) {
      if (!this.isMember(id)) this.evictOldestNonMember();
      link = this.createLink(id);
      this.links.set(id, link);
    }
    if (link.isConnected) this.world.log.info(`server ${id} reconnected from ${formatAddress(connection.remote)}`);
    connection.peer = id;
    if (link.attach(connection)) this.options.onEvent('last message resent', id);
  }

  private createLink(id: ServerId): PeerLink {
    return new PeerLink((message) => this.options.onMessage('to', id, message));
  }

  received(connection: ElectionConnection, message: Buffer): void {
    if (connection.peer === null) return;
    this.backoff.reset(connection.peer);
    this.options.onMessage('from', connection.peer, message);
    if (connection.isAtConfiguredAddress) this.options.onVerifiedMessage(connection.peer);
    this.peer.received(connection.peer, message);
  }

  drained(connection: ElectionConnection): void {
    if (connection.peer !== null) this.links.get(connection.peer)?.flush();
  }

  closed(connection: ElectionConnection, error: Error | null): void {
    const id = connection.peer;
    if (id === null) {
      this.pendingHandshakes.remove(connection);
      if (error) this.world.log.warn(`${formatAddress(connection.remote)} did not send a valid initial message`, error);
      return;
    }
    this.links.get(id)?.onConnectionLost();
    this.duplicateIds.onClosedByPeer(id);
    if (!this.isMember(id)) this.links.delete(id);
    this.world.log.info(`election connection to server ${id} closed${error ? `: ${error.message}` : ''}`);
  }

  // ----------------------------------------------------------------------------------------- non-members

  private isMember(id: ServerId): boolean {
    return this.peer.electionAddressesOf(id).length > 0;
  }

  private countNonMembers(map: ReadonlyMap<ServerId, unknown>): number {
    return [...map.keys()].filter((id) => !this.isMember(id)).length;
  }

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
