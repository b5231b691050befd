/** Ends a peer's leadership on request, and remembers how it ended until the next election is over. */
import type { World } from '#00-introduction/world.js';
import type { Roles } from '#08-cluster-startup/role.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Role } from '#29-zab/member/ensemble-member.js';

export class StepDown {
  /**
   * A leader's state changes only when its log is durable, and a hung disk can delay that indefinitely. Meanwhile it must
   * not tell the others that it leads, or they keep trying to follow it instead of electing a successor.
   */
  hasStoppedLeading = false;
  /** Whether the leader stepped down because it did not hear from a quorum. */
  hasLostQuorum = false;
  private readonly log: World['log'];
  /** The most recent leader role. */
  private leader: Role | null = null;

  constructor(log: World['log']) {
    this.log = log;
  }

  /** Returns the same roles, but with a leader that `quitLeading` can stop. */
  track(roles: Roles): Roles {
    const leading = (vote: Vote): Role => {
      this.leader = roles.leading(vote);
      return this.leader;
    };
    return { ...roles, leading };
  }

  /** Ends the leader role, which starts an election. */
  quitLeading(reason: string): void {
    this.log.info(`stopped leading: ${reason}`);
    this.leader?.stop();
  }

  reset(): void {
    this.hasStoppedLeading = false;
    this.hasLostQuorum = false;
  }
}
