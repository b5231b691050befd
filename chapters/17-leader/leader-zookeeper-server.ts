/**
 * The leader's request processing in the broadcast phase. It turns every write into a transaction, whichever server
 * received it, and commits the transaction once a quorum has logged it.
 *
 *     write from a client or a REQUEST → PrepRequestProcessor → PROPOSAL to the followers, append to the local log
 *     ACKs from a quorum               → COMMIT, INFORM       → FinalRequestProcessor
 *
 * @apache server.quorum.LeaderZooKeeperServer, server.quorum.ProposalRequestProcessor
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { encodeTransaction, peekTxnTimeMs } from '#06-network-protocol/txn.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { serverIdOf } from '#09-session-creation/session-handshake.js';
import { decodeRequest, unimplementedWrite } from '#12-request-processors/operations/operation-table.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import { PrimaryChain, type PrimaryChainDependencies } from '#12-request-processors/primary-chain.js';
import { forwardedSizeBytes, type Request, stepOverheadBytes } from '#12-request-processors/request.js';
import type { ChainOwner, LearnerStats, RoleReport } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { AckLatencyTracker } from '#17-leader/health/ack-latency-tracker.js';
import { type ProposalSink, Proposals } from '#17-leader/proposals.js';
import { ReconfigCoordinator } from '#17-leader/reconfig/reconfig-coordinator.js';
import { ReconfigGate } from '#17-leader/reconfig/reconfig-gate.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MemberLog } from '#29-zab/member/member-log.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';
import type { SessionTimeout } from '#29-zab/packet-codec.js';
import { epochZxid, type RequestPacket, type RevalidatePacket } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Summary } from '#runtime/summary.js';

export interface Proposal extends LoggedTxn {
  readonly request: Request;
}

/** The learners to which the leader broadcasts. */
export interface LearnerSet {
  sendToFollowers(packet: Buffer): void;
  sendToObservers(packet: Buffer): void;
  readonly counts: LearnerCounts;
  /** The followers that have acknowledged NEWLEADER. */
  readonly syncedFollowerIds: ReadonlySet<ServerId>;
  readonly syncedObservers: readonly LearnerStats[];
}

/** How many learners have acknowledged NEWLEADER. */
export interface LearnerCounts {
  /** Followers with a vote. */
  readonly followers: number;
  /** Followers that log proposals but do not count toward a quorum. */
  readonly nonVotingFollowers: number;
  readonly observers: number;
}

export interface LeaderZooKeeperServerDependencies {
  readonly member: EnsembleMember;
  readonly epoch: bigint;
  readonly learners: LearnerSet;
  /** The time up to which the learners have reported the activity of their clients. */
  readonly expiryHorizonMs: (nowMs: number) => number;
  /** Called when the epoch has run out of zxids. The next leader starts a new epoch. */
  readonly stepDown: (reason: string) => void;
  /** Called when the server can no longer acknowledge writes. */
  readonly onFailure: (error: unknown) => void;
  /** Called after `forwardedBytes` may have dropped. */
  readonly onCommit?: () => void;
  /** Lets the capstone lab substitute its own broadcast. */
  readonly createProposals?: (sink: ProposalSink<Proposal>) => Proposals<Proposal>;
}

export class LeaderZooKeeperServer {
  readonly zkServer: ZooKeeperServer;
  readonly proposals: Proposals<Proposal>;
  /** Set while `zkServer` is being constructed. */
  chain!: PrimaryChain;
  lastProposedZxid = NO_ZXID;
  /** The size of the proposals that are not committed yet. */
  outstandingBytes = 0;
  /** The size of the uncommitted writes that do not come from this server's clients. */
  forwardedBytes = 0;
  private readonly dependencies: LeaderZooKeeperServerDependencies;
  /** Null unless `reconfigEnabled` is set. */
  private readonly reconfig: ReconfigCoordinator | null;
  private lastCommittedZxid = NO_ZXID;
  private reconfigGate: ReconfigGate | null = null;
  private readonly log: MemberLog;
  private finalProcessor!: RequestProcessor;
  private readonly startedMs: number;
  private readonly ackLatencies: AckLatencyTracker;
  private readonly proposalSizes = new Summary();
  private lastProposalBytes = -1;

