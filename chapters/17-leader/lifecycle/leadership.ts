/** One server's time as the leader, from its election until it stops, fails or steps down. The first of these counts. */

import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { deferred } from '#runtime/deferred.js';

/** Interrupts a wait of the leader. */
export class LeadershipEndedError extends Error {
  override readonly name = 'LeadershipEndedError';
}

export class Leadership {
  /** The configuration that gave this server the addresses on which it listens. */
  readonly initialConfiguration: QuorumVerifier;
  hasEnded = false;
  private readonly member: EnsembleMember;
  private readonly outcome = deferred();

  constructor(member: EnsembleMember) {
    this.member = member;
    const { committed, latest } = member.membership;
    this.initialConfiguration = committed.allMembers.has(member.id) ? committed : latest;
    // A failure may be reported while nothing awaits it.
    this.ended.catch(() => {});
  }

  /** Rejects after `fail`. */
  get ended(): Promise<void> {
    return this.outcome.promise;
  }

  /**
   * Waits for a step of the leader. Each call holds memory until the leadership ends.
   * @throws {LeadershipEndedError} (as a rejection) if the leadership ends first, or the error that was passed to `fail`
   */
  async unlessEnded<T>(step: Promise<T>): Promise<T> {
    await Promise.race([this.ended, step]);
    if (!this.hasEnded) return step;
    await this.ended;
    throw new LeadershipEndedError();
  }

  end(): void {
    this.hasEnded = true;
    this.outcome.resolve();
  }

  fail(error: unknown): void {
    this.hasEnded = true;
    this.outcome.reject(error);
  }

  stepDown(reason: string): void {
    if (!this.hasEnded) this.member.world.log.warn(`stopped leading: ${reason}`);
    this.end();
  }

  /** The fault may be on this server's side, which the next election takes into account. */
  stepDownWithoutQuorum(reason: string): void {
    if (!this.hasEnded) this.member.onQuorumLost?.();
    this.stepDown(reason);
  }
}
