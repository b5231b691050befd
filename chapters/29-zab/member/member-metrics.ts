/**
 * What a member of an ensemble has lived through since it was started, in whichever roles: the numbers of its server begin anew
 * with each of them.
 *
 * @apache server.ServerMetrics
 */

import type { Clock } from '#00-introduction/world.js';
import type { LearnerStats, RoleReport } from '#12-request-processors/request-chain.js';
import { Summary } from '#runtime/summary.js';

export class MemberMetrics {
  /** As a learner: how long it took to catch up with the leader. */
  readonly followerSyncTimes = Summary.spread();
  readonly observerSyncTimes = Summary.spread();
  /** From the moment when the leader made a transaction, by its clock, until it has taken effect here. */
  readonly propagationLatencies = Summary.spread();
  /** What the leader has sent. */
  proposalsReceived = 0;
  commitsReceived = 0;
  /** As a leader: learners that were sent the whole tree, or the transactions that they lacked. */
  snapCount = 0;
  diffCount = 0;
  /** Sessions that came back by way of a learner. */
  sessionsRevalidated = 0;

  /** While it follows: which observers learn from this server. Null where they may not. */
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
