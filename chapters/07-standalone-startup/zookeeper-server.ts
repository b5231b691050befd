/**
 * The client-facing server. It passes requests from connections to the request processor chain, and replies back. Its
 * connections, database and chain are supplied by its owner: a standalone server (standalone-server.ts), a leader or a
 * follower.
 *
 *     connection → frames → session → throttle → chain → reply
 *
 * @apache server.ZooKeeperServer
 */
import type { Buffer } from 'node:buffer';
import type { Clock, Log, World } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { TreeWatches } from '#02-watch/watch-manager.js';
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { AuthResult } from '#03-acl/auth-providers.js';
import { BoundedAccessControl } from '#03-acl/bounded-access-control.js';
import { checkEnsembleName, ENSEMBLE_SCHEME } from '#03-acl/ensemble-auth.js';
import { SaslLogin, type SaslResult } from '#03-acl/sasl-login.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { AuthPacket, ConnectRequest } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { RequestBudget } from '#07-standalone-startup/back-pressure/request-budget.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type FourLetterResponse,
  type FourLetterWords,
  type MonitoredServer,
  runFourLetterWord,
} from '#07-standalone-startup/four-letter-words.js';
import type { CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { ConnectionThrottle } from '#09-session-creation/connection-throttle.js';
import { decideHandshake, type RejectionReason } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { AuditLog } from '#12-request-processors/audit/audit-log.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import { type DecodedRequest, decodeRequest } from '#12-request-processors/operations/operation-table.js';
import { createSession } from '#12-request-processors/operations/session.js';
import type { ReplicaState } from '#12-request-processors/replica-state.js';
import { StatCache } from '#12-request-processors/replies/stat-cache.js';
import {
  forwardedSizeBytes,
  type RawRequest,
  type Request,
  type Reservation,
  stepOverheadBytes,
} from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';
import { RequestThrottler } from '#12-request-processors/request-throttler.js';
import { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import type { Database } from '#32-storage/database.js';
import { formatAddress } from '#runtime/network-error.js';

/** Per connection. An `auth` ACL expands to all of them, and every permission check scans them. */
const MAX_IDENTITIES = 64;
/** The total length of a connection's identities, which are forwarded to the leader with every write. */
const MAX_IDENTITIES_CHARACTERS = 0x1_0000;
/** Scheme names come from unauthenticated clients, so they are truncated in the log. */
const MAX_LOGGED_SCHEME_LENGTH = 100;

const areWithinLimits = (identities: Identities): boolean =>
  identities.length <= MAX_IDENTITIES &&
  identities.reduce((sum, { id }) => sum + (id?.length ?? 0), 0) <= MAX_IDENTITIES_CHARACTERS;

/** The caller owns these resources; the server does not close them. */
export interface ServerDependencies {
  readonly world: World;
  readonly config: ServerConfig;
  readonly cnxns: ServerCnxnFactory;
  readonly database: Database;
  /** The server's ID (`myid` in an ensemble). */
  readonly serverId: bigint;
  /** The four-letter words that the server supports. */
  readonly words: FourLetterWords;
  readonly createChain: (owner: ChainOwner) => RequestChain;
  /** Called on a fatal error, after which no write can be acknowledged. */
  readonly onFailure: (error: unknown) => void;
}

export class ZooKeeperServer implements CnxnServer, MonitoredServer, ChainOwner {
  readonly log: Log;
  readonly clock: Clock;
  readonly stats: ServerStats;
  startedMs = 0;
  readonly maxFrameBytes: number;
  readonly maxElementBytes: number;
  readonly config: ServerConfig;
  readonly world: World;
  readonly access: AccessControl;
  readonly watches = new TreeWatches();
  readonly state: ReplicaState;

  private readonly dependencies: ServerDependencies;
  private readonly cnxns: ServerCnxnFactory;
  private readonly chain: RequestChain;
  private readonly inProcess = new RequestsInProcess();
  private readonly throttler: RequestThrottler;
  readonly connectionThrottle: ConnectionThrottle;
  readonly requestBudget: RequestBudget;
  private isStopped = false;

  constructor(dependencies: ServerDependencies) {
    const { world, config, database } = dependencies;
    this.dependencies = dependencies;
    this.world = world;
    this.config = config;
    this.cnxns = dependencies.cnxns;
    this.stats = this.cnxns.stats;
    this.log = world.log;
    this.clock = world.clock;
    this.maxFrameBytes = config.juteMaxBufferBytes;
    this.maxElementBytes = maxElementBytes(config);
    this.access = new BoundedAccessControl(config);
    this.connectionThrottle = new ConnectionThrottle(world, config);
    const { clock, watches, access, stats, inProcess } = this;
    this.requestBudget = new RequestBudget(clock, inProcess, () => this.cnxns.resumePaused());
    const audit = config.auditEnabled ? new AuditLog(this.log, access) : undefined;
    if (audit) database.onSessionClose = (id) => audit.logSessionClose(id, database.tree.ephemerals(id));
    const { tree } = database;
    this.state = { clock, tree, statCache: new StatCache(tree), watches, access, stats, inProcess, audit };
    this.chain = dependencies.createChain(this);
    this.throttler = new RequestThrottler(
      { clock, stats, inProcess, admit: (request) => this.submitRequestNow(request) },
      config,
    );
  }

  // ---------------------------------------------------------------------------------------- lifecycle

  /** Starts serving clients. Throws if the request processor chain cannot start. */
  start(): void {
    this.stats.onStartServing();
    this.tree.listener = this.stats.namespaces.recordWrites(this.tree, this.watches);
    this.chain.start();
    this.startedMs = this.clock.monotonicMs();
    this.cnxns.setZooKeeperServer(this);
  }

  /** Stops processing requests. Connections stay open until the factory is closed or given another server. */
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

  /** @apache server.ZooKeeperServer#processConnectRequest */
  processConnectRequest(cnxn: ServerCnxn, request: ConnectRequest): void {
    const isLocal = this.chain.localSessions !== undefined;
    if (!this.connectionThrottle.checkLimit(request.sessionId === NO_SESSION, isLocal)) {
      this.stats.connectionsThrottled++;
      cnxn.close();
      return;
    }
    this.stats.connectRequests++;
    this.stats.tokenDeficits.add(this.connectionThrottle.deficit);
    const isReadOnly = this.requiresQuorum(request);
    const { lastZxid } = this;
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.config;
    const session = (id: SessionId): Session | undefined => this.chain.findSession(id);
    const handshakeContext = { isReadOnly, lastZxid, minSessionTimeoutMs, maxSessionTimeoutMs, session };
    const decision = decideHandshake(request, handshakeContext);
    if (decision.kind === 'ask elsewhere') this.rejectConnection(cnxn, request, decision.because);
    else if (decision.kind === 'expired') cnxn.sendSessionExpired();
    else if (decision.kind === 'new') this.createSession(cnxn, decision.timeoutMs);
    else this.reopenSession(cnxn, decision.session, decision.timeoutMs);
  }

  /**
   * A partitioned server cannot validate a global session, only a local one. It also cannot serve a read-write client.
   */
  private requiresQuorum({ readOnly, sessionId }: ConnectRequest): boolean {
    return this.isReadOnly && (!readOnly || this.database.sessionTimeoutsMs.has(sessionId));
  }

  private rejectConnection(cnxn: ServerCnxn, { lastZxidSeen }: ConnectRequest, rejection: RejectionReason): void {
    const reason = rejection === 'server is read-only' ? 'is read-only' : `is only at zxid 0x${hex(this.lastZxid)}`;
    this.log.warn(
      `refusing a client that has seen zxid 0x${hex(lastZxidSeen)}: this server ${reason}; the client must try another server`,
    );
    cnxn.close();
  }

  private createSession(cnxn: ServerCnxn, timeoutMs: number): void {
    const session = this.chain.newSession(timeoutMs);
    this.cnxns.addSession(session, cnxn);
    this.throttler.submit(this.newRequest(session, createSession, null, cnxn, 0, 0, null, null));
  }

  private reopenSession(cnxn: ServerCnxn, session: Session, timeoutMs: number): void {
    this.stats.sessionsResumed++;
    this.chain.resume(session, timeoutMs, (isOpen) => {
      if (cnxn.isClosed) return;
      if (isOpen) {
        this.cnxns.addSession(session, cnxn);
        cnxn.finishSessionInit(session);
      } else cnxn.sendSessionExpired();
    });
  }

  touch(session: Session): void {
    this.chain.touch(session);
  }

  /** Expires a session as if it had timed out, for tests. In an ensemble, only the leader expires a global session. */
  expireSession(id: SessionId): void {
    this.chain.expireSession?.(id);
  }

  /** The global sessions whose end this server has not applied yet, and its own local sessions. */
  get sessionIds(): SessionId[] {
    const buckets = [...(this.localSessions?.buckets() ?? []), ...this.sessions.buckets()];
    const tracked = buckets.flatMap(([, sessions]) => [...sessions].map(({ id }) => id));
    return [...new Set([...this.database.sessionTimeoutsMs.keys(), ...tracked])];
  }

  closeSessionConnection(id: SessionId): void {
    this.cnxns.closeSession(id);
  }

  /** @returns false if authentication failed */
  authenticate(cnxn: ServerCnxn, { scheme, auth }: AuthPacket): boolean | Promise<boolean> {
    if (scheme === ENSEMBLE_SCHEME && this.config.hasEnsembleScheme) return this.authenticateEnsemble(cnxn, auth);
    const applyAuthResult = (authResult: AuthResult): boolean => {
      const isAuthenticated = authResult !== null && areWithinLimits([...cnxn.identities, ...authResult]);
      if (isAuthenticated) cnxn.addIdentities(authResult);
      else
        this.recordAuthFailure(
          cnxn,
          `failed authentication with scheme "${scheme?.slice(0, MAX_LOGGED_SCHEME_LENGTH)}"`,
        );
      return isAuthenticated;
    };
    const authResult = this.access.authenticate(scheme ?? '', auth, cnxn);
    return authResult instanceof Promise ? authResult.then(applyAuthResult) : applyAuthResult(authResult);
  }

  /** A wrong name gets no reply: AuthFailed would end the client's session, whereas a close makes it try the next server. */
  private authenticateEnsemble(cnxn: ServerCnxn, auth: Buffer | null): boolean {
    const outcome = checkEnsembleName(this.config.ensembleNames, auth);
    this.stats.ensembleAuth[outcome]++;
    if (outcome !== 'fail') return true;
    this.log.warn(
      `closing connection of ${formatAddress(cnxn.remote)}: it expects the ensemble "${auth?.toString('utf8', 0, MAX_LOGGED_SCHEME_LENGTH)}", ` +
        `but ensembleAuthName is ${this.config.ensembleNames.join()}; check the client's connect string`,
    );
    cnxn.closeAfterReplies();
    return false;
  }

  processSasl(cnxn: ServerCnxn, token: Buffer): SaslResult {
    cnxn.saslLogin ??= new SaslLogin(this.config, this.world.random);
    const saslResult = cnxn.saslLogin.next(token);
    cnxn.addIdentities(saslResult.authenticatedIds);
    if (saslResult.failure) this.recordAuthFailure(cnxn, `failed SASL authentication: ${saslResult.failure.message}`);
    return saslResult;
  }

  private recordAuthFailure({ remote }: ServerCnxn, description: string): void {
    this.stats.authFailures++;
    this.log.warn(`${formatAddress(remote)} ${description}`);
  }

  // ----------------------------------------------------------------------------------------- requests

  submit(
    cnxn: ServerCnxn,
    session: Session,
    xid: number,
    opcode: number,
    archive: BinaryInputArchive,
    frameBytes: number,
  ): void {
    const bodyStart = archive.position;
    const decoded = decodeRequest(opcode, archive);
    if (decoded === null) {
      cnxn.beginReply(xid);
      cnxn.endReply(zxid(-1n), ErrorCode.Unimplemented);
      cnxn.closeAfterReplies();
      return;
    }
    const { operation, record } = decoded;
    const isForwarded = this.chain.forwardsWrites && (operation.kind === 'write' || operation.awaitsLeader);
    const raw = isForwarded ? { opcode, body: cnxn.copyBody(bodyStart) } : null;
    const reservation = this.reserve(cnxn, session, decoded, frameBytes);
    const request = this.newRequest(session, operation, record, cnxn, xid, frameBytes, raw, reservation);
    this.inProcess.onRead(request);
    this.throttler.submit(request);
  }

  /** A read with nothing ahead of it needs no reservation: its reply is counted before the next request is read. */
  private reserve(cnxn: ServerCnxn, session: Session, decoded: DecodedRequest, frameBytes: number): Reservation | null {
    if (decoded.operation.kind === 'write') return cnxn.budget.reserveForWrite(decoded, frameBytes);
    if (cnxn.outstanding === 0) return null;
    return cnxn.budget.reserveForRead(decoded, frameBytes, this.tree, session.id, cnxn.identities);
  }

  private submitRequestNow(request: Request): void {
    try {
      this.inProcess.onStarted(request);
      this.chain.submit(request);
    } catch (error) {
      this.fail(error);
    }
  }

  private newRequest(
    session: Session,
    operation: Operation,
    record: unknown,
    requester: ServerCnxn,
    xid: number,
    frameBytes: number,
    raw: RawRequest | null,
    reservation: Reservation | null,
  ): Request {
    return {
      requester,
      session,
      identities: requester.identities,
      xid,
      operation,
      record,
      owner: this.dependencies.serverId,
      raw,
      receivedMs: requester.receivedMs,
      largeBytes: this.isLarge(frameBytes) ? frameBytes : 0,
      sizeBytes:
        (raw === null ? frameBytes : forwardedSizeBytes(frameBytes, requester.identities)) + stepOverheadBytes(record),
      reservation,
      awaitsCommit: operation.kind === 'write' || (this.chain.isReplicated && operation.awaitsLeader === true),
      txn: null,
    };
  }

  onBatchDone(): void {
    this.throttler.wake();
    this.chain.onBatchDone();
    this.flushReplies();
    this.cnxns.resumePaused();
    this.dependencies.database.snapshotter.takeIfDue();
  }

  // ------------------------------------------------------------------------------------ for connections

  get isOverloaded(): boolean {
    const { globalOutstandingLimit } = this.config;
    return this.inProcess.count > globalOutstandingLimit || this.throttler.queueLength > globalOutstandingLimit;
  }

  /** @returns false if a request of this size would exceed `largeRequestMaxBytes` */
  checkRequestSize(frameBytes: number): boolean {
    if (!this.isLarge(frameBytes)) return true;
    if (this.inProcess.largeBytes + frameBytes <= this.config.largeRequestMaxBytes) return true;
    this.stats.largeRequestsRejected++;
    return false;
  }

  private isLarge(frameBytes: number): boolean {
    const { largeRequestThresholdBytes } = this.config;
    return largeRequestThresholdBytes !== -1 && frameBytes > largeRequestThresholdBytes;
  }

  scheduleFlush(cnxn: ServerCnxn): void {
    this.cnxns.scheduleFlush(cnxn);
  }

  flushReplies(): void {
    this.stats.onRepliesFlushed(this.clock);
    this.cnxns.flush();
  }

  onPaused(cnxn: ServerCnxn): void {
    this.cnxns.onPaused(cnxn);
  }

  onClosing(cnxn: ServerCnxn): void {
    this.cnxns.startSessionlessTimer(cnxn);
  }

  onClosed(cnxn: ServerCnxn): void {
    this.cnxns.remove(cnxn);
    this.requestBudget.release(cnxn);
    this.watches.removeWatcher(cnxn);
  }

  executeFourLetterWord(word: string, argument?: Buffer): FourLetterResponse | null {
    return runFourLetterWord(this.dependencies.words, this.config.fourLetterWordsWhitelist, word, this, argument);
  }

  // ----------------------------------------------------------------------------- for four-letter words

  get mode(): string {
    return this.chain.mode;
  }

  get isReadOnly(): boolean {
    return this.mode === 'read-only';
  }

  get report(): RoleReport | undefined {
    return this.chain.report;
  }

  get serverId(): bigint {
    return this.dependencies.serverId;
  }

  get clientPort(): number {
    return this.cnxns.port;
  }

  get secureClientPort(): number {
    return this.cnxns.securePort;
  }

  get connections(): readonly ServerCnxn[] {
    return this.cnxns.connections;
  }

  get outstanding(): number {
    return this.inProcess.count + this.throttler.queueLength;
  }

  get sessions(): MonitoredServer['sessions'] {
    return this.chain.sessions;
  }

  get localSessions(): MonitoredServer['localSessions'] {
    return this.chain.localSessions;
  }

  get localSessionCount(): number {
    return this.chain.localSessions?.count ?? 0;
  }

  get lastZxid(): Zxid {
    return this.tree.lastProcessedZxid;
  }

  get database(): Database {
    return this.dependencies.database;
  }

  /** The tree as of the last applied transaction. Callers must not modify it. */
  get tree(): DataTree {
    return this.database.tree;
  }
}

/** Headroom above `jute.maxbuffer` for the fields that a server adds when it stores a request. */
const MIN_EXTRA_BYTES = 1024;

/** The maximum length of a string or buffer accepted during deserialization. */
export const maxElementBytes = (config: ServerConfig): number =>
  config.juteMaxBufferBytes + Math.max(config.juteMaxBufferExtraBytes, MIN_EXTRA_BYTES);
