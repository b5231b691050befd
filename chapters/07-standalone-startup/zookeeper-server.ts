/**
 * The server of the clients: leads what they ask for from their connections to the chain of processors, and the answers
 * back. Where its connections, its data and its chain come from is the business of whoever makes it: a server that is
 * alone (standalone-server.ts), a leader, a follower.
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
import type { Proved } from '#03-acl/auth-providers.js';
import { BoundedAccessControl } from '#03-acl/bounded-access-control.js';
import { type SaslAnswer, SaslLogin } from '#03-acl/sasl-login.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { AuthPacket, ConnectRequest } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type FourLetterWords,
  fourLetterAnswer,
  type MonitoredServer,
  type WordAnswer,
} from '#07-standalone-startup/four-letter-words.js';
import type { CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { ConnectionThrottle } from '#09-session-creation/connection-throttle.js';
import { decideHandshake, type ElsewhereReason } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { AuditLog } from '#12-request-processors/audit/audit-log.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import { type DecodedRequest, decodeRequest } from '#12-request-processors/operations/operation-table.js';
import { createSession } from '#12-request-processors/operations/session.js';
import type { Request, Reservation, SentRequest } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';
import { RequestThrottler } from '#12-request-processors/request-throttler.js';
import type { ServerState } from '#12-request-processors/server-state.js';
import { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import { ServerStats } from '#12-request-processors/stats/server-stats.js';
import type { Database } from '#32-storage/database.js';
import { addressText } from '#runtime/network-error.js';

/** Of one connection: an ACL for `auth` names them all, and each request is compared with all. */
const MAX_IDENTITIES = 64;
/** Of all of them together: they go to the leader with each write. */
const MAX_IDENTITIES_CHARACTERS = 0x1_0000;
/** Of what a stranger calls a scheme, in the log. */
const SHOWN_CHARACTERS = 100;

const areWithinLimits = (identities: Identities): boolean =>
  identities.length <= MAX_IDENTITIES &&
  identities.reduce((sum, { id }) => sum + (id?.length ?? 0), 0) <= MAX_IDENTITIES_CHARACTERS;

/** What a server is given. It closes none of it. */
export interface ServerParts {
  readonly world: World;
  readonly config: ServerConfig;
  readonly cnxns: ServerCnxnFactory;
  readonly database: Database;
  /** Of a member of an ensemble, its number there. */
  readonly serverId: bigint;
  /** The four-letter words that it answers. */
  readonly words: FourLetterWords;
  readonly makeChain: (owner: ChainOwner) => RequestChain;
  /** Called when nothing can be acknowledged any more. */
  readonly failed: (error: unknown) => void;
}

export class ZooKeeperServer implements CnxnServer, MonitoredServer, ChainOwner {
  readonly log: Log;
  readonly clock: Clock;
  readonly stats = new ServerStats();
  startedMs = 0;
  readonly maxFrameBytes: number;
  readonly maxElementBytes: number;
  readonly config: ServerConfig;
  readonly world: World;
  readonly access: AccessControl;
  readonly watches = new TreeWatches();
  readonly state: ServerState;

  private readonly parts: ServerParts;
  private readonly cnxns: ServerCnxnFactory;
  private readonly chain: RequestChain;
  private readonly inProcess = new RequestsInProcess();
  private readonly throttler: RequestThrottler;
  readonly connectionThrottle: ConnectionThrottle;
  private isStopped = false;

  constructor(parts: ServerParts) {
    const { world, config, database } = parts;
    this.parts = parts;
    this.world = world;
    this.config = config;
    this.cnxns = parts.cnxns;
    this.log = world.log;
    this.clock = world.clock;
    this.maxFrameBytes = config.juteMaxBufferBytes;
    this.maxElementBytes = maxElementBytes(config);
    this.access = new BoundedAccessControl(config);
    this.connectionThrottle = new ConnectionThrottle(world, config);
    const { clock, watches, access, stats, inProcess } = this;
    const audit = config.auditEnabled ? new AuditLog(this.log, access) : undefined;
    this.state = { clock, tree: database.tree, watches, access, stats, inProcess, audit };
    this.chain = parts.makeChain(this);
    this.throttler = new RequestThrottler({ clock, stats, inProcess, letIn: (request) => this.letIn(request) }, config);
  }

  // --------------------------------------------------------------------------------------- life cycle

  /** Whoever connects is served from now on. @throws what the chain says when it can't begin */
  start(): void {
    this.tree.listener = this.watches;
    this.chain.start();
    this.startedMs = this.clock.monotonicMs();
    this.cnxns.serve(this);
  }

