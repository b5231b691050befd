/**
 * Detects a leader that is in contact with a quorum but cannot commit, because some of those servers are connected as
 * observers. An observer answers pings but never acknowledges a proposal.
 *
 * This happens during a reconfiguration that promotes an observer, if the followers alone are too few to commit it. The
 * leader must then step down. In the next epoch the observer persists the leader's history, which includes the pending
 * configuration, and its ACK of NEWLEADER completes the joint quorum. No quorum rule is relaxed.
 */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export class AckQuorumCheck {
  private readonly member: EnsembleMember;
  private quorumMissingSinceMs: number | null = null;

  constructor(member: EnsembleMember) {
    this.member = member;
  }

  /**
   * Allows `syncLimit` for an observer whose promotion has committed to reconnect as a follower.
   * @param syncedIds the leader and all its synchronized learners
   * @param followerIds the learners that acknowledge proposals
   * @returns why the leader must step down, or null
   */
  check(syncedIds: ReadonlySet<ServerId>, followerIds: ReadonlySet<ServerId>): string | null {
    const { id, membership, world } = this.member;
    const votingObserverIds = [...syncedIds].filter(
      (otherId) => otherId !== id && !followerIds.has(otherId) && this.isVoter(otherId),
    );
    if (votingObserverIds.length === 0 || membership.containsQuorum(new Set([id, ...followerIds]))) {
      this.quorumMissingSinceMs = null;
      return null;
    }
    const nowMs = world.clock.monotonicMs();
    this.quorumMissingSinceMs ??= nowMs;
    const mayReconnect = votingObserverIds.some((each) => membership.roleOf(each) === 'participant');
    if (mayReconnect && nowMs - this.quorumMissingSinceMs < leaderTimeouts(this.member).syncLimitMs) return null;
    const remedy =
      membership.proposed === null
        ? 'On those servers, change :observer to :participant in their own server line, remove any peerType=observer, and restart them'
        : 'The next leader completes the pending reconfiguration';
    return `no write can commit, because the quorum needs voters that are connected as observers (server ${votingObserverIds.join(', ')}). ${remedy}`;
  }

  private isVoter(id: ServerId): boolean {
    const { committed, latest } = this.member.membership;
    return committed.votingMembers.has(id) || latest.votingMembers.has(id);
  }
}
