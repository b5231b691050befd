/**
 * Detects a leader that is in contact with a quorum but cannot commit, because some of those servers are connected as
 * observers. An observer answers pings but never acknowledges a proposal.
 *
 * This happens during a reconfiguration that promotes an observer, if one of the followers fails before the commit. The
 * leader must then step down. In the next epoch the observer persists the leader's history, which includes the pending
 * configuration, and its ACK of NEWLEADER completes the joint quorum. No quorum rule is relaxed.
 */
import type { ServerId } from '#14-leader-election/server-id.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export class AckQuorum {
  private readonly member: EnsembleMember;
  private missingSinceMs: number | null = null;

  constructor(member: EnsembleMember) {
    this.member = member;
  }

  /**
   * Allows `syncLimit` for a follower to return, or for a promoted observer to reconnect as a follower.
   * @param synchronized the leader and all its synchronized learners
   * @param followers the learners that acknowledge proposals
   * @returns why the leader must step down, or null
   */
  check(synchronized: ReadonlySet<ServerId>, followers: ReadonlySet<ServerId>): string | null {
    const { id, membership, limits, server, world } = this.member;
    const observers = [...synchronized].filter((other) => other !== id && !followers.has(other) && this.hasVote(other));
    if (observers.length === 0 || membership.containsQuorum(new Set([id, ...followers]))) {
      this.missingSinceMs = null;
      return null;
    }
    const nowMs = world.clock.monotonicMs();
    this.missingSinceMs ??= nowMs;
    if (nowMs - this.missingSinceMs < limits.syncLimitTicks * server.tickTimeMs) return null;
    const remedy =
      membership.proposed === null
        ? 'On those servers, change :observer to :participant in their own server line, remove any peerType=observer, and restart them'
        : 'The next leader completes the pending reconfiguration';
    return `no write can commit, because the quorum needs voters that are connected as observers (server ${observers.join(', ')}). ${remedy}`;
  }

  private hasVote(id: ServerId): boolean {
    const { inForce, newest } = this.member.membership;
    return inForce.votingMembers.has(id) || newest.votingMembers.has(id);
  }
}
