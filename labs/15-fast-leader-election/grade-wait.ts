/** Checks the results of `remainingWaitMs` against its contract, which allows a newcomer to restart the wait. */
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { reach } from '../runner/checks/situations.js';
import { SITUATIONS } from './grade-situations.js';

const FINALIZE_WAIT_MS = 200;

export class WaitChecker {
  private readonly attempt: Attempt;
  /** `endMs` is when the answer's wait ends, and `earliestEndMs` when it would end without any optional restart. */
  private wait: { readonly vote: Vote; readonly earliestEndMs: number; endMs: number } | null = null;

  constructor(attempt: Attempt) {
    this.attempt = attempt;
  }

  /** The same for all correct answers, so the test may schedule its steps by it. Null if there is no quorum. */
  get earliestEndMs(): number | null {
    return this.wait?.earliestEndMs ?? null;
  }

  /**
   * @param vote this server's vote; null if it has no quorum
   * @param hasNewcomer whether the notification before this call came from a newcomer
   */
  check(waitMs: number | null, nowMs: number, vote: Vote | null, hasNewcomer: boolean): void {
    const endMs = nowMs + FINALIZE_WAIT_MS;
    if (vote === null) {
      if (this.wait !== null) reach(SITUATIONS.quorumLost);
      this.wait = null;
    } else if (this.wait === null || !sameVote(this.wait.vote, vote)) {
      if (this.wait !== null) reach(SITUATIONS.voteChanged);
      this.wait = { vote, earliestEndMs: endMs, endMs };
    } else if (hasNewcomer) {
      reach(SITUATIONS.newcomer);
      if (waitMs === FINALIZE_WAIT_MS) this.wait.endMs = endMs;
    }
    if (this.wait !== null && nowMs >= this.wait.endMs) reach(SITUATIONS.waitOver);
    this.attempt.equal(waitMs, this.wait && Math.max(0, this.wait.endMs - nowMs));
  }
}
