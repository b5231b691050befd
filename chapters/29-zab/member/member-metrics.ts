/**
 * The metrics of an ensemble member since it started, across all its roles. The metrics of its `ZooKeeperServer` are
 * reset with each role.
 *
 * @apache server.ServerMetrics
 */

import type { Clock } from '#00-introduction/world.js';
import type { LearnerStats, RoleReport } from '#12-request-processors/request-chain.js';
import { Summary } from '#runtime/summary.js';

export class MemberMetrics {
  /** As a learner: how long synchronization with the leader took. */
  readonly followerSyncTimes = Summary.spread();
  readonly observerSyncTimes = Summary.spread();
  /** The time from a transaction's creation, by the leader's clock, until it was applied here. */
  readonly propagationLatencies = Summary.spread();
  /** As a learner: packets received from the leader. */
  proposalsReceived = 0;
  commitsReceived = 0;
  /** As a leader: synchronizations by SNAP, and by DIFF or TRUNC. */
  snapCount = 0;
  diffCount = 0;
  /** REVALIDATE requests, for sessions that reconnected through a learner. */
  sessionsRevalidated = 0;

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

  get counters(): NonNullable<RoleReport['counters']> {
    return [
      ['looking_count', this.lookingCount],
      ['learner_proposal_received_count', this.proposalsReceived],
      ['learner_commit_received_count', this.commitsReceived],
      ['snap_count', this.snapCount],
      ['diff_count', this.diffCount],
      ['revalidate_count', this.sessionsRevalidated],
    ];
  }

  get summaries(): NonNullable<RoleReport['summaries']> {
    return [
      { name: 'election_time', summary: this.electionTimes },
      { name: 'unavailable_time', summary: this.unavailableTimes },
      { name: 'leader_unavailable_time', summary: this.leaderUnavailableTimes },
      { name: 'follower_sync_time', summary: this.followerSyncTimes },
      { name: 'observer_sync_time', summary: this.observerSyncTimes },
      { name: 'propagation_latency', summary: this.propagationLatencies },
    ];
  }
}
