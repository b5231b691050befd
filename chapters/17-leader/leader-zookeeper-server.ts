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
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { PrimaryChain } from '#12-request-processors/primary-chain.js';
import type { Request } from '#12-request-processors/request.js';
import type { LearnerStats } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { ProposalBacklog } from '#17-leader/health/proposal-backlog.js';
import type { LearnerProgress } from '#17-leader/learner-handler.js';
import type { Leadership } from '#17-leader/lifecycle/leadership.js';
import { type ProposalSink, Proposals } from '#17-leader/proposals.js';
import { ReconfigCoordinator } from '#17-leader/reconfig/reconfig-coordinator.js';
import { setupRequestProcessors } from '#17-leader/requests/leader-chain.js';
import { LeaderSessions } from '#17-leader/requests/leader-sessions.js';
import { decodeLearnerRequest } from '#17-leader/requests/learner-request.js';
import { LeaderStats } from '#17-leader/stats/leader-stats.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MemberLog } from '#29-zab/member/member-log.js';
import { epochZxid, type RequestPacket } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

export interface Proposal extends LoggedTxn {
  readonly request: Request;
}

/** The learners to which the leader broadcasts. */
export interface LearnerSet {
  sendToFollowers(packet: Buffer): void;
  sendToObservers(packet: Buffer): void;
  /** The learners that have acknowledged NEWLEADER. */
  readonly synced: readonly Pick<LearnerProgress, 'id' | 'isFollower'>[];
  readonly observerStats: readonly LearnerStats[];
}

export interface LeaderZooKeeperServerDependencies {
  readonly member: EnsembleMember;
  readonly epoch: bigint;
  readonly learners: LearnerSet;
  readonly leadership: Pick<Leadership, 'stepDown' | 'fail'>;
  /** The time up to which the learners have reported the activity of their clients, and so sessions may be expired. */
  readonly expiryHorizonMs: (nowMs: number) => number;
  readonly onCommit?: () => void;
  /** Called while the session still has its previous owner. */
  readonly onSessionMoving?: (session: Session) => void;
  /** Lets the capstone lab substitute its own broadcast. */
  readonly createProposals?: (sink: ProposalSink<Proposal>) => Proposals<Proposal>;
}

export class LeaderZooKeeperServer {
  /** Serves the clients that are connected to the leader itself. */
  readonly zkServer: ZooKeeperServer;
  readonly proposals: Proposals<Proposal>;
  /** Counts the uncommitted bytes, for back-pressure. */
  readonly backlog: ProposalBacklog;
  /** Extends sessions and moves them between servers. */
  readonly sessions: LeaderSessions;
  private isOutOfZxids = false;
  private readonly dependencies: LeaderZooKeeperServerDependencies;
  /** Passes writes to the prep processor, which calls `propose`, and tracks all sessions. */
  private readonly chain: PrimaryChain;
  private readonly finalProcessor: RequestProcessor;
  /** Appends proposals to this server's transaction log, and fsyncs them through a `SyncRequestProcessor`. */
  private readonly log: MemberLog;
  private readonly stats: LeaderStats;
  /**
   * Null unless clients may change the membership. Such a change is a write whose COMMIT becomes COMMITANDACTIVATE. In
   * Zoowalk it first waits at a gate until the earlier writes are committed and the leader has tested its disk. Later
   * requests wait behind it.
   */
  private readonly reconfig: ReconfigCoordinator | null;

  constructor(dependencies: LeaderZooKeeperServerDependencies) {
    const { member, epoch, learners, leadership } = dependencies;
    const onFailure = (error: unknown): void => leadership.fail(error);
    this.dependencies = dependencies;
    this.stats = new LeaderStats(member);
    this.reconfig = member.quorumSettings.reconfigEnabled
      ? new ReconfigCoordinator(member, learners, () => this.proposals.ackedZxids, onFailure)
      : null;
    const { createProposals = (sink) => new Proposals(member, epoch, sink) } = dependencies;
    this.proposals = createProposals({
      sendToFollowers: (packet) => learners.sendToFollowers(this.reconfig?.withActivation(packet) ?? packet),
      sendToObservers: (packet) => learners.sendToObservers(this.reconfig?.withActivation(packet) ?? packet),
      // Log only the zxid and the bytes. Otherwise a slow disk keeps the whole request in memory.
      log: ({ zxid, bytes }) => this.log.add({ zxid, bytes }),
      apply: (proposal) => this.apply(proposal),
    });
    const { zkServer, chain, finalProcessor } = setupRequestProcessors(member, epoch, {
      propose: (request) => this.propose(request),
      readBarrier: (callback) => this.readBarrier(callback),
      revalidate: (session, timeoutMs, callback) => this.sessions.moveSession(session, timeoutMs, member.id, callback),
      report: () => this.stats.report(learners.synced, learners.observerStats, this.proposals.pendingSyncCount),
      // No session expires while requests wait at the gate, because they would fail before its close is proposed.
      expiryHorizonMs: (nowMs) => (this.reconfig?.gate?.isHolding ? 0 : dependencies.expiryHorizonMs(nowMs)),
      reconfig: this.reconfig,
      onFailure,
    });
    this.zkServer = zkServer;
    this.chain = chain;
    this.finalProcessor = finalProcessor;
    this.log = new MemberLog(member, member.serverConfig, {
      onLogged: (txn) => this.onLogged(txn),
      onBatchDone: () => this.zkServer.onBatchDone(),
      onFailure,
    });
    this.backlog = new ProposalBacklog(this.zkServer, this.log);
    this.sessions = new LeaderSessions(chain, {
      runInOrder: (task) => this.runInOrder(task),
      startReadBarrier: (callback) => this.startReadBarrier(callback),
      onSessionMoving: (session) => dependencies.onSessionMoving?.(session),
    });
  }

