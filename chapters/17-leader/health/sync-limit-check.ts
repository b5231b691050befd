/**
 * Detects a follower that answers pings but no longer acknowledges proposals, which is how a hung disk looks from the
 * leader. It watches one proposal at a time, so the cost does not depend on how many are in flight.
 *
 * It counts ping rounds rather than milliseconds: a pause of the leader itself is not the follower's fault.
 *
 * @apache server.quorum.LearnerHandler.SyncLimitCheck
 */
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { LeaderTimeouts } from '#17-leader/leader-timeouts.js';

export class SyncLimitCheck {
  private readonly maxRounds: number;
  /** The last proposal that needs no ACK: those sent during synchronization may have been committed without one. */
  private lastExemptZxid: Zxid | null = null;
  private awaitedZxid = NO_ZXID;
  private roundsWaited = 0;

  constructor({ syncLimitMs, pingIntervalMs }: LeaderTimeouts) {
    this.maxRounds = syncLimitMs / pingIntervalMs;
  }

  /**
   * To be called once per ping round.
   * @returns the proposal that the follower has not acknowledged within `syncLimit`; null while it keeps up
   */
  check(lastProposedZxid: Zxid, lastAckedZxid: Zxid): Zxid | null {
    this.lastExemptZxid ??= lastProposedZxid;
    if (this.awaitedZxid <= lastAckedZxid || this.awaitedZxid <= this.lastExemptZxid) {
      this.awaitedZxid = lastProposedZxid;
      this.roundsWaited = 0;
      return null;
    }
    return ++this.roundsWaited >= this.maxRounds ? this.awaitedZxid : null;
  }
}
