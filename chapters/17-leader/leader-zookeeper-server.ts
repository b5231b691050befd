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
import { DecidingChain, type DecidingParts } from '#12-request-processors/primary-chain.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner, ReportedLearner, RoleReport } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { AckTimes } from '#17-leader/health/ack-latency-tracker.js';
import { Proposals } from '#17-leader/proposals.js';
import { ConfigurationChange } from '#17-leader/reconfig/reconfig-coordinator.js';
import { ReconfigGate } from '#17-leader/reconfig/reconfig-gate.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MemberLog } from '#29-zab/member/member-log.js';
import { memberReport } from '#29-zab/member/member-report.js';
import { memberServer } from '#29-zab/member/quorum-zookeeper-server.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Summary } from '#runtime/summary.js';

export interface Proposal extends LoggedTxn {
  readonly request: Request;
}

/** Those who are sent what happens. */
export interface Audience {
  /** Those who log what is proposed. */
  toFollowers(packet: Buffer): void;
  /** Those who only hear what is committed. */
  toObservers(packet: Buffer): void;
  readonly counts: AudienceCounts;
  /** Those who log what is proposed, and have made the leader's history their own. */
  readonly followers: ReadonlySet<ServerId>;
  readonly syncedObservers: readonly ReportedLearner[];
}

/** How many have made the leader's history their own. */
export interface AudienceCounts {
  /** Those that vote … */
  readonly followers: number;
  /** … and those that log what is proposed, though nobody counts on them. */
  readonly nonVotingFollowers: number;
  readonly observers: number;
}

export interface LeaderServerParts {
  readonly member: EnsembleMember;
  readonly epoch: bigint;
  readonly audience: Audience;
  /** The time up to which the learners have reported the activity of their clients. */
  readonly expiryHorizonMs: (nowMs: number) => number;
  /** Called when the epoch has no number left for another transaction: the next leader begins with new ones. */
  readonly resign: (why: string) => void;
  /** Called when nothing can be acknowledged any more. */
  readonly failed: (error: unknown) => void;
}

export class LeaderServer {
  readonly server: ZooKeeperServer;
  readonly proposals: Proposals<Proposal>;
  /** Set when the server is made. */
  chain!: DecidingChain;
  lastProposedZxid = NO_ZXID;
  /** The size of the proposals that are not committed yet. */
  outstandingBytes = 0;
  private readonly parts: LeaderServerParts;
  private readonly change: ConfigurationChange;
  private gate: ReconfigGate | null = null;
  private readonly log: MemberLog;
  private final!: RequestProcessor;
  private readonly startedMs: number;
  private readonly ackTimes: AckTimes;
  private readonly proposalBytes = new Summary();
  private lastProposalBytes = -1;
  private commits = 0;

  constructor(parts: LeaderServerParts) {
    const { member, epoch, audience, failed } = parts;
    this.parts = parts;
    this.startedMs = member.world.clock.monotonicMs();
    this.ackTimes = new AckTimes(member.world.clock);
    this.change = new ConfigurationChange(member, () => audience.followers);
    this.proposals = new Proposals(member, epoch, {
      toFollowers: (packet) => audience.toFollowers(this.change.announce(packet)),
      toObservers: (packet) => audience.toObservers(this.change.announce(packet)),
      // Without the request, which a slow disk would keep in memory long after its commit.
      log: ({ zxid, bytes }) => this.log.add({ zxid, bytes }),
      apply: (proposal) => this.apply(proposal),
    });
    this.server = memberServer(member, (owner) => this.makeChain(owner), failed);
    this.log = new MemberLog(member, member.server, {
      durable: ({ zxid }) => this.acknowledged(member.id, zxid),
      batchDone: () => this.server.batchDone(),
      failed,
    });
  }

  /** A server has a transaction on disk, and all before it. */
  acknowledged(id: ServerId, last: Zxid): void {
    this.ackTimes.acknowledged(id, last);
    this.change.hears(id, last);
    this.proposals.acknowledged(id, last);
  }

  /** Answers a `sync`: calls back when every write that came before it is committed. */
  whenInStep(tell: () => void): void {
    if (this.gate) this.gate.inOrder(() => this.proposals.whenInStep(tell));
    else this.proposals.whenInStep(tell);
  }

