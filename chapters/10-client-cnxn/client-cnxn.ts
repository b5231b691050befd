/**
 * A session as the client sees it. It outlives connections: when one breaks, the next server is asked to go on with the
 * same session, and the watches are set again.
 *
 *     waiting -> connecting -> associating [-> loggingIn] -> connected
 *        ^___________|______________|_____________|_____________|         from each of them: expired, closed, authFailed
 *
 * Here is which server it talks to, and when it ends; what travels on the connection is in outstanding-requests.ts.
 *
 * Invariants: replies come in the order of the requests, or the connection is given up; a request whose connection
 * breaks fails with ConnectionLoss, which says whether it was sent; results and events reach the program in the order in
 * which they came; nothing happens after `expired`, `closed` or `authFailed`.
 */
import { Buffer } from 'node:buffer';
import { type Address, NetworkError, type Timer, type World } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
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
import { hex, NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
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
import type { AuthInfo, ClientCnxnOptions, SessionHandover } from '#10-client-cnxn/session/client-cnxn-options.js';
import { ConnectionFailures, throwIfSessionRejected } from '#10-client-cnxn/session/connection-failures.js';
import { SaslClientLogin } from '#10-client-cnxn/session/sasl-client-login.js';
import { WritableServerSearch } from '#10-client-cnxn/session/writable-server-search.js';
import { SessionExpiry } from '#10-client-cnxn/session-expiry.js';
import { ClientWatchRegistry, type WatchKind } from '#10-client-cnxn/watches/client-watch-registry.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { formatAddress } from '#runtime/network-error.js';
import { SaslError } from '#security/sasl/digest-md5.js';

type State =
  /** Between two attempts. */
  | { readonly kind: 'waiting'; readonly address: Address; readonly timer: Timer }
  /** For TCP. */
  | { readonly kind: 'connecting'; readonly socket: ClientCnxnSocket; readonly timer: Timer }
  /** The ConnectRequest is sent. */
  | { readonly kind: 'associating'; readonly socket: ClientCnxnSocket; readonly timer: Timer }
  /** By SASL, if the client does so. */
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
      /** On a server that can only be read from: looks for a better one. */
      readonly search: Timer | null;
    }
  | { readonly kind: 'expired' }
  | { readonly kind: 'closed' }
  | { readonly kind: 'authFailed' };

type TerminalState = 'expired' | 'closed' | 'authFailed';

/** What `close` has begun. */
interface PendingClose {
  readonly done: Promise<void>;
  readonly resolve: () => void;
  /** So many connections may fail before it is done without them. */
  attemptsLeft: number;
}

/** So long a server may take for each step of a new connection when that is only needed to end the session. */
const CLOSE_CONNECT_TIMEOUT_MS = 2000;

/** @apache ClientCnxn */
export class ClientCnxn {
  readonly chroot: Chroot;
  readonly watches: ClientWatchRegistry;
  readonly failures: ConnectionFailures;
  readonly world: World;
  private readonly options: ClientCnxnOptions;
  private readonly hosts: HostProvider;
  private readonly deliveries: DeliveryQueue;
  private readonly requests: OutstandingRequests;
  private readonly expiry: SessionExpiry;
  private readonly authInfos: AuthInfo[];
  private state: State;
  private session: SessionHandover;
  /** Whether the ensemble knows the session: not what a server that can only be read from has made up. */
  private hasSession: boolean;
  private hasReachedServer = false;
  private reportedState: KeeperStateName = 'Disconnected';
  /** Whether it changes to another server as soon as all that was sent is answered. */
  private isSwitchingServer = false;
  /** Whether the session may have nodes that go with it. */
  private hasEphemerals: boolean;
  private closing: PendingClose | null = null;

  constructor(world: World, options: ClientCnxnOptions) {
    this.world = world;
    this.options = options;
    this.chroot = new Chroot(options.chroot);
    this.watches = new ClientWatchRegistry(options.defaultWatcher);
    this.failures = new ConnectionFailures(world.log);
    this.hosts = new HostProvider(options.addresses, world.random);
    this.deliveries = new DeliveryQueue(world.clock, world.log);
    this.requests = new OutstandingRequests(this.watches, this.deliveries);
    this.authInfos = [...options.authInfos];
    this.session = options.session ?? { id: NO_SESSION, password: Buffer.alloc(SESSION_PASSWORD_BYTES) };
    this.hasSession = options.session !== null;
    this.hasEphemerals = this.hasSession;
    const expire = () => this.expire('no server was reached in time');
    this.expiry = new SessionExpiry(world.clock, options.sessionTimeoutMs, expire);
    this.armExpiryTimer();
    this.state = this.tryNextServer();
  }

