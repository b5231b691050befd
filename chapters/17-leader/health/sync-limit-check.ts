/**
 * Detects a follower that answers pings but no longer acknowledges proposals, which is how a hung disk looks from the
 * leader. It watches one proposal at a time, so the cost does not depend on how many are in flight.
 *
 * It counts ping rounds rather than milliseconds: a pause of the leader itself is not the follower's fault.
 *
 * @apache server.quorum.LearnerHandler.SyncLimitCheck
 */
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { LeaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';

export class SyncLimitCheck {
  private readonly maxRounds: number;
  /** The proposal that is being watched, which may not have been made yet. Null until the ACK of UPTODATE. */
  private awaitedZxid: Zxid | null = null;
  private roundsWaited = 0;

  constructor({ syncLimitMs, pingIntervalMs }: LeaderTimeouts) {
    this.maxRounds = syncLimitMs / pingIntervalMs;
  }

  updateAck(ackedZxid: Zxid, lastProposedZxid: Zxid): void {
    if (this.awaitedZxid !== null && ackedZxid < this.awaitedZxid) return;
    if (ackedZxid >= lastProposedZxid) this.awaitedZxid = zxid(ackedZxid + 1n);
    // The proposals that were sent during synchronization may have been committed without an ACK.
    else this.awaitedZxid = this.awaitedZxid === null ? zxid(lastProposedZxid + 1n) : lastProposedZxid;
    this.roundsWaited = 0;
  }

  /**
   * To be called once per ping round.
   * @returns the proposal that the follower has not acknowledged within `syncLimit`; null while it keeps up
   */
  check(lastProposedZxid: Zxid): Zxid | null {
    if (this.awaitedZxid === null || this.awaitedZxid > lastProposedZxid) return null;
    return ++this.roundsWaited > this.maxRounds ? this.awaitedZxid : null;
  }
}
