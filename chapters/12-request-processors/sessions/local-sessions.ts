/**
 * Local sessions, which exist only on this server. Opening and closing one needs no transaction, so an ensemble can
 * support very many clients that only read. A local session cannot own an ephemeral node, because all servers must
 * learn when to delete it. Before its first ephemeral create, the session is upgraded to a global session with the same
 * ID.
 *
 * This class wraps the role's chain and manages the lifecycle of local sessions. They end with the role: a client that
 * reconnects after that, or to another server, is told that its session has expired.
 *
 * @apache server.quorum.UpgradeableSessionTracker, server.quorum.QuorumZooKeeperServer
 */
import type { Clock, Log, Random } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, type SessionId } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { type CreateMode, isCreateMode, isEphemeral } from '#06-network-protocol/znode/create-mode.js';
import { firstUnusedSessionId } from '#09-session-creation/first-unused-id.js';
import type { SessionHistory } from '#09-session-creation/session-handshake.js';
import { type Session, SessionTracker } from '#11-session-buckets/session-tracker.js';
import { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import { create, create2 } from '#12-request-processors/operations/create.js';
import { multi } from '#12-request-processors/operations/multi.js';
import type { ReadOperation } from '#12-request-processors/operations/operation.js';
import { toRejectedRequest } from '#12-request-processors/operations/rejected-request.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';

export interface LocalSessionsDependencies {
  readonly clock: Clock;
  readonly log: Log;
  readonly random: Random;
  readonly serverId: bigint;
  readonly tickTimeMs: number;
  /** Whether a local session may be upgraded to a global one. If not, its ephemeral creates fail. */
  readonly isUpgradingEnabled: boolean;
  readonly history: SessionHistory;
  readonly owner: ChainOwner;
}

export class LocalSessions implements RequestChain {
  readonly localSessions: SessionTracker;
  private readonly dependencies: LocalSessionsDependencies;
  private readonly chain: RequestChain;
  private readonly final: FinalRequestProcessor;
  /** Closed by their clients. `isClosing` would also fail the earlier writes that the chain still holds back. */
  private readonly closedSessions = new WeakSet<Session>();

  /** @param chain the role's chain */
  constructor(dependencies: LocalSessionsDependencies, chain: RequestChain) {
    const { clock, serverId, tickTimeMs, history, owner } = dependencies;
    const firstId = firstUnusedSessionId(history, dependencies, serverId, true);
    this.dependencies = dependencies;
    this.chain = chain;
    this.localSessions = new SessionTracker(clock, tickTimeMs, firstId, (session) => this.expire(session));
    this.final = new FinalRequestProcessor(owner.state, () => {
      throw new Error('a local session has no transactions');
    });
  }

  get mode(): RequestChain['mode'] {
    return this.chain.mode;
  }

  get report(): RoleReport | undefined {
    return this.chain.report;
  }

  get forwardsWrites(): boolean {
    return this.chain.forwardsWrites;
  }

  get isReplicated(): boolean {
    return this.chain.isReplicated;
  }

  get sessions(): RequestChain['sessions'] {
    return this.chain.sessions;
  }

  start(): void {
    this.localSessions.start();
    this.chain.start();
  }

  stop(): void {
    this.localSessions.stop();
    this.chain.stop();
  }

  onBatchDone(): void {
    this.chain.onBatchDone();
  }

  // ------------------------------------------------------------------------------------------ requests

  submit(request: Request): void {
    const { session, operation } = request;
    if (!this.isLocal(session)) {
      // The leader cannot know that a local session has ended, so its writes are rejected here.
      const hasEnded = session.isClosing || this.closedSessions.has(session);
      const isExpired = hasEnded && operation.kind === 'write' && operation.session !== 'ends';
      this.chain.submit(isExpired ? toRejectedRequest(request, ErrorCode.SessionExpired) : request);
    } else if (operation.session === 'begins') this.handleCreateSession(request);
    else if (operation.session === 'ends') this.handleCloseSession(request);
    else if (!createsEphemeral(request)) this.chain.submit(request);
    else if (this.dependencies.isUpgradingEnabled) {
      this.upgrade(session);
      this.chain.submit(request);
    } else this.chain.submit(toRejectedRequest(request, ErrorCode.EphemeralOnLocalSession));
  }

  private handleCreateSession(request: Request): void {
    request.requester?.order.add(request);
    this.final.completeWrite(request, null);
  }

  /** Handled as a read, so that the reply follows those to the client's earlier requests. */
  private handleCloseSession(request: Request): void {
    this.chain.submit({ ...request, operation: closeLocalSession, awaitsCommit: false });
    this.closedSessions.add(request.session);
    this.localSessions.remove(request.session.id);
  }

  /** If the chain does not support upgrades, it rejects the request itself. */
  private upgrade(session: Session): void {
    if (!this.chain.upgradeSession) return;
    this.dependencies.log.info(
      `upgrading local session 0x${hex(session.id)} to a global session to create an ephemeral node`,
    );
    this.localSessions.remove(session.id);
    session.isGlobal = true;
    this.chain.upgradeSession(session);
  }

  // ------------------------------------------------------------------------------------------ sessions

  private isLocal({ id }: Session): boolean {
    return this.localSessions.get(id) !== undefined;
  }

  newSession(timeoutMs: number): Session {
    const session = this.localSessions.track(this.localSessions.newId(), timeoutMs);
    session.owner = this.dependencies.serverId;
    return session;
  }

  findSession(id: SessionId): Session | undefined {
    return this.localSessions.get(id) ?? this.chain.findSession(id);
  }

  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void {
    if (!this.isLocal(session)) {
      session.isGlobal = true;
      this.chain.resume(session, timeoutMs, callback);
      return;
    }
    session.timeoutMs = timeoutMs;
    this.localSessions.touch(session);
    callback(true);
  }

  confirmExpiry(id: SessionId, callback: () => void): void {
    if (this.chain.confirmExpiry) this.chain.confirmExpiry(id, callback);
    else callback();
  }

  touch(session: Session): void {
    if (this.isLocal(session)) this.localSessions.touch(session);
    else this.chain.touch(session);
  }

  expireSession(id: SessionId): void {
    this.localSessions.expireNow(id);
    this.chain.expireSession?.(id);
  }

  private expire(session: Session): void {
    const { log, owner } = this.dependencies;
    log.info(`local session 0x${hex(session.id)} expired: timeout of ${session.timeoutMs} ms exceeded`);
    owner.state.stats.sessionsExpired++;
    this.localSessions.remove(session.id);
    owner.closeSessionConnection(session.id);
  }
}

const closeLocalSession: ReadOperation<null> = {
  kind: 'read',
  opcode: OpCode.closeSession,
  session: 'ends',
  decode: () => null,
  writeReply() {},
};

function createsEphemeral({ operation, record }: Request): boolean {
  if (operation === create || operation === create2) return hasEphemeralFlags(record as object);
  return operation === multi && (record as MultiStep[]).some((step) => hasEphemeralFlags(step.record));
}

const hasEphemeralFlags = (record: object): boolean =>
  'flags' in record && isCreateMode(record.flags as number) && isEphemeral(record.flags as CreateMode);
