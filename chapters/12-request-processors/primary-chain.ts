/**
 * The request processor chain of a primary: a standalone server or a leader. Only the primary prepares transactions,
 * expires global sessions, and deletes empty containers and expired TTL nodes.
 *
 *     prep → next → final
 *
 * `next` depends on the role: it writes to the local log, or replicates to a quorum.
 *
 * @apache server.ZooKeeperServer#setupRequestProcessors
 */
import type { Clock, Log, Random } from '#00-introduction/world.js';
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { hex, NO_SESSION, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { firstUnusedSessionId } from '#09-session-creation/first-unused-id.js';
import { type Session, SessionTracker } from '#11-session-buckets/session-tracker.js';
import { ContainerManager, type ContainerSettings } from '#12-request-processors/containers/container-manager.js';
import { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import { deleteContainer } from '#12-request-processors/operations/delete-container.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import type { PrimaryState } from '#12-request-processors/operations/replica-state.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';
import { PrepRequestProcessor, type RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import { createInternalRequest, type Request } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';
import { ExpiredSessions } from '#12-request-processors/sessions/expired-sessions.js';
import type { Database } from '#32-storage/database.js';
import { disabledTtlError } from '#32-storage/startup/disabled-ttl.js';

export interface PrimarySettings extends ContainerSettings, Pick<PrimaryState, 'closeSessionTxnEnabled'> {
  readonly tickTimeMs: number;
  readonly enforceQuota: boolean;
}

export interface PrimaryChainDependencies {
  readonly mode: 'standalone' | 'leader';
  readonly serverId: bigint;
  readonly clock: Clock;
  readonly log: Log;
  readonly random: Random;
  readonly settings: PrimarySettings;
  readonly database: Database;
  /** New transactions get the zxids after this one. */
  readonly lastZxid: Zxid;
  readonly owner: ChainOwner;
  /** Returns role-specific statistics. */
  readonly report?: () => RoleReport;
  /** Calls back once this server is known to have every acknowledged write. Default: it always has. */
  readonly readBarrier?: (callback: () => void) => void;
  /** Resumes a session that may have uncommitted writes from another server. Default: there is no other server. */
  readonly revalidate?: RequestChain['resume'];
  /** The time up to which the activity of all clients is known. Default: now, since they all connect to this server. */
  readonly expiryHorizonMs?: (nowMs: number) => number;
  /** Validates a membership change. Default: reconfiguration is disabled. */
  readonly reconfigure?: PrimaryState['reconfigure'];
  /** Creates a processor that writes pass through before `prep`. Default: none. */
  readonly beforePrep?: (prep: RequestProcessor) => RequestProcessor;
  /** Creates the processors between `prep` and `final`. */
  readonly next: (final: RequestProcessor) => RequestProcessor;
}

export class PrimaryChain implements RequestChain {
  readonly mode: 'standalone' | 'leader';
  readonly forwardsWrites = false;
  readonly isReplicated: boolean;
  readonly sessions: SessionTracker;
  private readonly dependencies: PrimaryChainDependencies;
  private readonly state: PrimaryState;
  private readonly prep: RequestProcessor;
  private readonly final: FinalRequestProcessor;
  private readonly containers: ContainerManager;
  private readonly expiredSessions: ExpiredSessions;

  constructor(dependencies: PrimaryChainDependencies) {
    const { mode, serverId, clock, settings, database, lastZxid, owner, next } = dependencies;
    const { tree } = database;
    this.dependencies = dependencies;
    this.mode = mode;
    this.isReplicated = dependencies.readBarrier !== undefined;
    const firstId = firstUnusedSessionId(database, dependencies, serverId);
    const expire = (session: Session): void => this.expire(session);
    this.sessions = new SessionTracker(clock, settings.tickTimeMs, firstId, expire, dependencies.expiryHorizonMs);
    for (const [id, timeoutMs] of database.sessionTimeoutsMs) this.sessions.track(id, timeoutMs);
    const changes = new OutstandingChanges(tree);
    const state: PrimaryState = {
      ...owner.state,
      sessions: this.sessions,
      changes,
      closeSessionTxnEnabled: settings.closeSessionTxnEnabled,
      reconfigure: dependencies.reconfigure,
      checkQuota: (path, countDiff, bytesDiff) => {
        if (settings.enforceQuota) this.checkQuota(path, countDiff, bytesDiff);
      },
    };
    this.state = state;
    this.final = new FinalRequestProcessor(state, (transaction) => this.apply(transaction));
    const prep = new PrepRequestProcessor(state, lastZxid, next(this.final));
    this.prep = dependencies.beforePrep?.(prep) ?? prep;
    this.containers = new ContainerManager(clock, tree, settings, (path) => this.submitDeleteContainer(path));
    this.expiredSessions = new ExpiredSessions(changes, (session) => this.submitCloseSession(session));
  }

  get report(): RoleReport | undefined {
    return this.dependencies.report?.();
  }

  /**
   * @throws {RecoveryError} if TTL nodes exist but are disabled, so that they would be deleted as orphaned ephemeral
   * nodes
   */
  start(): void {
    this.sessions.start();
    this.containers.start();
    this.closeOrphanedSessions();
  }

  stop(): void {
    this.sessions.stop();
    this.containers.stop();
  }

  submit(request: Request): void {
    const { requester, operation } = request;
    if (operation.kind === 'write') {
      // The error that this write gets must not commit without the close.
      if (request.session.isClosing) this.expiredSessions.closeNow(request.session);
      requester?.order.add(request);
      this.prep.process(request);
    } else if (request.awaitsCommit && this.dependencies.readBarrier) {
      requester?.order.add(request);
      this.dependencies.readBarrier(() => this.final.completeSync(request));
    } else if (requester === null || requester.order.isIdle) this.final.processRead(request);
    else requester.order.add(request);
  }

  // ----------------------------------------------------------------------------------------- sessions

  newSession(timeoutMs: number): Session {
    const session = this.sessions.track(this.sessions.newId(), timeoutMs);
    session.owner = this.dependencies.serverId;
    return session;
  }

  upgradeSession(session: Session): void {
    this.sessions.adopt(session);
    this.submitInternal(session, createSession, null);
  }

  findSession(id: SessionId): Session | undefined {
    const session = this.sessions.get(id);
    if (session) this.expiredSessions.closeNow(session);
    return session;
  }

  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void {
    const { serverId, revalidate } = this.dependencies;
    if (revalidate) revalidate(session, timeoutMs, callback);
    else {
      this.onSessionMoved(session, timeoutMs, serverId);
      callback(true);
    }
  }

  confirmExpiry(id: SessionId, callback: () => void): void {
    if (this.dependencies.readBarrier) this.dependencies.readBarrier(callback);
    else if (this.sessions.get(id)?.isClosing) this.expiredSessions.afterClose(id, callback);
    else callback();
  }

  /** The session's client has reconnected, to this server or another. */
  onSessionMoved(session: Session, timeoutMs: number, to: bigint): void {
    session.timeoutMs = timeoutMs;
    session.owner = to;
    this.sessions.touch(session);
    this.dependencies.owner.closeSessionConnection(session.id);
  }

  touch(session: Session): void {
    this.sessions.touch(session);
  }

  expireSession(id: SessionId): void {
    this.sessions.expireNow(id);
  }

  onBatchDone(): void {
    this.expiredSessions.closeBatch();
  }

  private expire(session: Session): void {
    this.dependencies.log.info(`session 0x${hex(session.id)} expired: timeout of ${session.timeoutMs} ms exceeded`);
    this.state.stats.sessionsExpired++;
    this.expiredSessions.add(session);
    this.dependencies.owner.closeSessionConnection(session.id);
  }

  /** Apache's data can contain ephemeral nodes without a session, if the session closed while one was being created. */
  private closeOrphanedSessions(): void {
    const { database } = this.dependencies;
    const ttlError = disabledTtlError(database);
    if (ttlError) throw ttlError;
    const orphaned = [...database.tree.ephemeralOwners()].filter((id) => !this.sessions.get(id));
    for (const id of orphaned) this.submitCloseSession({ id, timeoutMs: 0, isClosing: true, owner: null });
  }

  // ------------------------------------------------------------------------------------- transactions

  /** @throws {KeeperException} QuotaExceeded */
  private checkQuota(path: string, countDiff: number, bytesDiff: number): void {
    const { tree, stats } = this.state;
    try {
      tree.quotas.check(path, countDiff, bytesDiff, (message) => this.dependencies.log.warn(message));
    } catch (error) {
      stats.namespaces.quotaErrors.add(path, 1);
      throw error;
    }
  }

  private apply(transaction: Transaction): TxnResult {
    const { database } = this.dependencies;
    const result = database.apply(transaction);
    onTxnApplied(this.state, transaction);
    if (transaction.body.type === OpCode.closeSession) this.expiredSessions.onClosed(transaction.header.clientId);
    this.state.stats.propagationLatencies.record(transaction.header.time, this.state.clock);
    return result;
  }

  private submitCloseSession(session: Session): void {
    this.submitInternal(session, closeSession, null);
  }

  private submitDeleteContainer(path: string): void {
    const { log, serverId, settings } = this.dependencies;
    log.info(`deleting ${path}, an empty container or expired TTL node`);
    const internalSession: Session = { id: NO_SESSION, timeoutMs: 0, isClosing: false, owner: serverId };
    this.submitInternal(internalSession, deleteContainer, {
      path,
      maxNeverUsedMs: settings.containerMaxNeverUsedIntervalMs,
    });
  }

  private submitInternal(session: Session, operation: Operation, record: unknown): void {
    const { clock, owner, serverId } = this.dependencies;
    const request = createInternalRequest({
      owner: serverId,
      receivedMs: clock.monotonicMs(),
      session,
      operation,
      record,
    });
    try {
      this.submit(request);
    } catch (error) {
      owner.fail(error);
    }
  }
}

/** Releases a transaction's change records, and its session if it closed one, after it is applied to the tree. */
export function onTxnApplied({ sessions, changes }: PrimaryState, { header, body }: Transaction): void {
  if (body.type === OpCode.closeSession) sessions.remove(header.clientId);
  changes.transferDigests(header.zxid);
  changes.applied(header.zxid);
}
