/**
 * What a leader does once a quorum follows: it decides what every write does, whoever was asked for it, and commits what a
 * quorum has on disk.
 *
 *     own clients, learners' clients → prep → PROPOSAL to the followers, own log
 *                                           → ACKs of a quorum → COMMIT, INFORM → final
 *
 * @apache server.quorum.LeaderZooKeeperServer, server.quorum.ProposalRequestProcessor
 */
import type { Buffer } from 'node:buffer';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction } from '#06-network-protocol/txn.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import { PrimaryChain, type PrimaryChainDependencies } from '#12-request-processors/primary-chain.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner, LearnerStats, RoleReport } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { AckLatencyTracker } from '#17-leader/health/ack-latency-tracker.js';
import { Proposals } from '#17-leader/proposals.js';
import { ReconfigCoordinator } from '#17-leader/reconfig/reconfig-coordinator.js';
import { ReconfigGate } from '#17-leader/reconfig/reconfig-gate.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MemberLog } from '#29-zab/member/member-log.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Summary } from '#runtime/summary.js';

export interface Proposal extends LoggedTxn {
  readonly request: Request;
}

/** Those who are sent what happens. */
export interface LearnerSet {
  /** Those who log what is proposed. */
  sendToFollowers(packet: Buffer): void;
  /** Those who only hear what is committed. */
  sendToObservers(packet: Buffer): void;
  readonly counts: LearnerCounts;
  /** Those who log what is proposed, and have made the leader's history their own. */
  readonly syncedFollowerIds: ReadonlySet<ServerId>;
  readonly syncedObservers: readonly LearnerStats[];
}

/** How many have made the leader's history their own. */
export interface LearnerCounts {
  /** Those that vote … */
  readonly followers: number;
  /** … and those that log what is proposed, though nobody counts on them. */
  readonly nonVotingFollowers: number;
  readonly observers: number;
}

export interface LeaderZooKeeperServerDependencies {
  readonly member: EnsembleMember;
  readonly epoch: bigint;
  readonly learners: LearnerSet;
  /** The time up to which the learners have reported the activity of their clients. */
  readonly expiryHorizonMs: (nowMs: number) => number;
  /** Called when the epoch has no number left for another transaction: the next leader begins with new ones. */
  readonly stepDown: (reason: string) => void;
  /** Called when nothing can be acknowledged any more. */
  readonly onFailure: (error: unknown) => void;
}

export class LeaderZooKeeperServer {
  readonly zkServer: ZooKeeperServer;
  readonly proposals: Proposals<Proposal>;
  /** Set when the server is made. */
  chain!: PrimaryChain;
  lastProposedZxid = NO_ZXID;
  /** The size of the proposals that are not committed yet. */
  outstandingBytes = 0;
  private readonly dependencies: LeaderZooKeeperServerDependencies;
  private readonly reconfig: ReconfigCoordinator;
  private reconfigGate: ReconfigGate | null = null;
  private readonly log: MemberLog;
  private finalProcessor!: RequestProcessor;
  private readonly startedMs: number;
  private readonly ackLatencies: AckLatencyTracker;
  private readonly proposalSizes = new Summary();
  private lastProposalBytes = -1;
  private commitCount = 0;

  constructor(dependencies: LeaderZooKeeperServerDependencies) {
    const { member, epoch, learners, onFailure } = dependencies;
    this.dependencies = dependencies;
    this.startedMs = member.world.clock.monotonicMs();
    this.ackLatencies = new AckLatencyTracker(member.world.clock);
    this.reconfig = new ReconfigCoordinator(member, () => learners.syncedFollowerIds);
    this.proposals = new Proposals(member, epoch, {
      sendToFollowers: (packet) => learners.sendToFollowers(this.reconfig.withActivation(packet)),
      sendToObservers: (packet) => learners.sendToObservers(this.reconfig.withActivation(packet)),
      // Without the request, which a slow disk would keep in memory long after its commit.
      log: ({ zxid, bytes }) => this.log.add({ zxid, bytes }),
      apply: (proposal) => this.apply(proposal),
    });
    this.zkServer = createQuorumZooKeeperServer(member, (owner) => this.setupRequestProcessors(owner), onFailure);
    this.log = new MemberLog(member, member.serverConfig, {
      onLogged: ({ zxid }) => this.processAck(member.id, zxid),
      batchDone: () => this.zkServer.onBatchDone(),
      onFailure,
    });
  }

  /** A server has a transaction on disk, and all before it. */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    this.ackLatencies.onAck(id, ackedZxid);
    this.reconfig.processAck(id, ackedZxid);
    this.proposals.processAck(id, ackedZxid);
  }

  /** Answers a `sync`: calls back when every write that came before it is committed. */
  readBarrier(callback: () => void): void {
    if (this.reconfigGate) this.reconfigGate.runInOrder(() => this.proposals.readBarrier(callback));
    else this.proposals.readBarrier(callback);
  }

  /** The connection to a server has ended. */
  removeLearner(id: ServerId): void {
    this.ackLatencies.removeServer(id);
    this.proposals.removeLearner(id);
  }

  /** Why this server's disk can't keep up with the ensemble; null while it does. */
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
    const { world, serverConfig: settings, database, id: serverId, quorumConfig } = member;
    // A snapshot that was restored has taken the first number.
    const lastZxid = member.restore ? database.lastLoggedZxid : epochZxid(epoch);
    const reconfigure: PrimaryChainDependencies['reconfigure'] = (request, zxid) =>
      this.reconfig.prepare(request, zxid, this.reconfigGate?.diskError);
    const beforePrep = (prep: RequestProcessor): RequestProcessor => {
      this.reconfigGate = new ReconfigGate(member, prep, onFailure);
      return this.reconfigGate;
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
      ...(quorumConfig.reconfigEnabled && { reconfigure, beforePrep }),
    });
    return this.chain;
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
      counters: [
        ['proposal_count', count],
        ['commit_count', this.commitCount],
      ],
      summaries: [
        { name: 'quorum_ack_latency', summary: this.ackLatencies.quorumLatency },
        ...this.ackLatencies.serverLatencies.map(([id, summary]) => ({
          name: 'ack_latency',
          key: String(id),
          summary,
        })),
      ],
      statistics: [`Proposal sizes last/min/max: ${sizes.join('/')}`],
    });
  }

  private propose(request: Request): void {
    const { txn } = request;
    if (txn === null) throw new Error('a leader proposes transactions only');
    const bytes = encodeTransaction(txn);
    this.ackLatencies.onProposal(txn.header.zxid);
    this.outstandingBytes += bytes.length;
    if (!this.proposals.propose({ zxid: txn.header.zxid, bytes, request })) {
      this.dependencies.stepDown(`epoch ${this.dependencies.epoch} has no numbers left for transactions`);
      return;
    }
    this.lastProposedZxid = txn.header.zxid;
    this.lastProposalBytes = bytes.length;
    this.proposalSizes.add(bytes.length);
  }

  private apply(proposal: Proposal): void {
    this.commitCount++;
    this.outstandingBytes -= proposal.bytes.length;
    this.ackLatencies.onCommit(proposal.zxid);
    this.dependencies.member.database.committedLog.add(proposal);
    this.reconfig.onCommit(proposal.zxid);
    this.finalProcessor.process(proposal.request);
  }
}