  constructor(dependencies: LeaderZooKeeperServerDependencies) {
    const { member, epoch, learners, onFailure } = dependencies;
    this.dependencies = dependencies;
    this.startedMs = member.world.clock.monotonicMs();
    this.ackLatencies = new AckLatencyTracker(member.world.clock);
    this.reconfig = member.quorumSettings.reconfigEnabled
      ? new ReconfigCoordinator(member, () => learners.syncedFollowerIds)
      : null;
    const { createProposals = (sink) => new Proposals(member, epoch, sink) } = dependencies;
    this.proposals = createProposals({
      sendToFollowers: (packet) => learners.sendToFollowers(this.reconfig?.withActivation(packet) ?? packet),
      sendToObservers: (packet) => learners.sendToObservers(this.reconfig?.withActivation(packet) ?? packet),
      // Without the request, which a slow disk would keep in memory long after its commit.
      log: ({ zxid, bytes }) => this.log.add({ zxid, bytes }),
      apply: (proposal) => this.apply(proposal),
    });
    this.zkServer = createQuorumZooKeeperServer(member, (owner) => this.setupRequestProcessors(owner), onFailure);
    this.log = new MemberLog(member, member.serverConfig, {
      onLogged: ({ zxid, bytes }) => {
        member.metrics.ackCreationLatencies.record(peekTxnTimeMs(bytes), member.world.clock);
        this.processAck(member.id, zxid);
      },
      onBatchDone: () => this.zkServer.onBatchDone(),
      onFailure,
    });
  }

  /** Passes a write that a learner has forwarded to the request processors. */
  submitLearnerRequest(learnerId: ServerId, packet: RequestPacket): void {
    const { session, operation, record } = this.decodeLearnerRequest(learnerId, packet);
    const identities = packet.identities ?? [];
    const sizeBytes = forwardedSizeBytes(packet.body.length, identities) + stepOverheadBytes(record);
    this.forwardedBytes += sizeBytes;
    // The same fields in the same order as in a client's request, so that V8 optimizes the chain for one shape.
    this.chain.submit({
      requester: null,
      session,
      identities,
      xid: packet.xid,
      operation,
      record,
      owner: learnerId,
      raw: null,
      receivedMs: this.dependencies.member.world.clock.monotonicMs(),
      largeBytes: 0,
      sizeBytes,
      reservation: null,
      awaitsCommit: true,
      txn: null,
    });
  }

