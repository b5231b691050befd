/**
 * Keeps a leader that has stalled from expiring healthy sessions.
 *
 * Learners report their active sessions only in reply to a PING. A leader that was paused (by garbage collection, SIGSTOP
 * or a suspended VM) sent no pings, so when it resumes, those sessions look silent although their clients never were. Until
 * every learner has reported again, the leader may only expire sessions that were already overdue at the last report.
 */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LeaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';

export class PingRounds {
  private readonly maxGapMs: number;
  private latestRoundMs: number;
  private previousRoundMs: number;
  /** When the last stall ended; null once every learner has reported since. */
  private stallEndMs: number | null = null;
  /** For each learner, the time up to which the leader knows the activity of its sessions. */
  private readonly reportedUpToMs = new Map<ServerId, number>();

  /** All times are monotonic milliseconds. */
  constructor({ maxPingGapMs }: LeaderTimeouts, nowMs: number) {
    this.maxGapMs = maxPingGapMs;
    this.latestRoundMs = nowMs;
    this.previousRoundMs = nowMs;
  }

  /**
   * The leader pings its learners.
   * @param areRepliesDelayed whether replies may be stuck behind throttled requests, which counts as a stall
   */
  startRound(nowMs: number, areRepliesDelayed = false): void {
    if (areRepliesDelayed || this.isRoundOverdue(nowMs)) this.stallEndMs = nowMs;
    this.previousRoundMs = this.latestRoundMs;
    this.latestRoundMs = nowMs;
  }

  /** A reply may have waited in the socket since before the latest round, so it only vouches for the previous one. */
  onPingReply(id: ServerId): void {
    this.reportedUpToMs.set(id, this.previousRoundMs);
  }

  removeLearner(id: ServerId): void {
    this.reportedUpToMs.delete(id);
  }

  /**
   * The latest deadline that a session can be known to have missed. It keeps advancing even if stalls never stop, so a
   * dead client's session always expires eventually.
   * @param learnerIds those that are synchronized
   */
  expiryHorizonMs(nowMs: number, learnerIds: readonly ServerId[]): number {
    const stallEndMs = this.isRoundOverdue(nowMs) ? nowMs : this.stallEndMs;
    if (stallEndMs === null) return nowMs;
    const reportedMs = Math.min(this.previousRoundMs, ...learnerIds.map((id) => this.reportedUpToMs.get(id) ?? 0));
    if (reportedMs < stallEndMs) return reportedMs;
    this.stallEndMs = null;
    return nowMs;
  }

  private isRoundOverdue(nowMs: number): boolean {
    return nowMs - this.latestRoundMs > this.maxGapMs;
  }
}
