/**
 * The client-facing half of a server, which is the same in every role. It opens and resumes sessions, and passes each
 * request from a connection ("cnxn") to a chain of request processors, which writes the reply to that connection.
 *
 *     connection → frames → session → throttle → chain → reply
 *
 * The role supplies the chain. A standalone server's chain is prep → sync → final. A leader's also broadcasts each
 * transaction with Zab, and a follower's forwards writes to the leader. All of them answer reads from the local tree.
 *
 * @apache server.ZooKeeperServer
 */
import type { Buffer } from 'node:buffer';
import type { World } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { AccessControl } from '#03-acl/access-control.js';
import { BoundedAccessControl } from '#03-acl/bounded-access-control.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { BudgetedWatches } from '#07-standalone-startup/back-pressure/budgeted-watches.js';
import { ClientLimits } from '#07-standalone-startup/back-pressure/client-limits.js';
import { maxElementBytes, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type FourLetterResponse,
  type FourLetterWords,
  type MonitoredServer,
  runFourLetterWord,
} from '#07-standalone-startup/connection/four-letter-words.js';
import { RequestFactory } from '#07-standalone-startup/connection/request-factory.js';
import type { SessionSecret } from '#07-standalone-startup/connection/session-secret.js';
import type { CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { decideHandshake, type RejectionReason } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { AuditLog } from '#12-request-processors/audit/audit-log.js';
import type { ReplicaState } from '#12-request-processors/operations/replica-state.js';
import { StatCache } from '#12-request-processors/replies/stat-cache.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain } from '#12-request-processors/request-chain.js';
import { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { RequestThrottler } from '#12-request-processors/throttling/request-throttler.js';
import type { Database } from '#32-storage/database.js';

/** The caller owns these resources; the server does not close them. */
export interface ServerDependencies {
  readonly world: World;
  readonly config: ServerConfig;
  readonly cnxns: ServerCnxnFactory;
  readonly database: Database;
  /** The server's ID (`myid` in an ensemble). */
  readonly serverId: bigint;
  /** The four-letter words: monitoring commands, such as `ruok`, that operators send to the client port. */
  readonly words: FourLetterWords;
  /** In an ensemble, the start of the epoch. The server has everything that was committed before it. */
  readonly epochStartZxid?: Zxid;
  readonly secret?: SessionSecret;
  readonly createChain: (owner: ChainOwner) => RequestChain;
  /** Called on a fatal error, after which no write can be acknowledged. */
  readonly onFailure: (error: unknown) => void;
}

export class ZooKeeperServer implements CnxnServer, MonitoredServer, ChainOwner {
  readonly world: World;
  readonly config: ServerConfig;
  readonly serverId: bigint;
  /** Accepts client connections, and maps each session to its connection. */
  readonly cnxns: ServerCnxnFactory;
  readonly database: Database;
  readonly watches: BudgetedWatches;
  /** Checks a client's identities against a znode's access control list. */
  readonly access: AccessControl;
  readonly stats: ServerStats;
  /** The tree, the watches and the rest of what the request processors work on. */
  readonly state: ReplicaState;
  readonly chain: RequestChain;
  /** Limits the rate of handshakes, and the number and size of unanswered requests. At a limit, connections pause. */
  readonly limits: ClientLimits;
  /** The maximum length of a string or buffer in a request. */
  readonly maxElementBytes: number;
  /** Keeps a standalone server's clients from computing each other's session passwords. */
  readonly secret: SessionSecret | undefined;
  startedMs = 0;

  private readonly dependencies: ServerDependencies;
  /** Turns a client's bytes into a `Request`. */
  private readonly requests: RequestFactory;
  /** Passes requests to `submitRequestNow` in arrival order: at once, unless the chain holds a configured maximum. */
  private readonly throttler: RequestThrottler;
  private isStopped = false;

  constructor(dependencies: ServerDependencies) {
    const { world, config, serverId, cnxns, database } = dependencies;
    this.dependencies = dependencies;
    this.world = world;
    this.config = config;
    this.serverId = serverId;
    this.cnxns = cnxns;
    this.database = database;
    this.secret = dependencies.secret;
    this.watches = new BudgetedWatches(database.tree, (cnxn) => cnxns.memory.update(cnxn as ServerCnxn));
    this.stats = cnxns.stats;
    this.maxElementBytes = maxElementBytes(config);
    this.access = new BoundedAccessControl(config);
    const { tree, watches, access, stats } = this;
    const { clock } = world;
    const inProcess = new RequestsInProcess();
    // The optional audit log records who changed each znode, including the ephemeral ones that end with a session.
    const audit = config.auditEnabled ? new AuditLog(world, access) : undefined;
    if (audit) database.onSessionClose = (id) => audit.logSessionClose(id, database.tree.ephemerals(id));
    this.state = { clock, tree, statCache: new StatCache(tree), watches, access, stats, inProcess, audit };
    const admit = (request: Request): void => this.submitRequestNow(request);
    const abandonSession = (session: Session): void => this.chain.abandonSession?.(session);
    this.throttler = new RequestThrottler({ clock, stats, inProcess, admit, abandonSession }, config);
    this.limits = new ClientLimits(world, config, this.state, this.throttler, cnxns);
    this.chain = dependencies.createChain(this);
    this.requests = new RequestFactory(serverId, this.state, this.chain, this.limits);
  }

  /** The tree as of the last applied transaction. Callers must not modify it. */
  get tree(): DataTree {
    return this.database.tree;
  }

  get lastZxid(): Zxid {
    return this.tree.lastProcessedZxid;
  }

  /** A server that has lost its quorum can be configured to keep serving reads, to clients that accept stale data. */
  get isReadOnly(): boolean {
    return this.chain.mode === 'read-only';
  }

  /** Requests received but not yet answered. */
  get outstanding(): number {
    return this.state.inProcess.count + this.throttler.queueLength;
  }

  // ---------------------------------------------------------------------------------------- lifecycle

  /** Starts serving clients. Throws if the request processor chain cannot start. */
  start(): void {
    this.stats.onStartServing();
    // Each change to the tree is counted for monitoring, and triggers the watches.
    this.tree.listener = this.stats.namespaces.recordWrites(this.tree, this.watches);
    this.chain.start();
    this.startedMs = this.world.clock.monotonicMs();
    this.cnxns.setZooKeeperServer(this);
    this.cnxns.memory.server = this;
  }

  /** Stops processing requests. Connections stay open until `cnxns` is closed or given another server. */
  stop(): void {
    this.isStopped = true;
    this.tree.listener = null;
    this.chain.stop();
    this.throttler.stop();
  }

  /** Reports a fatal error to the owner. */
  fail(error: unknown): void {
    if (!this.isStopped) this.dependencies.onFailure(error);
  }

  // ----------------------------------------------------------------------------------------- sessions

  /**
   * Handles the handshake, in which a client asks for a new session or resumes one with its ID and password. A client
   * that has seen a later zxid than this server must ask elsewhere, so that its view never goes back in time.
   *
   * @apache server.ZooKeeperServer#processConnectRequest
   */
  processConnectRequest(cnxn: ServerCnxn, request: ConnectRequest): void {
    if (!this.limits.admitHandshake(request, this.chain)) {
      cnxn.close();
      return;
    }
    const isReadOnly = this.lacksQuorumFor(request);
    const lastZxid = this.maxClientZxid;
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.config;
    const session = (id: SessionId): Session | undefined => this.chain.findSession(id);
    const handshakeContext = { isReadOnly, lastZxid, minSessionTimeoutMs, maxSessionTimeoutMs, session };
    const decision = decideHandshake(request, handshakeContext);
    if (decision.kind === 'ask elsewhere') this.rejectConnection(cnxn, request, decision.because);
    else if (decision.kind === 'expired') this.reportExpiry(cnxn, request.sessionId);
    else if (decision.kind === 'new') this.createSession(cnxn, decision.timeoutMs);
    else this.reopenSession(cnxn, decision.session, decision.timeoutMs);
  }

  /** The highest zxid that a client may have seen. A read-only server may have shown it one that was never committed. */
  private get maxClientZxid(): Zxid {
    const { epochStartZxid = this.lastZxid } = this.dependencies;
    return this.lastZxid > epochStartZxid ? this.lastZxid : epochStartZxid;
  }

  /** Without a quorum, a server can neither accept writes nor learn whether a session that it did not open still exists. */
  private lacksQuorumFor({ readOnly, sessionId }: ConnectRequest): boolean {
    return this.isReadOnly && (!readOnly || (sessionId !== NO_SESSION && !this.chain.findSession(sessionId)));
  }

  private rejectConnection(cnxn: ServerCnxn, { lastZxidSeen }: ConnectRequest, rejection: RejectionReason): void {
    const reason = rejection === 'server is read-only' ? 'is read-only' : `is only at zxid 0x${hex(this.lastZxid)}`;
    this.world.log.warn(
      `refusing a client that has seen zxid 0x${hex(lastZxidSeen)}: this server ${reason}; the client must try another server`,
    );
    cnxn.close();
  }

  /** A client acts on an expiry at once, so Zoowalk reports it only when a crash or a failover can no longer undo it. */
  private reportExpiry(cnxn: ServerCnxn, id: SessionId): void {
    if (this.chain.confirmExpiry) this.chain.confirmExpiry(id, () => cnxn.sendSessionExpired());
    else cnxn.sendSessionExpired();
  }

  /** Opening a session is a write. The final processor answers the handshake once it has committed. */
  private createSession(cnxn: ServerCnxn, timeoutMs: number): void {
    const session = this.chain.newSession(timeoutMs);
    this.cnxns.addSession(session, cnxn);
    this.throttler.submit(this.requests.createSession(cnxn, session));
  }

  /**
   * A follower has to ask the leader whether the session is still open, so the answer may come later. If the session has
   * begun to close by then, the client has to ask again.
   */
  private reopenSession(cnxn: ServerCnxn, session: Session, timeoutMs: number): void {
    this.stats.sessionsResumed++;
    // Once this server owns the session again, a late write from the old connection would overtake the client's later ones.
    this.moveSession(session, cnxn);
    this.chain.resume(session, timeoutMs, (isOpen) => {
      if (cnxn.isClosed) return;
      if (!isOpen) cnxn.sendSessionExpired();
      else if (session.isClosing) cnxn.close();
      else {
        // The leader's notice of this very move has made all the session's connections stale.
        this.throttler.onSessionMoved(session, cnxn);
        this.cnxns.addSession(session, cnxn);
        cnxn.finishSessionInit(session);
      }
    });
  }

  /**
   * Closes the session's connection, and discards those of its requests that still wait in the throttler.
   * @param to the connection that takes over; null if it is on another server
   */
  moveSession(session: Session, to: ServerCnxn | null): void {
    this.cnxns.closeSession(session.id);
    this.throttler.onSessionMoved(session, to);
  }

  /** Restarts the session's timeout. Any traffic from the client counts as a heartbeat. */
  touch(session: Session): void {
    this.chain.touch(session);
  }

  /** Called by the chain when a session has ended or moved to another server. */
  closeSessionConnection(id: SessionId): void {
    this.cnxns.closeSession(id);
  }

  /** Watches end with their connection. The session stays open, and its client sets them again when it reconnects. */
  onClosed(cnxn: ServerCnxn): void {
    this.limits.requestBudget.release(cnxn);
    const removal = this.cnxns.memory.removalOf(cnxn, this.watches);
    this.cnxns.timeShare.run(() => !removal.next().done);
  }

  // ----------------------------------------------------------------------------------------- requests

  /** @param xid the client's sequence number for the request, which the reply repeats */
  submit(
    cnxn: ServerCnxn,
    session: Session,
    xid: number,
    opcode: number,
    archive: BinaryInputArchive,
    frameBytes: number,
  ): void {
    const request = this.requests.decode(cnxn, session, xid, opcode, archive, frameBytes);
    if (request === null) {
      cnxn.beginReply(xid);
      cnxn.endReply(zxid(-1n), ErrorCode.Unimplemented);
      cnxn.closeAfterReplies();
      return;
    }
    this.throttler.submit(request);
  }

  private submitRequestNow(request: Request): void {
    try {
      this.state.inProcess.onStarted(request);
      this.chain.submit(request);
    } catch (error) {
      this.fail(error);
    }
  }

  /** Called by the chain after it has applied a batch of writes, which makes room for more requests. */
  onBatchDone(): void {
    this.throttler.wake();
    this.chain.onBatchDone();
    this.flushReplies();
    this.cnxns.resumePaused();
    this.database.snapshotter.takeIfDue();
  }

  /** Connections buffer their replies until now, so that many replies share one system call. */
  flushReplies(): void {
    this.stats.onRepliesFlushed(this.world.clock);
    this.cnxns.flush();
  }

  executeFourLetterWord(word: string, argument?: Buffer): FourLetterResponse | null {
    return runFourLetterWord(this.dependencies.words, this.config.fourLetterWordsWhitelist, word, this, argument);
  }
}
