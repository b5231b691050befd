/**
 * The server side of a client connection. It parses incoming bytes into requests and serializes replies and watch
 * events. All replies to one chunk of requests or one batch of commits are sent in a single write, which is the main
 * reason pipelining is fast.
 *
 * Invariants:
 *
 * - No frame is processed between the ConnectRequest and the moment its session is durable.
 * - No request is read while the unsent replies, plus the estimated replies to waiting reads, exceed
 *   `PAUSE_ABOVE_BYTES`.
 *
 * @apache server.NIOServerCnxn
 */
import { Buffer } from 'node:buffer';
import type { Clock, Connection, ConnectionHandler, Log } from '#00-introduction/world.js';
import type { Watcher } from '#02-watch/watch-manager.js';
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { SaslLogin, SaslResult } from '#03-acl/sasl-login.js';
import { ArchiveError, BinaryInputArchive, type BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import {
  AuthPacket,
  type ConnectRequest,
  GetSASLRequest,
  RequestHeader,
  SetSASLResponse,
  WatcherEvent,
} from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { KeeperState } from '#06-network-protocol/event-types.js';
import { FrameLengthError } from '#06-network-protocol/framing.js';
import { readConnectRequest, writeConnectResponse } from '#06-network-protocol/handshake.js';
import { hex, NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { BackloggedConnection, BacklogLimit } from '#07-standalone-startup/back-pressure/backlog-limit.js';
import { ReplyBudget } from '#07-standalone-startup/back-pressure/reply-budget.js';
import type { RequestBudget } from '#07-standalone-startup/back-pressure/request-budget.js';
import { RequestParser } from '#07-standalone-startup/back-pressure/request-parser.js';
import { SendQueue } from '#07-standalone-startup/back-pressure/send-queue.js';
import type { FourLetterResponse, MonitoredConnection } from '#07-standalone-startup/four-letter-words.js';
import type { OutputPool } from '#07-standalone-startup/output-pool.js';
import { connectResponse } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';
import type { Request, Requester } from '#12-request-processors/request.js';
import { RequestOrder } from '#12-request-processors/request-order.js';
import { Latencies } from '#12-request-processors/stats/latencies.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { formatAddress } from '#runtime/network-error.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

/** The server as seen by a connection. */
export interface CnxnServer {
  readonly log: Log;
  readonly clock: Clock;
  readonly stats: ServerStats;
  readonly access: AccessControl;
  readonly maxFrameBytes: number;
  /** The maximum length of a string or buffer in a frame. */
  readonly maxElementBytes: number;
  /** Too many requests are outstanding: connections that are waiting for a reply should stop reading. */
  readonly isOverloaded: boolean;
  /** Absent on a server that accepts no sessions. */
  readonly requestBudget?: RequestBudget;
  /** Whether the server serves only reads. Reported to clients in the ConnectResponse. */
  readonly isReadOnly: boolean;

  /** The server responds by calling `finishSessionInit`, `sendSessionExpired` or `close`. */
  processConnectRequest(cnxn: ServerCnxn, request: ConnectRequest): void;
  /** Restarts the session's timeout. Any traffic from the client counts as a heartbeat. */
  touch(session: Session): void;
  /** @returns false if authentication failed. If the server has closed the connection, no reply is sent. */
  authenticate(cnxn: ServerCnxn, packet: AuthPacket): boolean | Promise<boolean>;
  /** Processes one step of a SASL exchange. */
  processSasl(cnxn: ServerCnxn, token: Buffer): SaslResult;
  /**
   * @param archive positioned at the request body; valid only during the call
   * @param frameBytes the length of the request
   */
  submit(
    cnxn: ServerCnxn,
    session: Session,
    xid: number,
    opcode: number,
    archive: BinaryInputArchive,
    frameBytes: number,
  ): void;
  /** @returns false if a request of this size would exceed `largeRequestMaxBytes` */
  checkRequestSize(frameBytes: number): boolean;
  /** @returns null if there is no such command */
  executeFourLetterWord(command: string, argument?: Buffer): FourLetterResponse | null;

  /** Asks the server to call the connection's `flush` before the current event loop turn ends. */
  scheduleFlush(cnxn: ServerCnxn): void;
  /** Runs the scheduled flushes. Called after each chunk of input is processed. */
  flushReplies(): void;
  /** The connection stopped reading. The server must call `resumeIfReady` once it has caught up. */
  onPaused(cnxn: ServerCnxn): void;
  /** The connection will close once the client has read the remaining replies. */
  onClosing(cnxn: ServerCnxn): void;
  onClosed(cnxn: ServerCnxn): void;
  /** Reports an internal error, which is fatal to the server. */
  fail(error: unknown): void;
}

/** Larger output is flushed without waiting for the end of the turn, because small requests can have large replies. */
const FLUSH_ABOVE_BYTES = 0x4_0000;
/** Back-pressure: the server stops reading requests from a client when it owes that client this much. */
const PAUSE_ABOVE_BYTES = 0x10_0000;
/** How much input is buffered for a slow reader before its socket is paused. */
const MAX_BUFFERED_BYTES = 0x1_0000;
const FOUR_LETTER_WORD_BYTES = 4;
const LENGTH_BYTES = 4;
/** The length prefix plus the ReplyHeader. */
const REPLY_HEADER_BYTES = 20;
/** The position of the error code in a reply frame. */
const ERROR_OFFSET = 16;

export class ServerCnxn implements Requester, Watcher, ConnectionHandler, MonitoredConnection, BackloggedConnection {
  /** Replaced by the session's request order once the connection has a session. */
  order = new RequestOrder<Request>();
  /** Null until the handshake is done. */
  session: Session | null = null;
  /**
   * The client's authenticated identities. Copy-on-write, so in-flight requests keep the identities they arrived with.
   */
  identities: Identities;
  /** Null until the client starts SASL authentication. */
  saslLogin: SaslLogin | null = null;
  /** When the current chunk of input arrived, on the monotonic clock. */
  receivedMs = 0;
  packetsReceived = 0;
  packetsSent = 0;
  throttledCount = 0;
  readonly establishedMs: number;
  readonly latencies = new Latencies();
  readonly budget = new ReplyBudget();
  lastOpcode: number | null = null;
  lastXid: number | null = null;
  lastZxid: Zxid | null = null;

  private readonly server: CnxnServer;
  private readonly connection: Connection;
  private readonly parser: RequestParser;
  private readonly input: BinaryInputArchive;
  private readonly outputPool: OutputPool;
  private readonly backlogLimit: BacklogLimit;
  private readonly queue: SendQueue;
  /** Output written since the last flush, or null if there is none. */
  private output: ReplyArchive | null = null;
  /** The output's `position` and `lengthBytes` at the start of the current frame. */
  private frameStart = 0;
  private lengthBeforeFrameBytes = 0;
  /** Whether to close the connection once the send queue is empty. */
  private closesWhenDrained = false;
  private isFirstFrame = true;
  /** No further frames are processed while session establishment or asynchronous authentication is pending. */
  private isAwaitingHandshake = false;
  private hasReadOnlyField = false;
  /** No more input is processed. */
  private isClosing = false;
  /** No more output is sent, although the `closed` callback may still be pending. */
  private isDestroyed = false;
  isClosed = false;
  private isPaused = false;

  constructor(server: CnxnServer, connection: Connection, outputPool: OutputPool, backlogLimit: BacklogLimit) {
    this.server = server;
    this.outputPool = outputPool;
    this.backlogLimit = backlogLimit;
    this.queue = new SendQueue(connection);
    this.connection = connection;
    this.establishedMs = server.clock.wallMs();
    // The TLS handshake has already verified the client certificate, if any.
    this.identities = server.access.identitiesOf(connection);
    this.parser = new RequestParser(this, server.maxFrameBytes);
    this.input = new BinaryInputArchive(NO_BYTES, 0, 0, server.maxElementBytes);
  }

  get remote(): Connection['remote'] {
    return this.connection.remote;
  }

  get peerCertificate(): Buffer | null {
    return this.connection.peerCertificate ?? null;
  }

  get localPort(): number {
    return this.connection.local.port;
  }

  get outstanding(): number {
    return this.order.length + this.throttledCount;
  }

  get isReading(): boolean {
    return !this.isClosing && !this.isPaused;
  }

  get hasUnsentBytes(): boolean {
    return this.unsentBytes > 0;
  }

  private get unsentBytes(): number {
    return this.connection.unsentBytes + this.queue.lengthBytes;
  }

  // -------------------------------------------------------------------------------------------- input

  data(chunk: Buffer): void {
    if (this.isClosing) return;
    this.receivedMs = this.server.clock.monotonicMs();
    if (this.session) this.server.touch(this.session);
    this.parser.push(chunk);
    try {
      while (this.canReadFrame() && this.parser.next()) this.readFrame();
      this.parser.saveRemainder();
      // An idle connection must not keep its last request in memory.
      this.input.reset(NO_BYTES, 0, 0);
      this.pauseIfNeeded();
    } catch (error) {
      this.handleReadError(error);
    }
    this.server.flushReplies();
  }

  drained(): void {
    // The pings of a paused client may be stuck behind its other requests, but reading replies also shows that it is alive.
    if (this.isPaused && this.session && !this.isClosing) this.server.touch(this.session);
    this.sendQueued();
    this.flush();
    this.resumeIfReady();
  }

  closed(error: Error | null = null): void {
    // A load balancer's health check connects and then resets the connection.
    const isProbe = error !== null && this.session === null;
    if (!this.isClosing && !isProbe) this.server.stats.connectionsDropped++;
    this.isClosed = true;
    this.isClosing = true;
    this.discardQueued();
    this.server.onClosed(this);
  }

  private canReadFrame(): boolean {
    return !this.isClosing && !this.isAwaitingHandshake && !this.isPaused;
  }

  private readFrame(): void {
    const { buffer, start, end } = this.parser.frame;
    if (!this.server.checkRequestSize(end - start)) throw new TooManyLargeRequestsError(end - start);
    this.input.reset(buffer, start, end);
    this.countReceived(LENGTH_BYTES + end - start);
    if (this.session === null) {
      this.handleConnectRequest();
    } else {
      const { xid, type } = RequestHeader.read(this.input);
      if (type === OpCode.auth) this.authenticate(xid);
      else if (type === OpCode.sasl) this.processSasl(xid);
      else if (!this.server.access.meetsAuthRequirement(this.identities)) this.rejectUnauthenticated(xid);
      else this.server.submit(this, this.session, xid, type, this.input, end - start);
      if (this.budget.reservedBytes > 0 && this.isFull) this.pauseIfNeeded();
    }
  }

  /** Copies the current request from `start` to its end, so that it can outlive the parser's buffer. */
  copyBody(start: number): Buffer {
    return Buffer.from(this.parser.frame.buffer.subarray(start, this.parser.frame.end));
  }

  /** The new identities apply to all later requests and to no earlier ones. */
  private authenticate(xid: number): void {
    const authResult = this.server.authenticate(this, AuthPacket.read(this.input));
    if (typeof authResult === 'boolean') {
      this.sendAuthReply(xid, authResult);
      return;
    }
    this.isAwaitingHandshake = true;
    authResult
      .then((isAuthenticated) => {
        if (this.isClosing) return;
        this.isAwaitingHandshake = false;
        this.sendAuthReply(xid, isAuthenticated);
        this.resumeIfReady();
        this.server.flushReplies();
      })
      .catch((error) => this.server.fail(error));
  }

  private sendAuthReply(xid: number, isAuthenticated: boolean): void {
    if (this.isClosing) return;
    this.beginReply(xid);
    this.endReply(NO_ZXID, isAuthenticated ? ErrorCode.OK : ErrorCode.AuthFailed);
    if (!isAuthenticated) this.closeAfterReplies();
  }

  /** Like `authenticate`, but handles one step of a multi-step SASL exchange. */
  private processSasl(xid: number): void {
    const { token, error } = this.server.processSasl(this, GetSASLRequest.read(this.input).token ?? NO_BYTES);
    const reply = this.beginReply(xid);
    SetSASLResponse.write(reply, { token });
    // This reply keeps its body after an error. Java's client ignores the code, and detects the failure by the null token.
    reply.patchInt(this.frameStart + ERROR_OFFSET, error);
    this.endReply(NO_ZXID, ErrorCode.OK);
    if (error !== ErrorCode.OK) this.closeAfterReplies();
  }

  /** Rejects an unauthenticated client on a server that requires authentication. */
  private rejectUnauthenticated(xid: number): void {
    this.beginReply(xid);
    this.endReply(NO_ZXID, ErrorCode.SessionClosedRequireSaslAuth);
    this.closeAfterReplies();
  }

  addIdentities(authenticated: Identities): void {
    const isNew = ({ scheme, id }: Id): boolean =>
      !this.identities.some((existing) => existing.scheme === scheme && existing.id === id);
    this.identities = [...this.identities, ...authenticated.filter(isNew).map(copyIdentity)];
  }

  private handleConnectRequest(): void {
    this.isFirstFrame = false;
    const { request, hasReadOnlyField } = readConnectRequest(this.input);
    this.hasReadOnlyField = hasReadOnlyField;
    this.isAwaitingHandshake = true;
    this.server.processConnectRequest(this, request);
  }

  private handleReadError(error: unknown): void {
    if (!isClientError(error)) {
      this.server.fail(error);
      return;
    }
    if (error instanceof FrameLengthError && this.isFirstFrame && this.checkFourLetterWord()) return;
    const clientLabel = this.session ? `session 0x${hex(this.session.id)}` : 'a client without a session';
    this.server.log.warn(`closing connection of ${clientLabel} at ${formatAddress(this.remote)}: ${error.message}`);
    this.close();
  }

  /** Called when the first four bytes are not a valid frame length, in which case they may be a four-letter word. */
  private checkFourLetterWord(): boolean {
    this.countReceived(FOUR_LETTER_WORD_BYTES);
    this.isClosing = true;
    const command = this.parser.frame.buffer.toString('latin1', 0, FOUR_LETTER_WORD_BYTES);
    const response = this.tryFourLetterWord(command);
    if (response === null) return false;
    if (typeof response === 'string') this.sendText(response);
    else this.sendTextAsync(command, response);
    return true;
  }

  private sendText(text: string): void {
    this.connection.write(Buffer.from(text, 'utf8'));
    this.countSent();
    this.connection.end();
  }

  private sendTextAsync(command: string, text: Promise<string>): void {
    // `echo conf | nc` half-closes the connection before the response is ready.
    this.connection.allowHalfOpen?.();
    text
      .then((resolvedText) => this.sendText(resolvedText))
      .catch((error) => {
        this.server.log.warn(`four-letter word ${command} failed`, error);
        this.connection.destroy();
      });
  }

  /** A failing monitoring command must not bring down the server. */
  private tryFourLetterWord(command: string): FourLetterResponse | null {
    try {
      // If the parser has joined several chunks, only the start of its buffer is filled.
      const { frame, bufferedBytes } = this.parser;
      const argument = frame.buffer.subarray(FOUR_LETTER_WORD_BYTES, bufferedBytes || frame.buffer.length);
      return this.server.executeFourLetterWord(command, argument);
    } catch (error) {
      this.server.log.warn(`four-letter word ${command} failed`, error);
      return null;
    }
  }

  private countReceived(bytes: number): void {
    this.packetsReceived++;
    this.server.stats.packetsReceived++;
    this.server.stats.bytesReceived += bytes;
  }

  private countSent(): void {
    this.packetsSent++;
    this.server.stats.packetsSent++;
  }

  // ------------------------------------------------------------------------------------------- output

  beginReply(xid: number): BinaryOutputArchive {
    const output = this.beginFrame();
    output.writeInt(xid);
    output.writeLong(NO_ZXID);
    output.writeInt(0);
    return output;
  }

  endReply(zxid: Zxid, error: ErrorCode, isWatchEvent = false): void {
    const { frameStart, lengthBeforeFrameBytes } = this;
    const output = this.openOutput();
    if (error !== ErrorCode.OK) {
      output.truncate(frameStart + REPLY_HEADER_BYTES, lengthBeforeFrameBytes + REPLY_HEADER_BYTES);
      output.patchInt(frameStart + ERROR_OFFSET, error);
    }
    output.patchLong(frameStart + 8, zxid);
    this.server.stats.recordResponseSize(output.lengthBytes - lengthBeforeFrameBytes - LENGTH_BYTES, isWatchEvent);
    this.endFrame(output);
  }

  onReplied({ operation, xid, receivedMs, reservation }: Request, lastZxid: Zxid): void {
    if (reservation) this.budget.release(reservation);
    this.lastOpcode = operation.opcode;
    // Pings and other special requests use reserved negative xids, which are not part of the client's sequence.
    if (xid >= 0) this.lastXid = xid;
    this.lastZxid = lastZxid;
    this.latencies.onReplyWritten(receivedMs);
  }

  resetStats(): void {
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.lastOpcode = null;
    this.lastXid = null;
    this.lastZxid = null;
    Object.assign(this.latencies, new Latencies());
  }

  process(type: number, path: string, zxid: Zxid, acl: readonly ACL[] | null): void {
    if (!this.server.access.permits(acl, Perms.read, this.identities)) return;
    this.server.stats.watchEvents.record(type, path, zxid);
    const reply = this.beginReply(Xid.notification);
    WatcherEvent.write(reply, { type, state: KeeperState.SyncConnected, path });
    this.endReply(zxid, ErrorCode.OK, true);
  }

  finishSessionInit(session: Session): void {
    if (this.isClosing) return;
    this.isAwaitingHandshake = false;
    this.session = session;
    this.parser.budget = this.server.requestBudget ?? null;
    this.writeConnectResponse(session);
    this.resumeIfReady();
  }

  /** Tells the client that its session has expired. Also sent if the session password is wrong. */
  sendSessionExpired(): void {
    this.writeConnectResponse(null);
    this.closeAfterReplies();
  }

  /** Writes the buffered output to the socket or the send queue. */
  flush(): void {
    const { output } = this;
    if (output === null) return;
    this.latencies.onRepliesFlushed(this.server.clock);
    const isBlocked = this.hasUnsentBytes;
    // Until the socket drains, output collects in one archive. An archive for each small event would waste most of its memory.
    if (isBlocked && output.lengthBytes <= FLUSH_ABOVE_BYTES && !this.isClosing) return;
    this.output = null;
    if (this.isClosed || this.isDestroyed) this.outputPool.release(output);
    else if (isBlocked || output.lengthBytes > output.position) this.enqueue(output);
    // If the write does not complete at once, the socket still refers to the buffer, so it cannot be reused.
    else if (this.connection.write(output.bytes())) this.outputPool.release(output);
  }

  private enqueue(output: ReplyArchive): void {
    const excessBytes = this.unsentBytes > PAUSE_ABOVE_BYTES ? output.position : 0;
    // Copy to a buffer of the exact size, so that the archive can return to the pool.
    for (const chunk of output.chunks(Buffer.from(output.bytes()))) this.queue.push(chunk);
    this.outputPool.release(output);
    if (excessBytes > 0) this.backlogLimit.add(this, excessBytes);
    this.sendQueued();
  }

  private sendQueued(): void {
    this.queue.send();
    this.backlogLimit.shrink(this, this.queue.lengthBytes);
    if (!this.closesWhenDrained || this.queue.lengthBytes > 0) return;
    this.closesWhenDrained = false;
    this.connection.end();
  }

  private discardQueued(): void {
    this.queue.clear();
    this.backlogLimit.shrink(this, 0);
  }

  closeAfterReplies(): void {
    if (this.isClosing) return;
    this.isClosing = true;
    this.flush();
    if (this.isClosed) return;
    this.closesWhenDrained = true;
    this.sendQueued();
    this.server.onClosing(this);
  }

  /** Closes the connection immediately and discards unsent replies. */
  close(): void {
    this.isClosing = true;
    this.isDestroyed = true;
    this.discardQueued();
    if (!this.isClosed) this.connection.destroy();
  }

  closeForBacklog(excessBytes: number): void {
    this.server.log.warn(
      `closing connection of ${formatAddress(this.remote)}: the server's output backlog limit is exceeded, and this client ` +
        `has the largest backlog (${excessBytes} bytes unread). The client must read its watch events faster or watch fewer nodes`,
    );
    this.close();
  }

  private writeConnectResponse(session: Session | null): void {
    const output = this.beginFrame();
    writeConnectResponse(output, connectResponse(session, this.server.isReadOnly), this.hasReadOnlyField);
    this.endFrame(output);
  }

  private openOutput(): ReplyArchive {
    this.output ??= this.outputPool.acquire();
    return this.output;
  }

  private beginFrame(): ReplyArchive {
    const output = this.openOutput();
    this.frameStart = output.position;
    this.lengthBeforeFrameBytes = output.lengthBytes;
    output.writeInt(0);
    return output;
  }

  private endFrame(output: ReplyArchive): void {
    output.patchInt(this.frameStart, output.lengthBytes - this.lengthBeforeFrameBytes - LENGTH_BYTES);
    this.countSent();
    if (output.lengthBytes <= FLUSH_ABOVE_BYTES) {
      this.server.scheduleFlush(this);
      return;
    }
    this.flush();
    this.pauseIfNeeded();
  }

  // ------------------------------------------------------------------------------------ back-pressure

  /**
   * Resumes reading if the reason for the pause is gone.
   *
   * @returns false if the connection is still paused
   */
  resumeIfReady(): boolean {
    if (!this.isPaused || this.isClosing) return true;
    if (this.mustPause()) return false;
    this.isPaused = false;
    this.connection.resume();
    // Process the frames that were buffered during the pause.
    if (this.parser.bufferedBytes > 0) this.data(NO_BYTES);
    return true;
  }

  private pauseIfNeeded(): void {
    if (this.isClosing) return;
    if (!this.isPaused) {
      if (!this.mustPause()) return;
      this.isPaused = true;
      this.server.onPaused(this);
    }
    // Keep buffering a slow reader's input for a while without processing it, so that its pings keep the session alive.
    if (!this.isFull || this.parser.bufferedBytes > MAX_BUFFERED_BYTES) this.connection.pause();
  }

  private get isFull(): boolean {
    return this.unsentBytes + this.budget.reservedBytes > PAUSE_ABOVE_BYTES;
  }

  private mustPause(): boolean {
    if (this.isAwaitingHandshake || this.isFull || this.parser.isWaitingForRoom) return true;
    return this.outstanding > 0 && this.server.isOverloaded;
  }
}

class TooManyLargeRequestsError extends Error {
  constructor(frameBytes: number) {
    super(`request of ${frameBytes} bytes rejected: outstanding large requests would exceed largeRequestMaxBytes`);
  }
}

const isClientError = (error: unknown): error is Error =>
  error instanceof FrameLengthError || error instanceof ArchiveError || error instanceof TooManyLargeRequestsError;

/** An id may be a slice of the credentials that it was parsed from, and would keep them in memory. Joining makes a copy. */
const copyIdentity = ({ scheme, id }: Id): Id => ({ scheme, id: id && [id.slice(0, 1), id.slice(1)].join('') });
