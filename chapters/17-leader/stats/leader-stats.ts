/**
 * What a leader measures and reports to the monitoring commands (chapter 26).
 *
 * @apache server.quorum.LeaderZooKeeperServer#dumpMonitorValues
 */

import { peekTxnTimeMs } from '#06-network-protocol/transactions/txn.js';
import type { LearnerStats, RoleReport } from '#12-request-processors/request-chain.js';
import { AckLatencyTracker } from '#17-leader/health/ack-latency-tracker.js';
import type { LearnerProgress } from '#17-leader/learner-handler.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { Summary } from '#runtime/summary.js';

export class LeaderStats {
  readonly ackLatencies: AckLatencyTracker;
  private readonly member: EnsembleMember;
  private readonly startedMs: number;
  private readonly proposalSizes = new Summary();
  private lastProposalBytes = -1;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.startedMs = member.world.clock.monotonicMs();
    this.ackLatencies = new AckLatencyTracker(member.world.clock);
  }

  onProposal({ zxid, bytes }: LoggedTxn): void {
    this.ackLatencies.onProposal(zxid);
    this.lastProposalBytes = bytes.length;
    this.proposalSizes.add(bytes.length);
    this.member.metrics.proposalCount++;
  }

  onLogged({ bytes }: LoggedTxn): void {
    this.member.metrics.ackCreationLatencies.record(peekTxnTimeMs(bytes), this.member.world.clock);
  }

  onCommit({ bytes }: LoggedTxn): void {
    this.member.metrics.commitCount++;
    this.member.metrics.quorumAckLatencies.record(peekTxnTimeMs(bytes), this.member.world.clock);
  }

  report(
    synced: readonly Pick<LearnerProgress, 'id' | 'isFollower'>[],
    observers: readonly LearnerStats[],
    pendingSyncCount: number,
  ): RoleReport {
    const { member } = this;
    const followers = synced.filter(({ isFollower }) => isFollower);
    const voters = followers.filter(({ id }) => member.verifier.votingMembers.has(id));
    const { count, min, max } = this.proposalSizes;
    const sizes = count === 0 ? [-1, -1, -1] : [this.lastProposalBytes, min, max];
    return createMemberReport(member, {
      state: 'leading',
      observers,
      metrics: [
        ['leader_uptime', Math.floor(member.world.clock.monotonicMs() - this.startedMs)],
        ['learners', synced.length],
        ['synced_followers', voters.length],
        ['synced_non_voting_followers', followers.length - voters.length],
        ['synced_observers', observers.length],
        ['pending_syncs', pendingSyncCount],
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
}