  /** The connection to a server has ended. */
  left(id: ServerId): void {
    this.ackTimes.forget(id);
    this.proposals.forget(id);
  }

  /** Why this server's disk can't keep up with the ensemble; null while it does. */
  get logStall(): string | null {
    return this.log.stall(this.outstandingBytes);
  }

  stop(): void {
    this.parts.member.serveNobody();
    this.gate?.stop();
    this.server.stop();
    this.log.stop();
  }

  private makeChain(owner: ChainOwner): DecidingChain {
    const { member, epoch, expiryHorizonMs, failed } = this.parts;
    const { world, server: settings, database, id: serverId, limits } = member;
    // A snapshot that was restored has taken the first number.
    const lastZxid = member.restore ? database.lastLoggedZxid : epochZxid(epoch);
    const reconfigure: DecidingParts['reconfigure'] = (request, zxid) =>
      this.change.decide(request, zxid, this.gate?.diskError);
    const beforePrep = (prep: RequestProcessor): RequestProcessor => {
      this.gate = new ReconfigGate(member, prep, failed);
      return this.gate;
    };
    const next = (final: RequestProcessor): RequestProcessor => {
      this.final = final;
      return { process: (request) => this.propose(request) };
    };
    this.chain = new DecidingChain({
      ...{ mode: 'leader', serverId, settings, database, owner, next },
      ...{ clock: world.clock, log: world.log, lastZxid, report: () => this.report() },
      expiryHorizonMs,
      whenInStep: (tell) => this.whenInStep(tell),
      ...(limits.reconfigEnabled && { reconfigure, beforePrep }),
    });
    return this.chain;
  }

  /** @apache server.quorum.LeaderZooKeeperServer#dumpMonitorValues */
  private report(): RoleReport {
    const { member, audience } = this.parts;
    const { followers, nonVotingFollowers, observers } = audience.counts;
    const { count, min, max } = this.proposalBytes;
    const sizes = count === 0 ? [-1, -1, -1] : [this.lastProposalBytes, min, max];
    return memberReport(member, {
      state: 'leading',
      observers: audience.syncedObservers,
      metrics: [
        ['leader_uptime', Math.floor(member.world.clock.monotonicMs() - this.startedMs)],
        ['learners', followers + nonVotingFollowers + observers],
        ['synced_followers', followers],
        ['synced_non_voting_followers', nonVotingFollowers],
        ['synced_observers', observers],
        ['pending_syncs', this.proposals.questionCount],
        ['last_proposal_size', sizes[0] as number],
        ['min_proposal_size', sizes[1] as number],
        ['max_proposal_size', sizes[2] as number],
      ],
      counters: [
        ['proposal_count', count],
        ['commit_count', this.commits],
      ],
      summaries: [
        { name: 'quorum_ack_latency', summary: this.ackTimes.ofQuorum },
        ...this.ackTimes.ofServers.map(([id, summary]) => ({ name: 'ack_latency', key: String(id), summary })),
      ],
      statistics: [`Proposal sizes last/min/max: ${sizes.join('/')}`],
    });
  }

  private propose(request: Request): void {
    const { txn } = request;
    if (txn === null) throw new Error('a leader proposes transactions only');
    const bytes = encodeTransaction(txn);
    this.ackTimes.proposed(txn.header.zxid);
    this.outstandingBytes += bytes.length;
    if (!this.proposals.propose({ zxid: txn.header.zxid, bytes, request })) {
      this.parts.resign(`epoch ${this.parts.epoch} has no numbers left for transactions`);
      return;
    }
    this.lastProposedZxid = txn.header.zxid;
    this.lastProposalBytes = bytes.length;
    this.proposalBytes.add(bytes.length);
  }

  private apply(proposal: Proposal): void {
    this.commits++;
    this.outstandingBytes -= proposal.bytes.length;
    this.ackTimes.committed(proposal.zxid);
    this.parts.member.database.committed.add(proposal);
    this.change.committed(proposal.zxid);
    this.final.process(proposal.request);
  }
}
