/**
 * The server side of a client connection. It parses incoming bytes into requests and serializes replies and watch
 * events. All replies to one chunk of requests or one batch of commits are sent in a single write, which is the main
 * reason pipelining is fast.
 *
 * Invariant: no frame is processed between the ConnectRequest and the moment its session is durable.
 *
 * @apache server.NIOServerCnxn
 */
import type { Buffer } from 'node:buffer';
import type { Connection, ConnectionHandler, World } from '#00-introduction/world.js';
import type { Watcher } from '#02-watch/watch-manager.js';
import type { AccessControl } from '#03-acl/access-control.js';
import { ArchiveError, BinaryInputArchive, type BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import { type ConnectRequest, RequestHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { KeeperState } from '#06-network-protocol/event-types.js';
import { FrameLengthError } from '#06-network-protocol/framing.js';
import { readConnectRequest, writeConnectResponse } from '#06-network-protocol/handshake.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { Xid } from '#06-network-protocol/xids.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { type ClientLimits, TooManyLargeRequestsError } from '#07-standalone-startup/back-pressure/client-limits.js';
import { FlowControl } from '#07-standalone-startup/back-pressure/flow-control.js';
import type { MemoryBudget } from '#07-standalone-startup/back-pressure/memory-budget.js';
import { RequestParser } from '#07-standalone-startup/back-pressure/request-parser.js';
import type { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { CnxnAuth } from '#07-standalone-startup/connection/cnxn-auth.js';
import { CnxnOutput, LENGTH_BYTES } from '#07-standalone-startup/connection/cnxn-output.js';
import { CnxnStats } from '#07-standalone-startup/connection/cnxn-stats.js';
import { answerFourLetterWord } from '#07-standalone-startup/connection/four-letter-reply.js';
import type { FourLetterResponse, MonitoredConnection } from '#07-standalone-startup/connection/four-letter-words.js';
import type { OutputPool } from '#07-standalone-startup/connection/output-pool.js';
import type { SessionSecret } from '#07-standalone-startup/connection/session-secret.js';
import { connectResponse } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { Request, Requester } from '#12-request-processors/request.js';
import { RequestOrder } from '#12-request-processors/request-order.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { formatAddress } from '#runtime/network-error.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

/** The server as seen by a connection. */
export interface CnxnServer {
  readonly world: Pick<World, 'clock' | 'log' | 'random'>;
  readonly config: ServerConfig;
  readonly stats: ServerStats;
  readonly access: AccessControl;
  /** The maximum length of a string or buffer in a frame. */
  readonly maxElementBytes: number;
  /** Protects the server from overload. Null on a server that accepts no sessions. */
  readonly limits: ClientLimits | null;
  /** Whether the server serves only reads. Reported to clients in the ConnectResponse. */
  readonly isReadOnly: boolean;
  /** Only a standalone server has one. */
  readonly secret?: SessionSecret | undefined;

  /** The server responds by calling `finishSessionInit`, `sendSessionExpired` or `close`. */
  processConnectRequest(cnxn: ServerCnxn, request: ConnectRequest): void;
  /** Restarts the session's timeout. Any traffic from the client counts as a heartbeat. */
  touch(session: Session): void;
  /** @param body valid only during the call */
  submit(
    cnxn: ServerCnxn,
    session: Session,
    xid: number,
    opcode: number,
    body: BinaryInputArchive,
    bytes: number,
  ): void;
  /** @returns null if there is no such command */
  executeFourLetterWord(command: string, argument?: Buffer): FourLetterResponse | null;
  /** Runs the scheduled flushes. Called after each chunk of input is processed. */
  flushReplies(): void;
  onClosed(cnxn: ServerCnxn): void;
  /** Reports an internal error, which is fatal to the server. */
  fail(error: unknown): void;
}

/** The `ServerCnxnFactory`, which holds what all connections share. */
export interface CnxnRegistry {
  readonly outputPool: OutputPool;
  readonly memory: MemoryBudget;
  readonly timeShare: TimeShare;
  /** Has the connection's `flush` called before the current event loop turn ends. */
  scheduleFlush(cnxn: ServerCnxn): void;
  /** Has the connection's `resumeIfReady` called after each batch, until it succeeds. */
  onPaused(cnxn: ServerCnxn): void;
  /** Closes the connection after a timeout, in case the client never reads its last replies. */
  startSessionlessTimer(cnxn: ServerCnxn): void;
  remove(cnxn: ServerCnxn): void;
}

export class ServerCnxn implements Requester, Watcher, ConnectionHandler, MonitoredConnection {
  /** Null until the handshake is done. */
  session: Session | null = null;
  /** The unanswered requests, in FIFO client order. Replaced by the session's queue if the session is resumed. */
  order = new RequestOrder<Request>();
  /** Further requests, which are still waiting in the server's throttler. */
  throttledCount = 0;
  /** When the current chunk of input arrived, on the monotonic clock. */
  receivedMs = 0;
  /** No more input is processed. */
  isClosing = false;
  isClosed = false;
  /** Belongs to the `MemoryBudget`. */
  chargedBytes = 0;
  /** Splits the input into length-prefixed frames. */
  readonly parser: RequestParser;
  /** Holds outgoing frames until the socket accepts them. */
  readonly output: CnxnOutput;
  /** Holds the client's identities, answers authentication packets, and rejects a client that must authenticate first. */
  readonly auth: CnxnAuth;
  /** Back-pressure: stops reading while the server is overloaded or the client is not reading its replies. */
  readonly flow: FlowControl;
  readonly stats: CnxnStats;

  private readonly server: CnxnServer;
  private readonly cnxns: CnxnRegistry;
  private readonly connection: Connection;
  /** Deserializes the current frame. */
  private readonly input: BinaryInputArchive;
  private isAwaitingHandshake = false;
  /** Old clients omit the last field of the handshake, and expect a response without it. */
  private hasReadOnlyField = false;

  constructor(server: CnxnServer, cnxns: CnxnRegistry, connection: Connection) {
    this.server = server;
    this.cnxns = cnxns;
    this.connection = connection;
    this.stats = new CnxnStats(server.stats, server.world.clock.wallMs());
    this.auth = new CnxnAuth(server, this);
    this.parser = new RequestParser(this, server.config.juteMaxBufferBytes);
    this.input = new BinaryInputArchive(NO_BYTES, 0, 0, server.maxElementBytes);
    this.output = new CnxnOutput(connection, cnxns.outputPool, cnxns.memory);
    this.flow = new FlowControl(this, connection, this.parser, server.limits, cnxns);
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
    return !this.isClosing && !this.flow.isPaused;
  }

  /** Whether the next frame must wait, because it depends on the session or the identities that the last one requested. */
  get isSuspended(): boolean {
    return this.isAwaitingHandshake || this.auth.isPending;
  }

  // -------------------------------------------------------------------------------------------- input

  data(chunk: Buffer): void {
    if (this.isClosing) return;
    this.receivedMs = this.server.world.clock.monotonicMs();
    if (this.session) this.server.touch(this.session);
    this.parser.push(chunk);
    try {
      while (this.canReadFrame() && this.parser.next()) this.readFrame();
      this.parser.saveRemainder();
      // An idle connection must not keep its last request in memory.
      this.input.reset(NO_BYTES, 0, 0);
      this.flow.pauseIfNeeded();
    } catch (error) {
      this.handleReadError(error);
    }
    // A flush updates the memory budget too.
    if (!this.output.isFlushScheduled) this.cnxns.memory.update(this);
    this.server.flushReplies();
  }

  private canReadFrame(): boolean {
    return this.isReading && !this.isSuspended && this.flow.keepsTurn();
  }

  private readFrame(): void {
    const { buffer, start, end } = this.parser.frame;
    this.server.limits?.checkRequestSize(end - start);
    this.input.reset(buffer, start, end);
    this.stats.countReceived(LENGTH_BYTES + end - start);
    if (this.session === null) {
      this.handleConnectRequest();
      return;
    }
    const { xid, type } = RequestHeader.read(this.input);
    const isAnswered = this.auth.intercept(xid, type, this.input);
    if (!isAnswered) this.server.submit(this, this.session, xid, type, this.input, end - start);
    this.flow.afterRequest(type);
  }

  private handleReadError(error: unknown): void {
    if (!isClientError(error)) {
      this.server.fail(error);
      return;
    }
    if (error instanceof FrameLengthError && this.session === null) {
      // An invalid first length may be the letters of a monitoring command, such as `ruok`.
      this.isClosing = true;
      if (answerFourLetterWord(this.server, this.cnxns, this, this.connection)) return;
    }
    const clientLabel = this.session ? `session 0x${hex(this.session.id)}` : 'a client without a session';
    this.server.world.log.warn(
      `closing connection of ${clientLabel} at ${formatAddress(this.remote)}: ${error.message}`,
    );
    this.close();
  }

  /** @returns false if the connection is still paused */
  resumeIfReady(): boolean {
    if (!this.flow.isPaused || this.isClosing) return true;
    if (!this.flow.tryResume()) return false;
    // Process the frames that were buffered during the pause.
    if (this.parser.bufferedBytes > 0) this.data(NO_BYTES);
    return true;
  }

  // ---------------------------------------------------------------------------------------- handshake

  private handleConnectRequest(): void {
    const { request, hasReadOnlyField } = readConnectRequest(this.input);
    this.hasReadOnlyField = hasReadOnlyField;
    this.isAwaitingHandshake = true;
    this.server.processConnectRequest(this, this.server.secret?.unmask(request) ?? request);
  }

  /** Frames that have arrived meanwhile wait for the end of the batch, because the caller is in the middle of a commit. */
  finishSessionInit(session: Session): void {
    if (this.isClosing) return;
    this.isAwaitingHandshake = false;
    this.session = session;
    // Unlike the handshake, requests have to wait while the server is short of memory for them.
    this.parser.budget = this.server.limits?.requestBudget ?? null;
    this.writeConnectResponse(session);
  }

  /** Tells the client that its session has expired. Also sent if the session password is wrong. */
  sendSessionExpired(): void {
    if (this.isClosing) return;
    this.writeConnectResponse(null);
    this.closeAfterReplies();
  }

  private writeConnectResponse(session: Session | null): void {
    const archive = this.output.beginFrame();
    const response = connectResponse(session, this.server.isReadOnly);
    writeConnectResponse(archive, this.server.secret?.mask(response) ?? response, this.hasReadOnlyField);
    this.output.endFrame();
    this.sendFrame();
  }

  // ------------------------------------------------------------------------------------------- output

  /** The caller writes the body to the archive. `endReply` then fills in the rest of the header. */
  beginReply(xid: number): BinaryOutputArchive {
    return this.output.beginReply(xid);
  }

  endReply(zxid: Zxid, error: ErrorCode, isWatchEvent = false): void {
    const sizeBytes = this.output.endReply(zxid, error);
    this.server.stats.recordResponseSize(sizeBytes, isWatchEvent);
    this.sendFrame();
  }

  onReplied(request: Request, lastZxid: Zxid): void {
    if (request.reservation) this.flow.replyBudget.release(request.reservation);
    this.stats.onReplied(request, lastZxid);
  }

  /** Sends a watch event. */
  process(type: number, path: string, zxid: Zxid, acl: readonly ACL[] | null): void {
    if (this.isClosed || !this.server.access.permits(acl, Perms.read, this.auth.identities)) return;
    this.server.stats.watchEvents.record(type, path, zxid);
    const reply = this.beginReply(Xid.notification);
    WatcherEvent.write(reply, { type, state: KeeperState.SyncConnected, path });
    this.endReply(zxid, ErrorCode.OK, true);
  }

  private sendFrame(): void {
    this.stats.countSent();
    if (this.output.needsFlushNow) {
      this.flush();
      this.flow.pauseIfNeeded();
    } else this.cnxns.scheduleFlush(this);
  }

  flush(): void {
    if (!this.output.needsFlush) return;
    this.stats.latencies.onRepliesFlushed(this.server.world.clock);
    this.output.flush(this.isClosing);
    this.cnxns.memory.update(this);
  }

  /** Called when the socket has room for more output. */
  drained(): void {
    // The pings of a paused client may be stuck behind its other requests, but reading replies also shows that it is alive.
    if (this.flow.isPaused && this.session && !this.isClosing) this.server.touch(this.session);
    // A TLS socket can drain again and again within one turn.
    this.cnxns.timeShare.run(() => {
      this.output.sendQueued();
      this.flush();
      this.cnxns.memory.update(this);
      this.resumeIfReady();
      return this.output.sendMore?.();
    });
  }

  // ------------------------------------------------------------------------------------------ closing

  closeAfterReplies(): void {
    if (this.isClosing) return;
    this.isClosing = true;
    this.flush();
    if (this.isClosed) return;
    this.output.end();
    this.cnxns.startSessionlessTimer(this);
  }

  /** Closes the connection immediately and discards unsent replies. */
  close(): void {
    if (!this.isClosed) this.connection.destroy();
    this.markClosed();
  }

  /** Called when the socket has closed, whichever side closed it. */
  closed(error: Error | null = null): void {
    // Requests that arrived before the close still run.
    if (this.flow.deferIfWaiting(() => this.closed(error))) return;
    // A load balancer's health check connects and then resets the connection.
    const isProbe = error !== null && this.session === null;
    if (!this.isClosing && !isProbe) this.server.stats.connectionsDropped++;
    this.markClosed();
    this.cnxns.remove(this);
    this.server.onClosed(this);
  }

  private markClosed(): void {
    this.isClosed = true;
    this.isClosing = true;
    this.output.discard();
    this.cnxns.memory.update(this);
  }
}

const isClientError = (error: unknown): error is Error =>
  error instanceof FrameLengthError ||
  error instanceof ArchiveError ||
  error instanceof TooManyLargeRequestsError ||
  // A very high `jute.maxbuffer` admits a longer string than Node.js can represent.
  (error instanceof Error && 'code' in error && error.code === 'ERR_STRING_TOO_LONG');
