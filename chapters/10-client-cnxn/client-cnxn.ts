/**
 * The client's session state machine. A session outlives its connections: when one is lost, the client resumes the
 * session on the next server and restores its watches.
 *
 *     waiting -> connecting -> associating [-> loggingIn] -> connected
 *        ^___________|______________|_____________|_____________|         from any state: expired, closed, authFailed
 *
 * This file chooses the server and decides when the session ends. Request pipelining is in outstanding-requests.ts.
 *
 * Invariants:
 * - Replies arrive in request order; otherwise the client closes the connection.
 * - A request whose connection is lost fails with ConnectionLoss, which reports whether it was sent.
 * - Results and events reach the application in the order in which they were received.
 * - `expired`, `closed` and `authFailed` are terminal.
 */
import type { Address, Timer, World } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import { ConnectRequest, type ConnectResponse, ReplyHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import { readConnectResponse } from '#06-network-protocol/handshake.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import { Heartbeat } from '#10-client-cnxn/heartbeat.js';
import { HostProvider } from '#10-client-cnxn/host-provider.js';
import { OutstandingRequests } from '#10-client-cnxn/outstanding-requests.js';
import { applyCallLimits, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { Chroot } from '#10-client-cnxn/requests/chroot.js';
import { type ClientRequest, Packet } from '#10-client-cnxn/requests/client-request.js';
import { AuthInfos } from '#10-client-cnxn/session/auth-infos.js';
import type { AuthInfo, ClientCnxnOptions } from '#10-client-cnxn/session/client-cnxn-options.js';
import { ClientCnxnSocket } from '#10-client-cnxn/session/client-cnxn-socket.js';
import { ClientSession } from '#10-client-cnxn/session/client-session.js';
import {
  ConnectionFailures,
  describeOversizedReply,
  throwIfSessionRejected,
} from '#10-client-cnxn/session/connection-failures.js';
import { Notifier } from '#10-client-cnxn/session/notifier.js';
import { PendingClose } from '#10-client-cnxn/session/pending-close.js';
import { ProcessKeepAlive } from '#10-client-cnxn/session/process-keep-alive.js';
import { SaslClientLogin } from '#10-client-cnxn/session/sasl-client-login.js';
import { SessionHandover } from '#10-client-cnxn/session/session-handover.js';
import { WritableServerSearch } from '#10-client-cnxn/session/writable-server-search.js';
import { SessionExpiry } from '#10-client-cnxn/session-expiry.js';
import { ClientWatchRegistry } from '#10-client-cnxn/watches/client-watch-registry.js';
import { isThrottledRestore } from '#10-client-cnxn/watches/set-watches-batches.js';
import { formatAddress } from '#runtime/network-error.js';
import type { Credentials } from '#security/sasl/digest-md5.js';

type State =
  /** Backing off between two connection attempts. */
  | { readonly kind: 'waiting'; readonly address: Address; readonly timer: Timer }
  /** Waiting for the TCP connection. */
  | { readonly kind: 'connecting'; readonly socket: ClientCnxnSocket; readonly timer: Timer }
  /** Waiting for the response to the ConnectRequest. */
  | { readonly kind: 'associating'; readonly socket: ClientCnxnSocket; readonly timer: Timer }
  /** Authenticating with SASL, if it is configured. */
  | {
      readonly kind: 'loggingIn';
      readonly socket: ClientCnxnSocket;
      readonly timer: Timer;
      readonly login: SaslClientLogin;
    }
  | {
      readonly kind: 'connected';
      readonly socket: ClientCnxnSocket;
      readonly timer: Heartbeat;
      /** The search for a writable server. Null unless the current server is read-only. */
      readonly search: Timer | null;
    }
  | { readonly kind: 'expired' }
  | { readonly kind: 'closed' }
  | { readonly kind: 'authFailed' };

type TerminalState = 'expired' | 'closed' | 'authFailed';

/** The maximum timeout for each step of a connection attempt whose only purpose is to close the session. */
const CLOSE_CONNECT_TIMEOUT_MS = 2000;

/** @apache ClientCnxn */
export class ClientCnxn {
  readonly world: World;
  readonly options: ClientCnxnOptions;
  readonly chroot: Chroot;
  readonly defaultAcl: readonly ACL[] | undefined;
  /** The session's ID and password. */
  readonly session: ClientSession;
  readonly hosts: HostProvider;
  readonly watches: ClientWatchRegistry;
  /** Reports watch events and state changes to the application. */
  readonly notifier: Notifier;
  /** Explains and logs why connections fail. */
  readonly failures: ConnectionFailures;
  hasConnected = false;
  /** Called synchronously when the session has expired. A client with `renewSession` then opens the next one. */
  onExpired: ((handover: SessionHandover) => void) | null = null;
  private readonly deliveries: DeliveryQueue;
  private readonly requests: OutstandingRequests;
  /** Expires the session if no server can be reached in time. */
  private readonly expiry: SessionExpiry;
  /** Decides whether the process may exit while the client is disconnected. */
  private readonly keepAlive: ProcessKeepAlive;
  /** The credentials that each new connection needs. */
  private readonly authInfos: AuthInfos;
  /** What this session took over from an expired one, if any. */
  private readonly handover: SessionHandover | null;
  private state: State;
  private hasReachedServer: boolean;
  /** Whether the client will switch servers as soon as all in-flight requests have their replies. */
  private isSwitchingServer = false;
  private closing: PendingClose | null = null;

  constructor(world: World, options: ClientCnxnOptions, handover: SessionHandover | null = null) {
    this.world = world;
    this.options = options;
    this.handover = handover;
    this.hasReachedServer = handover !== null;
    this.chroot = new Chroot(options.chroot);
    this.defaultAcl = options.defaultAcl;
    this.session = new ClientSession(options.session);
    this.hosts = new HostProvider(options.addresses, world.random);
    this.watches = new ClientWatchRegistry(options.defaultWatcher, handover?.takeWatches());
    this.deliveries = handover?.deliveries ?? new DeliveryQueue(world.clock, world.log);
    this.requests = new OutstandingRequests(this.watches, this.deliveries);
    const initialState = handover ? 'Expired' : 'Disconnected';
    this.notifier = new Notifier(options, this.session, this.watches, this.deliveries, initialState);
    this.failures = new ConnectionFailures(world.log);
    this.keepAlive = new ProcessKeepAlive(options, this.hosts, this.requests, this.watches);
    this.authInfos = new AuthInfos(options.authInfos);
    const expire = () => this.expire('could not reach any server in time');
    this.expiry = new SessionExpiry(world.clock, options.sessionTimeoutMs, expire);
    this.armExpiryTimer();
    this.state = this.tryNextServer();
  }

  // ----------------------------------------------------------------------------------------- used by the API

  get sessionTimeoutMs(): number {
    return this.expiry.timeoutMs;
  }

  get keeperState(): KeeperStateName {
    // After a long process pause, application code can run before the heartbeat timer fires.
    return this.state.kind === 'connected' && this.state.timer.isOverdue ? 'Disconnected' : this.notifier.state;
  }

  get isConnected(): boolean {
    return this.state.kind === 'connected';
  }

  get isClosing(): boolean {
    return this.closing !== null;
  }

  /**
   * Queues a request, and sends it as soon as the client is connected.
   * @throws {OperationError} (as a rejection) the server's error, ConnectionLoss, SessionExpired or AuthFailed
   * @throws {AbortError} (as a rejection) if the signal is aborted
   */
  submit<T>(request: ClientRequest<T>, limits?: CallOptions): Promise<T> {
    const result = new Promise<T>((resolve, reject) => {
      const packet = new Packet(request, resolve, reject) as Packet;
      if (request.watch) packet.onWatchSettled = this.watches.trackPending(request.watch.path);
      packet.serverWatches = this.watches.server;
      if (isTerminal(this.state)) this.rejectPacket(packet, TERMINAL_STATES[this.state.kind].errorCode);
      else if (this.closing) this.rejectPacket(packet, ErrorCode.SessionExpired);
      else this.admit(packet, limits);
    });
    return this.notifier.trace(request, result);
  }

  /** Sends credentials to the current server, and again after every reconnect. */
  addAuthInfo(info: AuthInfo): void {
    this.authInfos.add(info, this.state.kind === 'connected' ? this.state.socket : null);
  }

  /** Replaces the server list. The client may switch servers to keep the load balanced. */
  updateServers(addresses: readonly Address[]): void {
    const server = 'socket' in this.state ? this.state.socket.address : null;
    if (this.hosts.update(addresses, server)) this.switchServer();
  }

  /**
   * Closes the session on the server, reconnecting first if necessary. Never rejects.
   *
   * If no server is reachable, the promise resolves after one attempt per server. The client then keeps trying in the
   * background until the session expires or the process exits.
   */
  close(): Promise<void> {
    if (this.closing) return this.closing.done;
    const { state } = this;
    if (state.kind === 'expired') this.notifier.reportCloseAfterExpiry();
    if (state.kind === 'expired' || state.kind === 'closed') return Promise.resolve();
    const isConnected = state.kind === 'connected';
    this.closing = new PendingClose(this.notifier, this.hosts.size + (isConnected ? 1 : 0));
    this.isSwitchingServer = false;
    if (isConnected) this.sendCloseSession();
    else if (state.kind !== 'associating' && !this.session.isResumable) this.terminate('closed');
    else this.expediteClose(state);
    return this.closing.done;
  }

  /** Stops the client without closing the session, so that another client can resume it. */
  abandon(): void {
    if (!isTerminal(this.state)) this.terminate('closed');
  }

  // ---------------------------------------------------------------------------------------------- connecting

  private tryNextServer(): State {
    const { address, startsNewRound } = this.hosts.next();
    if (this.closing?.hasAttemptsLeft) return this.open(address);
    const { retryDelayMs } = this.options;
    const roundDelayMs = startsNewRound ? retryDelayMs : 0;
    // Jitter keeps the clients of a failed server from all reconnecting at the same moment.
    const delayMs = roundDelayMs + (this.hasReachedServer ? this.world.random.integer(retryDelayMs + 1) : 0);
    const open = () => {
      this.state = this.open(address);
    };
    if (delayMs === 0 && !this.closing) return this.open(address);
    return { kind: 'waiting', address, timer: this.world.clock.schedule(delayMs, open, true) };
  }

  /** The application is waiting for `close`, so skip the backoff and shorten the connect timeout. */
  private expediteClose(state: Exclude<State, { kind: 'connected' | 'expired' | 'closed' }>): void {
    this.stopTimer();
    this.armExpiryTimer();
    if (state.kind === 'authFailed') this.state = this.tryNextServer();
    else if (state.kind === 'waiting') this.state = this.open(state.address);
    else this.state = { ...state, timer: this.startConnectTimer(state.socket) };
  }

  private open(address: Address): State {
    const socket: ClientCnxnSocket = new ClientCnxnSocket(this.world, address, this.options.maxFrameBytes, {
      onOpen: () => this.sendConnectRequest(socket),
      onFrame: (archive) => this.receiveFrame(socket, archive),
      onDrain: () => this.sendRequests(),
      onConnectionLost: (reason) => this.onConnectionLost(socket, reason),
    });
    return { kind: 'connecting', socket, timer: this.startConnectTimer(socket) };
  }

  /** Divides the remaining time among the servers, so that each is tried before the session expires. */
  private startConnectTimer(socket: ClientCnxnSocket): Timer {
    const { timeoutMs } = this.expiry;
    const remainingMs = this.session.isResumable ? Math.min(timeoutMs, this.expiry.remainingMs) : timeoutMs;
    const perServerMs = Math.ceil(remainingMs / this.hosts.size);
    const limitMs = this.closing ? Math.min(perServerMs, CLOSE_CONNECT_TIMEOUT_MS) : perServerMs;
    return this.world.clock.schedule(limitMs, () =>
      socket.fail(new Error(`connect timeout: no response within ${limitMs} ms`)),
    );
  }

  /** Starts the handshake. Nothing else is sent before the response, which may say that the session has expired. */
  private sendConnectRequest(socket: ClientCnxnSocket): void {
    this.stopTimer();
    this.hasReachedServer = true;
    const request: ConnectRequest = {
      protocolVersion: 0,
      lastZxidSeen: this.requests.lastZxidSeen,
      timeOut: this.options.sessionTimeoutMs,
      sessionId: this.session.isResumable ? this.session.id : NO_SESSION,
      passwd: this.session.password,
      // A read-only server cannot close a session of the ensemble.
      readOnly: this.options.canBeReadOnly && !this.closing,
    };
    const handshake = this.handover?.pendingFence?.handshake(this.world, socket.address, request) ?? request;
    socket.send({ writeFrame: (archive) => ConnectRequest.write(archive, handshake) });
    this.state = { kind: 'associating', socket, timer: this.startConnectTimer(socket) };
  }

  private onConnectResponse(socket: ClientCnxnSocket, response: ConnectResponse): void {
    this.stopTimer();
    if (response.timeOut <= 0) {
      this.expire('the server refused to resume it');
      return;
    }
    this.session.update(response);
    this.expiry.timeoutMs = response.timeOut;
    this.expiry.lastHeardMs = socket.lastHeardMs;
    const { sasl } = this.options;
    if (sasl === undefined) this.onConnected(socket, response.readOnly);
    else this.logIn(socket, sasl, response.readOnly);
  }

  /** Rejected credentials are terminal, because a retry would fail in the same way. */
  private logIn(socket: ClientCnxnSocket, credentials: Credentials, readOnly: boolean): void {
    this.armExpiryTimer();
    const login = new SaslClientLogin(socket, credentials, this.world.random, (rejection) => {
      this.stopTimer();
      if (rejection === null) return this.onConnected(socket, readOnly);
      this.recordFailure(socket, rejection);
      this.terminate(this.closing ? 'closed' : 'authFailed');
    });
    this.state = { kind: 'loggingIn', socket, login, timer: this.startConnectTimer(socket) };
  }

  private onConnected(socket: ClientCnxnSocket, readOnly: boolean): void {
    const { timeoutMs: timeOut } = this.expiry;
    this.expiry.stop();
    this.hasConnected = true;
    this.hosts.onConnected();
    this.failures.reset();
    const search =
      readOnly && !this.closing ? new WritableServerSearch(this.world, this.hosts, () => this.switchServer()) : null;
    this.state = { kind: 'connected', socket, search, timer: new Heartbeat(this.world.clock, socket, timeOut) };
    this.world.log.info(`${this.session.name} is connected to ${formatAddress(socket.address)}, timeout ${timeOut} ms`);
    // Closing a session needs only the session password, not credentials or watches.
    if (!this.closing || this.requests.hasUnsent) this.primeConnection(socket);
    this.sendRequests();
    if (this.closing) this.sendCloseSession();
    else this.notifier.changeState(readOnly ? 'ConnectedReadOnly' : 'SyncConnected');
  }

  /** Sends the client's credentials and restores its watches. */
  private primeConnection(socket: ClientCnxnSocket): void {
    this.authInfos.sendAll(socket);
    this.watches.resetServerWatches();
    if (this.handover) this.handover.restoreWatches(this.requests, socket);
    else this.requests.restoreWatches(socket);
  }

  // ------------------------------------------------------------------------------------------------- sending

  private admit(packet: Packet, { signal, timeoutMs = this.options.requestTimeoutMs }: CallOptions = {}): void {
    if (signal || timeoutMs !== undefined) applyCallLimits(packet, { signal, timeoutMs }, this.world.clock);
    if (packet.isCanceled) return;
    if (this.chroot.prefix !== '') packet.chroot = this.chroot;
    if (packet.request.createsEphemeral) this.keepAlive.hasEphemerals = true;
    this.enqueue(packet);
  }

  private rejectPacket(packet: Packet, code: ErrorCode): void {
    packet.fail(code);
    this.deliveries.settle(packet);
  }

  private enqueue(packet: Packet): void {
    this.requests.add(packet);
    if (this.state.kind === 'connected') this.sendRequests();
    else this.armExpiryTimer();
  }

  private sendCloseSession(): void {
    const request = { type: OpCode.closeSession, operation: 'close', readReply: noop };
    this.enqueue(new Packet<unknown>(request, noop, noop));
  }

  private sendRequests(): void {
    if (this.state.kind === 'connected' && !this.isSwitchingServer) this.requests.send(this.state.socket);
  }

  // ----------------------------------------------------------------------------------------------- receiving

  private receiveFrame(socket: ClientCnxnSocket, archive: BinaryInputArchive): void {
    if (this.state.kind === 'associating') {
      throwIfSessionRejected(archive);
      const response = readConnectResponse(archive);
      this.session.hasUnansweredRequests &&= response.readOnly;
      const isAdmitted = this.handover?.pendingFence?.admits(this.world, socket.address, response) ?? true;
      if (isAdmitted) this.onConnectResponse(socket, response);
      else this.replaceConnection(socket);
      return;
    }
    if (this.state.kind === 'loggingIn') {
      this.state.login.receive(archive);
      return;
    }
    const header = ReplyHeader.read(archive);
    switch (header.xid) {
      case Xid.ping:
        return;
      case Xid.auth:
        if (header.err === ErrorCode.OK) return;
        if (this.closing) socket.fail(new Error('the server rejected the credentials'));
        else this.terminate('authFailed');
        return;
      case Xid.notification:
        this.notifier.receiveEvent(WatcherEvent.read(archive), header.zxid);
        return;
      default: {
        const { request } = this.requests.receive(header, archive);
        if (request.type === OpCode.closeSession) this.terminate('closed');
        else if (isThrottledRestore(request, header))
          socket.fail(new Error('the server is too busy to restore the watches'));
        else if (this.isSwitchingServer) this.switchServer();
      }
    }
  }

  // ------------------------------------------------------------------------------------------- disconnecting

  /** Switches servers once all in-flight requests have their replies, so that none fails. New requests are queued. */
  private switchServer(): void {
    if (isTerminal(this.state) || this.closing) return;
    this.isSwitchingServer = this.requests.hasInFlight;
    if (this.isSwitchingServer) return;
    this.stopTimer();
    if ('socket' in this.state) this.state.socket.close();
    this.reconnect();
  }

  /** Connects to the same server again. Queued requests keep waiting. */
  private replaceConnection(socket: ClientCnxnSocket): void {
    this.stopTimer();
    socket.close();
    this.hosts.prefer(socket.address);
    this.reconnect();
  }

  private onConnectionLost(socket: ClientCnxnSocket, reason: Error): void {
    this.stopTimer();
    this.recordFailure(socket, reason);
    this.session.hasUnansweredRequests ||= this.session.isResumable && this.requests.hasInFlight;
    // Replies arrive in request order, so an oversized frame was the reply to the oldest in-flight request.
    const detail = describeOversizedReply(reason, this.options.maxFrameBytes);
    if (detail !== null) this.requests.failNext(ErrorCode.ConnectionLoss, detail);
    this.requests.fail(ErrorCode.ConnectionLoss);
    if (this.closing && !this.session.isResumable) {
      this.terminate('closed');
      return;
    }
    this.closing?.onAttemptFailed();
    this.reconnect();
  }

  private recordFailure(socket: ClientCnxnSocket, reason: Error): void {
    const { kind } = this.state;
    this.failures.record(socket.address, reason, kind === 'associating' || kind === 'loggingIn' ? kind : null);
    if (!this.closing) this.failures.logLast(this.session.name);
  }

  private reconnect(): void {
    this.isSwitchingServer = false;
    if (this.state.kind === 'connected') this.expiry.lastHeardMs = this.state.socket.lastHeardMs;
    this.armExpiryTimer();
    this.state = this.tryNextServer();
    if (!this.closing && this.hasConnected) this.notifier.changeState('Disconnected');
  }

  private armExpiryTimer(): void {
    const renews = this.onExpired !== null;
    if (this.session.isResumable) this.expiry.start(this.isClosing || !this.keepAlive.awaitsReconnect(renews));
    else if (renews || this.handover) this.expiry.hold(!this.keepAlive.awaitsNewSession);
  }

  private expire(reason: string): void {
    if (!this.closing) this.world.log.warn(`${this.session.name} has expired: ${reason}`);
    this.terminate(this.closing ? 'closed' : 'expired');
    if (!this.closing) this.onExpired?.(this.createHandover());
  }

  private createHandover(): SessionHandover {
    const options = { ...this.options, addresses: this.hosts.all, authInfos: this.authInfos.all };
    const { session, watches, deliveries, requests } = this;
    return new SessionHandover(options, session, watches, deliveries, requests.lastZxidSeen, this.handover);
  }

  private terminate(kind: TerminalState): void {
    this.stopTimer();
    this.expiry.stop();
    if ('socket' in this.state) {
      this.expiry.lastHeardMs = this.state.socket.lastHeardMs;
      this.state.socket.close();
    }
    this.state = { kind };
    this.requests.fail(TERMINAL_STATES[kind].errorCode);
    if (this.closing) this.closing.finish();
    else this.notifier.changeState(TERMINAL_STATES[kind].keeperState);
  }

  private stopTimer(): void {
    if ('timer' in this.state) this.state.timer.cancel();
    if (this.state.kind === 'connected') this.state.search?.cancel();
  }
}

const TERMINAL_STATES: Readonly<Record<TerminalState, { keeperState: KeeperStateName; errorCode: ErrorCode }>> = {
  expired: { keeperState: 'Expired', errorCode: ErrorCode.SessionExpired },
  // As in Apache's client, requests on a closed session fail with SessionExpired.
  closed: { keeperState: 'Closed', errorCode: ErrorCode.SessionExpired },
  authFailed: { keeperState: 'AuthFailed', errorCode: ErrorCode.AuthFailed },
};

function isTerminal(state: State): state is Extract<State, { kind: TerminalState }> {
  return state.kind !== 'connected' && state.kind in TERMINAL_STATES;
}

const noop = (): void => {};
