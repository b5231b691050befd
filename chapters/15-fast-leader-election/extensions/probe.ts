/**
 * Zoowalk only (ED-15). A leader that lost its quorum may be able to send but not receive. Its vote is usually the best,
 * so the others would elect it and then wait for it in vain. It broadcasts probes instead, until it hears from a voter
 * that can use its vote.
 */
import type { Vote } from '#14-leader-election/vote.js';

/** Precedes every real round. A voter therefore replies to a notification from this round, but does not count it. */
const PROBE_ROUND = 0n;

export class Probe {
  private isProbing: boolean;

  constructor(hasLostQuorum = false) {
    this.isProbing = hasLostQuorum;
  }

  voteToBroadcast(vote: Vote): Vote {
    return this.isProbing ? { ...vote, electionEpoch: PROBE_ROUND } : vote;
  }

  /** Handles a voter's notification. @returns whether it ends the probing, so that the real vote must be broadcast */
  releaseVote(received: Vote): boolean {
    if (!this.isProbing || received.state !== 'looking') return false;
    this.isProbing = false;
    return true;
  }
}