  // ------------------------------------------------------------------------------------- for the API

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
    // After a long pause of the program its code may run before any timer does.
    return this.state.kind === 'connected' && this.state.timer.isOverdue ? 'Disconnected' : this.reportedState;
  }

  /**
   * Sends a request, as soon as there is a connection.
   * @throws {OperationError} (as a rejection) the server's error, ConnectionLoss, SessionExpired or AuthFailed
   * @throws {AbortError} (as a rejection)
   */
  submit<T>(request: ClientRequest<T>, limits?: CallOptions): Promise<T> {
    return new Promise((resolve, reject) => {
      const packet = new Packet(request, resolve, reject) as Packet;
      if (request.watch) packet.onWatchSettled = this.watches.trackPending(request.watch.path);
      if (isTerminal(this.state)) this.rejectPacket(packet, TERMINAL_STATES[this.state.kind].errorCode);
      else if (this.closing) this.rejectPacket(packet, ErrorCode.SessionExpired);
      else this.admit(packet, limits);
    });
  }

  /**
   * Takes watches out, and tells them so.
   * @param path as the server knows it
   * @param watcher whose; by default, everybody's
   */
  removeLocalWatches(kinds: readonly WatchKind[], path: string, watcher?: Watcher): void {
    for (const [type, watchers] of this.watches.remove(kinds, path, watcher)) this.notifyWatchers(type, path, watchers);
  }

  /** Tells this server, and each later one, who the client is. */
  addAuthInfo(info: AuthInfo): void {
    this.authInfos.push(info);
    if (this.state.kind === 'connected') this.state.socket.send(authFrame(info));
  }

  /** Takes another list of servers. The client may change to another one, so that all have as many clients. */
  updateServers(addresses: readonly Address[]): void {
    const server = 'socket' in this.state ? this.state.socket.address : null;
    if (this.hosts.update(addresses, server)) this.switchServer();
  }

  /**
   * Ends the session on the server, to which it connects again if it has to. When no server can be reached, it is done
   * after one try with each; then it goes on trying until the session has expired, as long as the program runs. Never
   * fails.
   */
  close(): Promise<void> {
    if (this.closing) return this.closing.done;
    const { state } = this;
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

  /** Ends the client, and leaves the session to whoever takes it up. */
  abandon(): void {
    if (!isTerminal(this.state)) this.terminate('closed');
  }

  // ------------------------------------------------------------------------------ finding a server

  private tryNextServer(): State {
    const { address, startsNewRound } = this.hosts.next();
    if (this.closing && this.closing.attemptsLeft > 0) return this.open(address);
    const { retryDelayMs } = this.options;
    const roundDelayMs = startsNewRound ? retryDelayMs : 0;
    // At random, lest all clients of a server that went down come to the next one at the same moment.
    const delayMs = roundDelayMs + (this.hasReachedServer ? this.world.random.integer(retryDelayMs + 1) : 0);
    const open = () => {
      this.state = this.open(address);
    };
    if (delayMs === 0) return this.open(address);
    return { kind: 'waiting', address, timer: this.world.clock.schedule(delayMs, open, true) };
  }

  /** Somebody waits for the end of the session: no pause any more, and less patience. */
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

  /** Each server has its share of the time, so that the last of them is asked before the session is over. */
  private startConnectTimer(socket: ClientCnxnSocket): Timer {
    const { timeoutMs } = this.expiry;
    const remainingMs = this.hasSession ? Math.min(timeoutMs, this.expiry.remainingMs) : timeoutMs;
    const perServerMs = Math.ceil(remainingMs / this.hosts.size);
    const limitMs = this.closing ? Math.min(perServerMs, CLOSE_CONNECT_TIMEOUT_MS) : perServerMs;
    return this.world.clock.schedule(limitMs, () => socket.fail(new Error(`no answer within ${limitMs} ms`)));
  }

  /** TCP is there: says who we are. Nothing else is sent before the answer, which may be that the session is over. */
  private sendConnectRequest(socket: ClientCnxnSocket): void {
    this.stopTimer();
    this.hasReachedServer = true;
    const request: ConnectRequest = {
      protocolVersion: 0,
      lastZxidSeen: this.requests.lastZxidSeen,
      timeOut: this.options.sessionTimeoutMs,
      sessionId: this.hasSession ? this.session.id : NO_SESSION,
      passwd: this.session.password,
      // A server that can only be read from ends no session of the ensemble.
      readOnly: this.options.canBeReadOnly && !this.closing,
    };
    socket.send({ writeFrame: (archive) => ConnectRequest.write(archive, request) });
    this.state = { kind: 'associating', socket, timer: this.startConnectTimer(socket) };
  }

  private onConnectResponse(socket: ClientCnxnSocket, response: ConnectResponse): void {
    this.stopTimer();
    if (response.timeOut <= 0) {
      this.expire('the server says that it is over');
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

  /** The server knows the user, or says that it does not: then no other try would go better. */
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
    this.hosts.onConnected();
    this.failures.reset();
    const search = readOnly && !this.closing ? this.startWritableServerSearch() : null;
    this.state = { kind: 'connected', socket, search, timer: new Heartbeat(this.world.clock, socket, timeOut) };
    this.world.log.info(`${this.sessionName} is connected to ${formatAddress(socket.address)}, time-out ${timeOut} ms`);
    // To end a session takes no more than its password.
    if (!this.closing || this.requests.hasUnsent) this.primeConnection(socket);
    this.sendRequests();
    if (this.closing) this.sendCloseSession();
    else this.changeState(readOnly ? 'ConnectedReadOnly' : 'SyncConnected');
  }

  /** Who the client is, and what it watches. */
  private primeConnection(socket: ClientCnxnSocket): void {
    for (const info of this.authInfos) socket.send(authFrame(info));
    this.requests.restoreWatches(socket);
  }

  private startWritableServerSearch(): Timer {
    const next = () => this.hosts.next().address;
    return new WritableServerSearch(this.world, next, (address) => {
      this.hosts.prefer(address);
      this.switchServer();
    });
  }

  // ---------------------------------------------------------------------------------------- sending

  private admit(packet: Packet, { signal, timeoutMs = this.options.requestTimeoutMs }: CallOptions = {}): void {
    if (signal || timeoutMs !== undefined) applyCallLimits(packet, { signal, timeoutMs }, this.world.clock);
    if (packet.isCanceled) return;
    if (packet.request.createsEphemeral) this.hasEphemerals = true;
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

  // -------------------------------------------------------------------------------------- receiving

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
        if (this.closing) socket.fail(new Error('it does not take the proof of who the client is'));
        else this.terminate('authFailed');
        return;
      case Xid.notification:
        this.receiveEvent(WatcherEvent.read(archive));
        return;
      default: {
        const { request } = this.requests.receive(header, archive);
        if (request.type === OpCode.closeSession) this.terminate('closed');
        else if (this.isSwitchingServer) this.switchServer();
      }
    }
  }

  private receiveEvent(event: WatcherEvent): void {
    const type = eventTypeName(event.type);
    if (type === undefined || type === 'None' || event.path === null) {
      throw new ProtocolError(`an event of type ${event.type} came, which no server sends`);
    }
    this.notifyWatchers(type, event.path, this.watches.materialize(type, event.path));
  }

  private notifyWatchers(type: EventTypeName, path: string, watchers: ReadonlySet<Watcher>): void {
    this.deliveries.queueEvent({ type, state: 'SyncConnected', path: this.chroot.toClient(path) }, watchers);
  }

  // ------------------------------------------------------------------------------------------ ends

  /** Changes to another server, when all that was sent is answered. So no request fails; new ones wait. */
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
      // Answers come in the order of the requests, so this was the answer to the first of them.
      const detail = `its answer has ${reason.lengthBytes} bytes, and the client takes ${this.options.maxFrameBytes} (maxFrameBytes)`;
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
    if (!this.closing) this.changeState('Disconnected');
  }

  private armExpiryTimer(): void {
    if (this.hasSession) this.expiry.start(!this.keepsProcessAlive);
  }

  /**
   * Whether the program can notice what becomes of the session. Then it runs on until a server is there again, or the
   * session is over; a client that was forgotten does not keep it from ending.
   */
  private get keepsProcessAlive(): boolean {
    if (this.closing) return false;
    // These hear of the end, too.
    if (this.requests.hasUnsent || this.watches.hasSessionWatcher) return true;
    return (
      (this.hasEphemerals || this.watches.all().size > 0) && !this.hosts.all.every(this.options.isPermanentlyClosed)
    );
  }

  private expire(reason: string): void {
    if (!this.closing) this.world.log.warn(`${this.sessionName} has expired: ${reason}`);
    this.terminate(this.closing ? 'closed' : 'expired');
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
    this.reportedState = state;
    this.deliveries.queueEvent({ type: 'None', state, path: null }, this.watches.all());
    this.options.onStateChange?.(state);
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
  // As in Apache's client: after its end, a session is as good as expired.
  closed: { keeperState: 'Closed', errorCode: ErrorCode.SessionExpired },
  authFailed: { keeperState: 'AuthFailed', errorCode: ErrorCode.AuthFailed },
};

function isTerminal(state: State): state is Extract<State, { kind: TerminalState }> {
  return state.kind in TERMINAL_STATES;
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
  new Error(`${message} during the log-in by SASL; some do when the password is wrong`);

function deferred(): { promise: Promise<void>; resolve: () => void } {
  let resolve = noop;
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

const noop = (): void => {};
