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
import { Buffer } from 'node:buffer';
import { type Address, NetworkError, type Timer, type World } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import {
  AuthPacket,
  ConnectRequest,
  type ConnectResponse,
  ReplyHeader,
  RequestHeader,
  WatcherEvent,
} from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type EventTypeName, eventTypeName, type KeeperStateName } from '#06-network-protocol/event-types.js';
import { FrameLengthError } from '#06-network-protocol/framing.js';
import { readConnectResponse, SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { hex, NO_SESSION, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { ClientCnxnSocket, type FrameWriter } from '#10-client-cnxn/client-cnxn-socket.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import { Heartbeat } from '#10-client-cnxn/heartbeat.js';
import { HostProvider } from '#10-client-cnxn/host-provider.js';
import { OutstandingRequests } from '#10-client-cnxn/outstanding-requests.js';
import { applyCallLimits, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { Chroot } from '#10-client-cnxn/requests/chroot.js';
import { type ClientRequest, Packet } from '#10-client-cnxn/requests/client-request.js';
import type { AuthInfo, ClientCnxnOptions, SessionCredentials } from '#10-client-cnxn/session/client-cnxn-options.js';
import { ConnectionFailures, throwIfSessionRejected } from '#10-client-cnxn/session/connection-failures.js';
import { SaslClientLogin } from '#10-client-cnxn/session/sasl-client-login.js';
import { WritableServerSearch } from '#10-client-cnxn/session/writable-server-search.js';
import { SessionExpiry } from '#10-client-cnxn/session-expiry.js';
import { ClientWatchRegistry, type WatchKind } from '#10-client-cnxn/watches/client-watch-registry.js';
import { nodeEvent, type Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { formatAddress } from '#runtime/network-error.js';
import { SaslError } from '#security/sasl/digest-md5.js';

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
      readonly isReadOnly: boolean;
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

/** The state of a `close` call in progress. */
interface PendingClose {
  readonly done: Promise<void>;
  readonly resolve: () => void;
  /** How many more connections may fail before `close` resolves without a reply from a server. */
  attemptsLeft: number;
}

/** The maximum timeout for each step of a connection attempt whose only purpose is to close the session. */
const CLOSE_CONNECT_TIMEOUT_MS = 2000;

/** @apache ClientCnxn */
export class ClientCnxn {
  readonly chroot: Chroot;
  readonly watches: ClientWatchRegistry;
  readonly failures: ConnectionFailures;
  readonly world: World;
  readonly defaultAcl: readonly ACL[] | undefined;
  hasConnected = false;
  /** Called synchronously when the session has expired. */
  onExpired: (() => void) | null = null;
  /** Called when a connection is ready for requests. */
  onEachConnection: (() => void) | null = null;
  private readonly options: ClientCnxnOptions;
  private readonly hosts: HostProvider;
  private readonly deliveries: DeliveryQueue;
  private readonly requests: OutstandingRequests;
  private readonly expiry: SessionExpiry;
  private readonly authInfos: AuthInfo[];
  private state: State;
  private session: SessionCredentials;
  /** Whether the ensemble knows the session. A session created by a read-only server does not count. */
  private hasSession: boolean;
  private hasReachedServer: boolean;
  private reportedState: KeeperStateName;
  /** The last zxid that an earlier session saw. It may belong to another history, so no handshake includes it. */
  private readonly inheritedZxid: Zxid;
  /** Whether the client will switch servers as soon as all in-flight requests have their replies. */
  private isSwitchingServer = false;
  /** Whether the session may own ephemeral nodes. */
  private hasEphemerals: boolean;
  private closing: PendingClose | null = null;

  /** @param expired the previous session of a client with `renewSession`; see `createSuccessor` */
  constructor(world: World, options: ClientCnxnOptions, expired?: ClientCnxn) {
    this.world = world;
    this.options = options;
    this.chroot = new Chroot(options.chroot);
    this.defaultAcl = options.defaultAcl;
    this.watches = new ClientWatchRegistry(options.defaultWatcher, expired?.watches);
    this.inheritedZxid = expired ? expired.requests.lastZxidSeen || expired.inheritedZxid : NO_ZXID;
    this.reportedState = expired ? 'Expired' : 'Disconnected';
    this.hasReachedServer = expired !== undefined;
    this.failures = new ConnectionFailures(world.log);
    this.hosts = new HostProvider(options.addresses, world.random);
    this.deliveries = expired?.deliveries ?? new DeliveryQueue(world.clock, world.log);
    this.requests = new OutstandingRequests(this.watches, this.deliveries);
    this.authInfos = [...options.authInfos];
    this.session = options.session ?? { id: NO_SESSION, password: Buffer.alloc(SESSION_PASSWORD_BYTES) };
    this.hasSession = options.session !== null;
    this.hasEphemerals = this.hasSession;
    const expire = () => this.expire('could not reach any server in time');
    this.expiry = new SessionExpiry(world.clock, options.sessionTimeoutMs, expire);
    this.armExpiryTimer();
    this.state = this.tryNextServer();
  }

  // ----------------------------------------------------------------------------------------- used by the API

  get sessionId(): SessionId {
    return this.session.id;
  }

  get sessionPassword(): Buffer {
    return Buffer.from(this.session.password);
  }

  get sessionTimeoutMs(): number {
    return this.expiry.timeoutMs;
  }

  get keeperState(): KeeperStateName {
    // After a long process pause, application code can run before the heartbeat timer fires.
    return this.state.kind === 'connected' && this.state.timer.isOverdue ? 'Disconnected' : this.reportedState;
  }

  get servers(): readonly Address[] {
    return this.hosts.all;
  }

  get usesTls(): boolean {
    return this.options.usesTls ?? false;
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
    return this.traced(request, result);
  }

  /**
   * Removes watches from the registry and sends a removal event to their watchers.
   * @param path the server-side path, including the chroot
   * @param watcher the watcher to remove; by default, all of them
   */
  removeLocalWatches(kinds: readonly WatchKind[], path: string, watcher?: Watcher): void {
    for (const [type, watchers] of this.watches.remove(kinds, path, watcher)) this.notifyWatchers(type, path, watchers);
  }

  /** Sends credentials to the current server, and again after every reconnect. */
  addAuthInfo(info: AuthInfo): void {
    this.authInfos.push(info);
    if (this.state.kind === 'connected') this.state.socket.send(authFrame(info));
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
    if (state.kind === 'expired') {
      // The expiry was the last event for the watchers. Only the listeners of `close` still wait for one.
      this.deliveries.queueEvent({ type: 'None', state: 'Closed', path: null }, this.watches.takeSessionWatchers());
    }
    if (state.kind === 'expired' || state.kind === 'closed') return Promise.resolve();
    const { promise: done, resolve } = deferred();
    const isConnected = state.kind === 'connected';
    this.closing = { done, resolve, attemptsLeft: this.hosts.size + (isConnected ? 1 : 0) };
    this.isSwitchingServer = false;
    if (isConnected) this.sendCloseSession();
    else if (state.kind !== 'associating' && !this.hasSession) this.terminate('closed');
    else this.expediteClose(state);
    return done;
  }

  /** Stops the client without closing the session, so that another client can resume it. */
  abandon(): void {
    if (!isTerminal(this.state)) this.terminate('closed');
  }

  /**
   * Starts to open a new session with this one's servers, credentials and kept watchers. Until it succeeds, the
   * successor reports the state `Expired` and treats requests as a disconnected client does.
   */
  createSuccessor(): ClientCnxn {
    const { hosts, authInfos, watches } = this;
    const inherited = { addresses: hosts.all, authInfos, defaultWatcher: watches.defaultWatcher };
    return new ClientCnxn(this.world, { ...this.options, ...inherited, session: null }, this);
  }

  // ---------------------------------------------------------------------------------------------- connecting

  private tryNextServer(): State {
    const { address, startsNewRound } = this.hosts.next();
    if (this.closing && this.closing.attemptsLeft > 0) return this.open(address);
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
    const remainingMs = this.hasSession ? Math.min(timeoutMs, this.expiry.remainingMs) : timeoutMs;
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
      sessionId: this.hasSession ? this.session.id : NO_SESSION,
      passwd: this.session.password,
      // A read-only server cannot close a session of the ensemble.
      readOnly: this.options.canBeReadOnly && !this.closing,
    };
    socket.send({ writeFrame: (archive) => ConnectRequest.write(archive, request) });
    this.state = { kind: 'associating', socket, timer: this.startConnectTimer(socket) };
  }

  private onConnectResponse(socket: ClientCnxnSocket, response: ConnectResponse): void {
    this.stopTimer();
    if (response.timeOut <= 0) {
      this.expire('the server refused to resume it');
      return;
    }
    const { readOnly, timeOut } = response;
    this.session = { id: response.sessionId, password: response.passwd ?? Buffer.alloc(SESSION_PASSWORD_BYTES) };
    this.hasSession ||= !readOnly;
    this.expiry.timeoutMs = timeOut;
    this.expiry.lastHeardMs = socket.lastHeardMs;
    const { sasl } = this.options;
    if (sasl === undefined) {
      this.onConnected(socket, readOnly);
      return;
    }
    this.armExpiryTimer();
    const login = new SaslClientLogin(socket, sasl, this.world.random);
    this.state = { kind: 'loggingIn', socket, login, isReadOnly: readOnly, timer: this.startConnectTimer(socket) };
  }

  /** Handles one SASL step. Rejected credentials are terminal, because a retry would fail in the same way. */
  private onSaslResponse(
    { socket, login, isReadOnly }: Extract<State, { kind: 'loggingIn' }>,
    archive: BinaryInputArchive,
  ): void {
    try {
      if (!login.receive(archive)) return;
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      this.failures.record(socket.address, error, false);
      if (!this.closing) this.failures.logLast(this.sessionName);
      this.terminate(this.closing ? 'closed' : 'authFailed');
      return;
    }
    this.stopTimer();
    this.onConnected(socket, isReadOnly);
  }

  private onConnected(socket: ClientCnxnSocket, readOnly: boolean): void {
    const { timeoutMs: timeOut } = this.expiry;
    this.expiry.stop();
    this.hasConnected = true;
    this.hosts.onConnected();
    this.failures.reset();
    const search = readOnly && !this.closing ? this.startWritableServerSearch() : null;
    this.state = { kind: 'connected', socket, search, timer: new Heartbeat(this.world.clock, socket, timeOut) };
    this.world.log.info(`${this.sessionName} is connected to ${formatAddress(socket.address)}, timeout ${timeOut} ms`);
    // Closing a session needs only the session password, not credentials or watches.
    if (!this.closing || this.requests.hasUnsent) this.primeConnection(socket);
    this.sendRequests();
    if (this.closing) this.sendCloseSession();
    else this.changeState(readOnly ? 'ConnectedReadOnly' : 'SyncConnected');
  }

  /** Sends the client's credentials and restores its watches. */
  private primeConnection(socket: ClientCnxnSocket): void {
    for (const info of this.authInfos) socket.send(authFrame(info));
    this.watches.resetServerWatches();
    const { lastZxidSeen } = this.requests;
    this.requests.lastZxidSeen ||= this.inheritedZxid;
    this.requests.restoreWatches(socket);
    this.requests.lastZxidSeen = lastZxidSeen;
    this.onEachConnection?.();
  }

  private startWritableServerSearch(): Timer {
    const next = () => this.hosts.next().address;
    return new WritableServerSearch(this.world, next, (address) => {
      this.hosts.prefer(address);
      this.switchServer();
    });
  }

  // ------------------------------------------------------------------------------------------------- sending

  private admit(packet: Packet, { signal, timeoutMs = this.options.requestTimeoutMs }: CallOptions = {}): void {
    if (signal || timeoutMs !== undefined) applyCallLimits(packet, { signal, timeoutMs }, this.world.clock);
    if (packet.isCanceled) return;
    if (this.chroot.prefix !== '') packet.chroot = this.chroot;
    if (packet.request.createsEphemeral) this.hasEphemerals = true;
    this.enqueue(packet);
  }

  private traced<T>({ operation, path }: ClientRequest<T>, result: Promise<T>): Promise<T> {
    const { diagnostics } = this.options;
    return diagnostics?.isTracing
      ? diagnostics.traceRequest({ operation, path, sessionId: this.sessionId }, result)
      : result;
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
      this.onConnectResponse(socket, readConnectResponse(archive));
      return;
    }
    if (this.state.kind === 'loggingIn') {
      this.onSaslResponse(this.state, archive);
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
        this.receiveEvent(WatcherEvent.read(archive), header.zxid);
        return;
      default: {
        const { request } = this.requests.receive(header, archive);
        if (request.type === OpCode.closeSession) this.terminate('closed');
        else if (this.isSwitchingServer) this.switchServer();
      }
    }
  }

  private receiveEvent(event: WatcherEvent, zxid: Zxid): void {
    const type = eventTypeName(event.type);
    if (type === undefined || type === 'None' || event.path === null) {
      throw new ProtocolError(`received an invalid watch event of type ${event.type}`);
    }
    for (const notification of this.watches.dispatch(type, event.path)) this.notifyWatchers(...notification, zxid);
  }

  notifyWatchers(type: EventTypeName, path: string, watchers: ReadonlySet<Watcher>, zxid?: Zxid): void {
    this.deliveries.queueEvent(nodeEvent(type, this.chroot.toClient(path), zxid), watchers);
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

  private onConnectionLost(socket: ClientCnxnSocket, reason: Error): void {
    const { kind } = this.state;
    const isLoginRejected = kind === 'loggingIn' && !(reason instanceof NetworkError);
    this.failures.record(
      socket.address,
      isLoginRejected ? closedDuringLoginError(reason) : reason,
      kind === 'associating',
    );
    this.stopTimer();
    if (!this.closing) this.failures.logLast(this.sessionName);
    if (reason instanceof FrameLengthError && reason.lengthBytes > 0) {
      // Replies arrive in request order, so the oversized frame was the reply to the oldest in-flight request.
      const detail = `the reply is ${reason.lengthBytes} bytes, but the client accepts at most ${this.options.maxFrameBytes} (maxFrameBytes)`;
      this.requests.failNext(ErrorCode.ConnectionLoss, detail);
    }
    this.requests.fail(ErrorCode.ConnectionLoss);
    if (this.closing && !this.hasSession) {
      this.terminate('closed');
      return;
    }
    if (this.closing && --this.closing.attemptsLeft === 0) this.notifyClosed();
    this.reconnect();
  }

  private reconnect(): void {
    this.isSwitchingServer = false;
    if (this.state.kind === 'connected') this.expiry.lastHeardMs = this.state.socket.lastHeardMs;
    this.armExpiryTimer();
    this.state = this.tryNextServer();
    if (!this.closing && this.hasConnected) this.changeState('Disconnected');
  }

  private armExpiryTimer(): void {
    if (this.hasSession) this.expiry.start(!this.keepsProcessAlive);
    else if (this.reportedState === 'Expired') this.expiry.hold(!this.requests.hasUnsent && !this.mayReachServer);
  }

  /**
   * Whether the application can observe what happens to the session. If it can, the process stays alive until the
   * client reconnects or the session expires. An unused client that was never closed does not keep the process alive.
   */
  private get keepsProcessAlive(): boolean {
    if (this.closing) return false;
    // Queued requests and session watchers also observe an expiry, so they count even if every server is gone for good.
    if (this.requests.hasUnsent || this.watches.hasSessionWatcher) return true;
    return (this.hasEphemerals || this.watches.hasWatches) && this.mayReachServer;
  }

  private get mayReachServer(): boolean {
    return !this.hosts.all.every(this.options.isPermanentlyClosed);
  }

  private expire(reason: string): void {
    if (!this.closing) this.world.log.warn(`${this.sessionName} has expired: ${reason}`);
    this.terminate(this.closing ? 'closed' : 'expired');
    if (!this.closing) this.onExpired?.();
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
    if (this.closing) this.notifyClosed();
    else this.changeState(TERMINAL_STATES[kind].keeperState);
  }

  private notifyClosed(): void {
    this.changeState('Closed');
    this.closing?.resolve();
  }

  private changeState(state: KeeperStateName): void {
    if (this.reportedState === state) return;
    const watchers = this.watches.forSessionEvent(state, this.reportedState);
    this.reportedState = state;
    this.deliveries.queueEvent({ type: 'None', state, path: null }, watchers);
    this.options.onStateChange?.(state);
    this.options.diagnostics?.publishState({ state, sessionId: this.sessionId });
  }

  private stopTimer(): void {
    if ('timer' in this.state) this.state.timer.cancel();
    if (this.state.kind === 'connected') this.state.search?.cancel();
  }

  private get sessionName(): string {
    return `session 0x${hex(this.session.id)}`;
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

function authFrame({ scheme, auth }: AuthInfo): FrameWriter {
  return {
    writeFrame(archive) {
      RequestHeader.write(archive, { xid: Xid.auth, type: OpCode.auth });
      AuthPacket.write(archive, { type: 0, scheme, auth: Buffer.from(auth as string) });
    },
  };
}

const closedDuringLoginError = ({ message }: Error): Error =>
  new Error(`${message} during SASL authentication; some servers do this when the password is wrong`);

function deferred(): { promise: Promise<void>; resolve: () => void } {
  let resolve = noop;
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

const noop = (): void => {};