  /** Nobody is answered any more. Their connections are closed by whoever serves at this port next, or closes it. */
  stop(): void {
    this.isStopped = true;
    this.tree.listener = null;
    this.chain.stop();
    this.throttler.stop();
  }

  /** Nothing can be acknowledged any more. */
  fail(error: unknown): void {
    if (!this.isStopped) this.parts.failed(error);
  }

  // ----------------------------------------------------------------------------------------- sessions

  /** @apache server.ZooKeeperServer#processConnectRequest */
  connectSession(cnxn: ServerCnxn, request: ConnectRequest): void {
    const isLocal = this.chain.localSessions !== undefined;
    if (!this.connectionThrottle.letsIn(request.sessionId === NO_SESSION, isLocal)) {
      this.stats.connectionsThrottled++;
      cnxn.close();
      return;
    }
    this.stats.sessionsAsked++;
    const isReadOnly = this.asksLostServers(request);
    const { lastZxid } = this;
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.config;
    const session = (id: SessionId): Session | undefined => this.chain.findSession(id);
    const about = { isReadOnly, lastZxid, minSessionTimeoutMs, maxSessionTimeoutMs, session };
    const decision = decideHandshake(request, about);
    if (decision.kind === 'ask elsewhere') this.sendElsewhere(cnxn, request, decision.because);
    else if (decision.kind === 'expired') cnxn.refuseSession();
    else if (decision.kind === 'new') this.createSession(cnxn, decision.timeoutMs);
    else this.resumeSession(cnxn, decision.session, decision.timeoutMs);
  }

  /** A server that is cut off can't say whether a session of the ensemble is open. It can of those that no other one knows. */
  private asksLostServers({ readOnly, sessionId }: ConnectRequest): boolean {
    return this.isReadOnly && (!readOnly || this.database.sessionTimeoutsMs.has(sessionId));
  }

  private sendElsewhere(cnxn: ServerCnxn, { lastZxidSeen }: ConnectRequest, because: ElsewhereReason): void {
    const reason = because === 'server is read-only' ? 'is read-only' : `has only reached 0x${hex(this.lastZxid)}`;
    this.log.warn(
      `refusing a client that has seen zxid 0x${hex(lastZxidSeen)}: this server ${reason}; the client has to try another server`,
    );
    cnxn.close();
  }

  private createSession(cnxn: ServerCnxn, timeoutMs: number): void {
    const session = this.chain.newSession(timeoutMs);
    this.cnxns.bind(session, cnxn);
    this.throttler.submit(this.newRequest(session, createSession, null, cnxn, 0, 0, null, null));
  }

  private resumeSession(cnxn: ServerCnxn, session: Session, timeoutMs: number): void {
    this.stats.sessionsResumed++;
    this.chain.resume(session, timeoutMs, (isOpen) => {
      if (cnxn.isClosed) return;
      if (isOpen) {
        this.cnxns.bind(session, cnxn);
        cnxn.sessionCreated(session);
      } else cnxn.refuseSession();
    });
  }

  touch(session: Session): void {
    this.chain.touch(session);
  }

  closeConnectionOf(id: SessionId): void {
    this.cnxns.closeSession(id);
  }

  /** @returns false when the client has proved nothing */
  authenticate(cnxn: ServerCnxn, { scheme, auth }: AuthPacket): boolean | Promise<boolean> {
    const take = (proved: Proved): boolean => {
      const isProved = proved !== null && areWithinLimits([...cnxn.identities, ...proved]);
      if (isProved) cnxn.addIdentities(proved);
      else
        this.noteAuthFailure(cnxn, `could not prove who it is by the scheme "${scheme?.slice(0, SHOWN_CHARACTERS)}"`);
      return isProved;
    };
    const proved = this.access.authenticate(scheme ?? '', auth, cnxn);
    return proved instanceof Promise ? proved.then(take) : take(proved);
  }

  logIn(cnxn: ServerCnxn, token: Buffer): SaslAnswer {
    cnxn.saslLogin ??= new SaslLogin(this.config, this.world.random);
    const answer = cnxn.saslLogin.next(token);
    cnxn.addIdentities(answer.proved);
    if (answer.failure) this.noteAuthFailure(cnxn, `could not log in by SASL: ${answer.failure.message}`);
    return answer;
  }

