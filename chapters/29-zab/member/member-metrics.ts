/**
 * The metrics of an ensemble member since it started, across all its roles.
 *
 * @apache server.ServerMetrics
 */

import type { Clock } from '#00-introduction/world.js';
import type { LearnerStats, RoleReport } from '#12-request-processors/request-chain.js';
import { TxnLatencies } from '#12-request-processors/stats/txn-latencies.js';
import { Summary } from '#runtime/summary.js';

export class MemberMetrics {
  /** As a learner: how long synchronization with the leader took. */
  readonly followerSyncTimes = Summary.spread();
  readonly observerSyncTimes = Summary.spread();
  /** Until a PROPOSAL arrives, until this server has logged it, until a quorum has, and until its COMMIT arrives. */
  readonly proposalLatencies = new TxnLatencies();
  readonly ackCreationLatencies = new TxnLatencies();
  readonly quorumAckLatencies = new TxnLatencies();
  readonly commitLatencies = new TxnLatencies();
  /** As a leader: transactions proposed and committed. */
  proposalCount = 0;
  commitCount = 0;
  /** As a learner: packets received from the leader. */
  proposalsReceived = 0;
  commitsReceived = 0;
  /** As a leader: synchronizations by SNAP, and by DIFF or TRUNC. */
  snapCount = 0;
  diffCount = 0;
  /** How many of the same kind were in progress as each one began. */
  readonly inflightSnaps = new Summary();
  readonly inflightDiffs = new Summary();
  /** REVALIDATE requests, for sessions that reconnected through a learner. */
  sessionsRevalidated = 0;
  /** How often this server stopped leading because of `leader.maxTimeToWaitForEpoch`. */
  disloyalVoterCount = 0;

  /** The observers that this follower serves. Null unless it is an observer master. */
  listObservers: (() => readonly LearnerStats[]) | null = null;

  readonly clock: Clock;
  private readonly electionTimes = Summary.spread();
  private readonly unavailableTimes = Summary.spread();
  private readonly leaderUnavailableTimes = Summary.spread();
  private lookingCount = 0;
  private electionStartMs: number | null = null;
  private unavailableSinceMs: number | null = null;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  onElectionStart(): void {
    this.lookingCount++;
    this.electionStartMs ??= this.clock.monotonicMs();
  }

  onElectionEnd(): void {
    this.recordElapsed(this.electionStartMs, this.electionTimes);
    this.electionStartMs = null;
  }

  onStopServing(): void {
    this.unavailableSinceMs ??= this.clock.monotonicMs();
  }

  onStartServing(isLeader: boolean): void {
    this.recordElapsed(this.unavailableSinceMs, this.unavailableTimes);
    if (isLeader) this.recordElapsed(this.unavailableSinceMs, this.leaderUnavailableTimes);
    this.unavailableSinceMs = null;
  }

  private recordElapsed(sinceMs: number | null, summary: Summary): void {
    const nowMs = this.clock.monotonicMs();
    if (sinceMs !== null) summary.add(nowMs - sinceMs, nowMs);
  }

  resetCounters(): void {
    this.proposalCount = 0;
    this.commitCount = 0;
    this.lookingCount = 0;
    this.proposalsReceived = 0;
    this.commitsReceived = 0;
    this.snapCount = 0;
    this.diffCount = 0;
    this.sessionsRevalidated = 0;
    this.disloyalVoterCount = 0;
  }

  get counters(): NonNullable<RoleReport['counters']> {
    return [
      ['proposal_count', this.proposalCount],
      ['commit_count', this.commitCount],
      ['looking_count', this.lookingCount],
      ['learner_proposal_received_count', this.proposalsReceived],
      ['learner_commit_received_count', this.commitsReceived],
      ['snap_count', this.snapCount],
      ['diff_count', this.diffCount],
      ['revalidate_count', this.sessionsRevalidated],
      ['quit_leading_due_to_disloyal_voter', this.disloyalVoterCount],
    ];
  }

  get summaries(): NonNullable<RoleReport['summaries']> {
    return [
      { name: 'election_time', summary: this.electionTimes },
      { name: 'unavailable_time', summary: this.unavailableTimes },
      { name: 'leader_unavailable_time', summary: this.leaderUnavailableTimes },
      { name: 'follower_sync_time', summary: this.followerSyncTimes },
      { name: 'observer_sync_time', summary: this.observerSyncTimes },
      { name: 'proposal_latency', summary: this.proposalLatencies },
      { name: 'proposal_ack_creation_latency', summary: this.ackCreationLatencies },
      { name: 'quorum_ack_latency', summary: this.quorumAckLatencies },
      { name: 'commit_propagation_latency', summary: this.commitLatencies },
      { name: 'inflight_snap_count', summary: this.inflightSnaps },
      { name: 'inflight_diff_count', summary: this.inflightDiffs },
    ];
  }
}
