/**
 * Detects a follower that answers pings but no longer acknowledges proposals, which is how a hung disk looks from the
 * leader. It watches one proposal at a time, so the cost does not depend on how many are in flight.
 *
 * It counts ping rounds rather than milliseconds: a pause of the leader itself is not the follower's fault.
 *
 * @apache server.quorum.LearnerHandler.SyncLimitCheck
 */
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { PING_ROUNDS_PER_TICK } from '#17-leader/ping-rounds.js';

export class SyncLimitCheck {
  private readonly maxRounds: number;
  private lastAcknowledged = NO_ZXID;
  /** The last proposal that needs no ACK: those sent during synchronization may have been committed without one. */
  private lastExempt: Zxid | null = null;
  private awaited = NO_ZXID;
  private roundsWaited = 0;

  constructor(syncLimitTicks: number) {
    this.maxRounds = syncLimitTicks * PING_ROUNDS_PER_TICK;
  }

  acknowledged(zxid: Zxid): void {
    if (zxid > this.lastAcknowledged) this.lastAcknowledged = zxid;
  }

  /**
   * To be called once per ping round.
   * @returns the proposal that the follower has not acknowledged within `syncLimit`; null while it keeps up
   */
  overdue(lastProposed: Zxid): Zxid | null {
    this.lastExempt ??= lastProposed;
    if (this.awaited <= this.lastAcknowledged || this.awaited <= this.lastExempt) {
      this.awaited = lastProposed;
      this.roundsWaited = 0;
      return null;
    }
    return ++this.roundsWaited >= this.maxRounds ? this.awaited : null;
  }
}