  /** A server has logged a transaction and all earlier ones. */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    this.ackLatencies.onAck(id, ackedZxid);
    this.reconfig?.processAck(id, ackedZxid);
    this.proposals.processAck(id, ackedZxid);
  }

  /** Answers a `sync`: calls back when every write that came before it is committed. */
  readBarrier(callback: () => void): void {
    const startBarrier = (): void => {
      const barrierZxid = this.lastProposedZxid;
      this.proposals.readBarrier(() => {
        invariant('sync-is-answered-after-all-earlier-commits', this.lastCommittedZxid >= barrierZxid);
        callback();
      });
    };
    if (this.reconfigGate) this.reconfigGate.runInOrder(startBarrier);
    else startBarrier();
  }

  /** Extends the sessions that a learner reports as active. */
  touchSessions(activeSessions: Iterable<SessionTimeout>): void {
    const { sessions } = this.chain;
    for (const { id, timeoutMs } of activeSessions) {
      const session = sessions.get(id);
      if (!session) continue;
      session.timeoutMs = timeoutMs;
      sessions.touch(session);
    }
  }

  /** Moves a session to the learner to which its client has reconnected. @returns whether the session is still open */
  revalidateSession(learnerId: ServerId, { sessionId, timeoutMs }: RevalidatePacket): boolean {
    const session = this.chain.findSession(sessionId);
    if (session === undefined || session.isClosing) return false;
    this.chain.onSessionMoved(session, timeoutMs, learnerId);
    return true;
  }

  /** A learner has disconnected. */
  removeLearner(id: ServerId): void {
    this.ackLatencies.removeServer(id);
    this.proposals.removeLearner(id);
  }

  /** Why this server's disk cannot keep up with the ensemble; null while it does. */
  get logStallReason(): string | null {
    return this.log.stallReason(this.outstandingBytes);
  }

  stop(): void {
    this.dependencies.member.stopServing();
    this.reconfigGate?.stop();
    this.zkServer.stop();
    this.log.stop();
  }

  private setupRequestProcessors(owner: ChainOwner): PrimaryChain {
    const { member, epoch, expiryHorizonMs, onFailure } = this.dependencies;
    const { world, serverConfig: settings, database, id: serverId } = member;
    // A restored snapshot has taken the first zxid of the epoch.
    const lastZxid = member.restore ? database.lastAppendedZxid : epochZxid(epoch);
    const { reconfig } = this;
    const reconfigHooks: Partial<PrimaryChainDependencies> | null = reconfig && {
      reconfigure: (request, zxid) => reconfig.prepare(request, zxid, this.reconfigGate?.diskError),
      beforePrep: (prep) => {
        this.reconfigGate = new ReconfigGate(member, prep, onFailure);
        return this.reconfigGate;
      },
    };
    const next = (finalProcessor: RequestProcessor): RequestProcessor => {
      this.finalProcessor = finalProcessor;
      return { process: (request) => this.propose(request) };
    };
    this.chain = new PrimaryChain({
      mode: 'leader',
      serverId,
      settings,
      database,
      owner,
      next,
      clock: world.clock,
      log: world.log,
      lastZxid,
      report: () => this.report(),
      expiryHorizonMs,
      readBarrier: (callback) => this.readBarrier(callback),
      ...reconfigHooks,
    });
    return this.chain;
  }

  private decodeLearnerRequest(
    owner: ServerId,
    { sessionId: id, opcode, body }: RequestPacket,
  ): Pick<Request, 'session' | 'operation' | 'record'> {
    const { sessions } = this.chain;
    const archive = new BinaryInputArchive(body, 0, body.length, body.length);
    if (opcode === OpCode.createSession) {
      const session = sessions.track(id, archive.readInt());
      session.owner = owner;
      return { session, operation: createSession, record: null };
    }
    const session = sessions.get(id) ?? { id, timeoutMs: 0, isClosing: !this.isForeignLocalSession(id), owner };
    if (opcode === OpCode.closeSession) return { session, operation: closeSession, record: null };
    const decoded = decodeRequest(opcode, archive);
    // An unknown operation still needs a transaction, because the learner waits for one before it continues.
    if (decoded?.operation.kind !== 'write') return { session, operation: unimplementedWrite, record: null };
    return { session, operation: decoded.operation, record: decoded.record };
  }

  /** A local session of another server is open although the leader does not track it. */
  private isForeignLocalSession(id: SessionId): boolean {
    const { id: leaderId, quorumSettings } = this.dependencies.member;
    return quorumSettings.localSessionsEnabled && serverIdOf(id) !== Number(BigInt.asUintN(8, leaderId));
  }

  /** @apache server.quorum.LeaderZooKeeperServer#dumpMonitorValues */
  private report(): RoleReport {
    const { member, learners } = this.dependencies;
    const { followers, nonVotingFollowers, observers } = learners.counts;
    const { count, min, max } = this.proposalSizes;
    const sizes = count === 0 ? [-1, -1, -1] : [this.lastProposalBytes, min, max];
    return createMemberReport(member, {
      state: 'leading',
      observers: learners.syncedObservers,
      metrics: [
        ['leader_uptime', Math.floor(member.world.clock.monotonicMs() - this.startedMs)],
        ['learners', followers + nonVotingFollowers + observers],
        ['synced_followers', followers],
        ['synced_non_voting_followers', nonVotingFollowers],
        ['synced_observers', observers],
        ['pending_syncs', this.proposals.pendingSyncCount],
        ['last_proposal_size', sizes[0] as number],
        ['min_proposal_size', sizes[1] as number],
        ['max_proposal_size', sizes[2] as number],
      ],
      summaries: this.ackLatencies.serverLatencies.map(([id, summary]) => ({
        name: 'ack_latency',
        key: String(id),
        summary,
      })),
      statistics: [`Proposal sizes last/min/max: ${sizes.join('/')}`],
      resetStatistics: () => this.proposalSizes.reset(),
    });
  }

  private propose(request: Request): void {
    const { txn } = request;
    invariant('only-transactions-are-proposed', txn !== null);
    const bytes = encodeTransaction(txn);
    this.ackLatencies.onProposal(txn.header.zxid);
    this.countOutstanding(request, bytes.length);
    if (!this.proposals.propose({ zxid: txn.header.zxid, bytes, request })) {
      this.dependencies.stepDown(`epoch ${this.dependencies.epoch} has run out of zxids`);
      return;
    }
    this.lastProposedZxid = txn.header.zxid;
    this.lastProposalBytes = bytes.length;
    this.proposalSizes.add(bytes.length);
    this.dependencies.member.metrics.proposalCount++;
  }

  private apply(proposal: Proposal): void {
    invariant(
      'commits-are-consecutive',
      this.lastCommittedZxid === NO_ZXID || proposal.zxid === this.lastCommittedZxid + 1n,
    );
    this.lastCommittedZxid = proposal.zxid;
    this.countCommitted(proposal);
    this.dependencies.member.database.committedLog.add(proposal);
    this.reconfig?.onCommit(proposal.zxid);
    this.finalProcessor.process(proposal.request);
  }

  /** A transaction can be far larger than its request, as when an `auth` ACL expands. The budgets count the larger. */
  private countOutstanding(request: Request, txnBytes: number): void {
    const growthBytes = Math.max(0, txnBytes - request.sizeBytes);
    this.outstandingBytes += txnBytes;
    request.sizeBytes += growthBytes;
    if (request.requester === null) this.forwardedBytes += growthBytes;
    else this.zkServer.state.inProcess.sizeBytes += growthBytes;
  }

  private countCommitted({ request, bytes }: Proposal): void {
    const { metrics, world } = this.dependencies.member;
    metrics.commitCount++;
    metrics.quorumAckLatencies.record(peekTxnTimeMs(bytes), world.clock);
    this.outstandingBytes -= bytes.length;
    if (request.requester === null) this.forwardedBytes -= request.sizeBytes;
    this.zkServer.limits.requestBudget.isLogBehind = this.log.isBehind(this.outstandingBytes);
    this.dependencies.onCommit?.();
  }
}