  private noteAuthFailure({ remote }: ServerCnxn, what: string): void {
    this.stats.authFailures++;
    this.log.warn(`${addressText(remote)} ${what}`);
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
    const isPassedOn = this.chain.passesOnWrites && (operation.kind === 'write' || operation.awaitsLeader);
    const sent = isPassedOn ? { opcode, body: cnxn.copyBody(bodyStart) } : null;
    const largeBytes = this.isLarge(frameBytes) ? frameBytes : 0;
    this.inProcess.largeBytes += largeBytes;
    const reservation = this.reserve(cnxn, session, decoded, frameBytes);
    this.throttler.submit(this.newRequest(session, operation, record, cnxn, xid, largeBytes, sent, reservation));
  }

  /** A read with nothing ahead of it needs no reservation: its reply is counted before the next request is read. */
  private reserve(cnxn: ServerCnxn, session: Session, decoded: DecodedRequest, frameBytes: number): Reservation | null {
    if (decoded.operation.kind === 'write') return cnxn.budget.reserveForWrite(decoded, frameBytes);
    if (cnxn.outstanding === 0) return null;
    return cnxn.budget.reserveForRead(decoded, frameBytes, this.tree, session.id, cnxn.identities);
  }

  private letIn(request: Request): void {
    try {
      this.inProcess.started(request);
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
    largeBytes: number,
    sent: SentRequest | null,
    reservation: Reservation | null,
  ): Request {
    return {
      requester,
      session,
      identities: requester.identities,
      xid,
      operation,
      record,
      owner: this.parts.serverId,
      sent,
      receivedMs: requester.receivedMs,
      largeBytes,
      reservation,
      awaitsCommit: operation.kind === 'write' || (this.chain.isOneOfSeveral && operation.awaitsLeader === true),
      txn: null,
    };
  }

  batchDone(): void {
    this.throttler.wake();
    this.chain.batchDone();
    this.turnDone();
    this.cnxns.resumePaused();
    this.parts.database.snapshotIfDue();
  }

  // ------------------------------------------------------------------------------------ for connections

  get isOverloaded(): boolean {
    const { globalOutstandingLimit } = this.config;
    return this.inProcess.count > globalOutstandingLimit || this.throttler.waiting > globalOutstandingLimit;
  }

  /** @returns false when a request of so many bytes is one too many */
  hasRoomFor(frameBytes: number): boolean {
    if (!this.isLarge(frameBytes)) return true;
    if (this.inProcess.largeBytes + frameBytes <= this.config.largeRequestMaxBytes) return true;
    this.stats.largeRequestsRejected++;
    return false;
  }

  private isLarge(frameBytes: number): boolean {
    const { largeRequestThresholdBytes } = this.config;
    return largeRequestThresholdBytes !== -1 && frameBytes > largeRequestThresholdBytes;
  }

  needsFlush(cnxn: ServerCnxn): void {
    this.cnxns.needsFlush(cnxn);
  }

  turnDone(): void {
    this.stats.repliesLeft(this.clock);
    this.cnxns.flush();
  }

  paused(cnxn: ServerCnxn): void {
    this.cnxns.paused(cnxn);
  }

  ended(cnxn: ServerCnxn): void {
    this.cnxns.limitTimeWithoutSession(cnxn);
  }

  closed(cnxn: ServerCnxn): void {
    this.stats.connectionsClosed++;
    this.cnxns.remove(cnxn);
    this.watches.removeWatcher(cnxn);
  }

  answerWord(word: string): WordAnswer | null {
    return fourLetterAnswer(this.parts.words, this.config.fourLetterWordsWhitelist, word, this);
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
    return this.parts.serverId;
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
    return this.inProcess.count + this.throttler.waiting;
  }

  get sessions(): MonitoredServer['sessions'] {
    return this.chain.sessions;
  }

  get localSessionCount(): number {
    return this.chain.localSessions?.count ?? 0;
  }

  get lastZxid(): Zxid {
    return this.tree.lastProcessedZxid;
  }

  get database(): Database {
    return this.parts.database;
  }

  /** As the last transaction left it; not to be changed. */
  get tree(): DataTree {
    return this.database.tree;
  }
}

/** Beyond `jute.maxbuffer`, for what a server may add to a request when it stores it. */
const MIN_EXTRA_BYTES = 1024;

/** The longest string or buffer that is believed. */
export const maxElementBytes = (config: ServerConfig): number =>
  config.juteMaxBufferBytes + Math.max(config.juteMaxBufferExtraBytes, MIN_EXTRA_BYTES);