  stop(): void {
    this.dependencies.member.stopServing();
    this.reconfig?.gate?.stop();
    this.zkServer.stop();
    this.log.stop();
  }

  // ------------------------------------------------------------------------------------------- the path of a write

  /** A write that a learner has forwarded takes the same path as one from this server's own clients. */
  submitLearnerRequest(learnerId: ServerId, packet: RequestPacket): void {
    const request = decodeLearnerRequest(this.dependencies.member, this.chain.sessions, learnerId, packet);
    this.backlog.onForwarded(request);
    // A late closeSession is accepted, although its client may be connected here by now.
    if (request.operation.session === 'ends') this.zkServer.closeSessionConnection(request.session.id);
    this.chain.submit(request);
  }

  /** The prep processor has turned a write into a transaction with the next zxid. */
  private propose(request: Request): void {
    const { epoch, leadership } = this.dependencies;
    const { txn } = request;
    invariant('only-transactions-are-proposed', txn !== null);
    const proposal = { zxid: txn.header.zxid, bytes: encodeTransaction(txn), request };
    this.stats.onProposal(proposal);
    this.backlog.onProposal(request, proposal.bytes.length);
    this.isOutOfZxids = !this.proposals.propose(proposal);
    if (this.isOutOfZxids) leadership.stepDown(`epoch ${epoch} has run out of zxids`);
  }

  /** The leader acknowledges its own proposals like any follower, once they are durable. */
  private onLogged(txn: LoggedTxn): void {
    this.stats.onLogged(txn);
    this.processAck(this.dependencies.member.id, txn.zxid);
  }

  /** A server has logged a transaction and all earlier ones. */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    this.stats.ackLatencies.onAck(id, ackedZxid);
    this.proposals.processAck(id, ackedZxid);
  }

  /** A quorum has acknowledged a proposal. */
  private apply(proposal: Proposal): void {
    const { zxid, bytes, request } = proposal;
    const { member, epoch } = this.dependencies;
    const { tree, lastAppendedZxid, committedLog } = member.database;
    const isFirst = tree.lastProcessedZxid <= epochZxid(epoch);
    invariant('commits-leave-no-gap', isFirst || zxid <= tree.lastProcessedZxid + 1n);
    invariant('only-proposals-are-committed', zxid <= lastAppendedZxid);
    this.stats.onCommit(proposal);
    this.backlog.onCommit(request, bytes.length);
    this.dependencies.onCommit?.();
    this.reconfig?.onCommit(zxid);

    committedLog.add(proposal);
    this.finalProcessor.process(request);
  }

  /** Answers a `sync`: calls back when every write that came before it is committed. */
  readBarrier(callback: () => void): void {
    this.runInOrder(() => this.startReadBarrier(callback));
  }

  private startReadBarrier(callback: () => void): void {
    // A write that got no zxid never commits, and nothing may overtake it.
    if (this.isOutOfZxids) return;
    const { tree, lastAppendedZxid } = this.dependencies.member.database;
    const barrierZxid = lastAppendedZxid > epochZxid(this.dependencies.epoch) ? lastAppendedZxid : NO_ZXID;
    this.proposals.readBarrier(() => {
      invariant('sync-is-answered-after-all-earlier-commits', tree.lastProcessedZxid >= barrierZxid);
      callback();
    });
  }

  /** Runs a task once all earlier writes have been proposed, which is immediately unless a reconfig is at the gate. */
  private runInOrder(task: () => void): void {
    if (this.reconfig?.gate) this.reconfig.gate.runInOrder(task);
    else task();
  }

  /** A learner has disconnected. */
  removeLearner(id: ServerId): void {
    this.stats.ackLatencies.removeServer(id);
    this.proposals.removeLearner(id);
  }
}
