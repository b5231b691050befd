/** Detects the failures that counting connections misses: a hung disk, or a configuration under which this leader is stuck. */

import { hex, NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { AckQuorumCheck } from '#17-leader/health/ack-quorum-check.js';
import { SyncLimitCheck } from '#17-leader/health/sync-limit-check.js';
import type { LeaderZooKeeperServer } from '#17-leader/leader-zookeeper-server.js';
import type { LearnerProgress } from '#17-leader/learner-handler.js';
import type { LearnerRegistry } from '#17-leader/learner-registry.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { Leadership } from '#17-leader/lifecycle/leadership.js';
import { hasSameQuorumAddresses } from '#25-production-ensemble/membership.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export class LeaderHealth {
  private readonly member: EnsembleMember;
  private readonly learners: LearnerRegistry;
  private readonly server: LeaderZooKeeperServer;
  private readonly leadership: Leadership;
  private readonly ackQuorumCheck: AckQuorumCheck;
  private readonly syncLimitChecks = new WeakMap<LearnerProgress, SyncLimitCheck>();

  constructor(
    member: EnsembleMember,
    learners: LearnerRegistry,
    server: LeaderZooKeeperServer,
    leadership: Leadership,
  ) {
    this.member = member;
    this.learners = learners;
    this.server = server;
    this.leadership = leadership;
    this.ackQuorumCheck = new AckQuorumCheck(member);
  }

  onSynchronized(learner: LearnerProgress): void {
    if (learner.isFollower) this.syncLimitChecks.set(learner, new SyncLimitCheck(leaderTimeouts(this.member)));
    this.updateOracle(this.followerIds);
  }

  onAck(learner: LearnerProgress, ackedZxid: Zxid): void {
    this.syncLimitChecks.get(learner)?.updateAck(ackedZxid, this.member.database.lastAppendedZxid);
  }

  /** Disconnects the followers that have left a proposal unacknowledged for `syncLimit`. Call this once per ping round. */
  dropLaggingFollowers(): void {
    for (const learner of this.learners.synced) {
      const overdueZxid = this.syncLimitChecks.get(learner)?.check(this.member.database.lastAppendedZxid) ?? null;
      if (overdueZxid === null) continue;
      learner.channel.close(`has not acknowledged proposal 0x${hex(overdueZxid)} within syncLimit; check its disk`);
    }
  }

  /** Zoowalk only: steps down if this server's disk has stalled, and the followers form a quorum without it. */
  checkOwnDisk(): void {
    const reason = this.server.backlog.logStallReason;
    if (reason !== null && this.member.verifier.containsQuorum(this.followerIds)) this.leadership.stepDown(reason);
  }

  /** @param syncedIds the leader and all its synchronized learners */
  checkMembership(syncedIds: ReadonlySet<ServerId>): void {
    const { id, membership } = this.member;
    if (membership.committed instanceof QuorumOracleMaj) {
      this.updateOracle(this.followerIds);
      // If the oracle agrees, proposals that were waiting for a lost follower can commit without it.
      this.server.proposals.processAck(id, NO_ZXID);
    }
    const blockedReason = this.ackQuorumCheck.check(syncedIds, this.followerIds);
    if (this.hasNewAddress()) this.leadership.stepDown('its quorum address has changed');
    else if (blockedReason !== null) this.leadership.stepDown(blockedReason);
  }

  /** The oracle is consulted only while the other voter does not follow. Observers do not count. */
  private updateOracle(followerIds: ReadonlySet<ServerId>): void {
    const { committed } = this.member.membership;
    if (committed instanceof QuorumOracleMaj)
      committed.onFollowerCountChange([...followerIds].filter((id) => committed.votingMembers.has(id)).length);
  }

  /** The next election may need the oracle. */
  stop(): void {
    this.updateOracle(new Set());
  }

  private get followerIds(): ReadonlySet<ServerId> {
    return new Set(this.learners.synced.flatMap(({ id, isFollower }) => (isFollower ? id : [])));
  }

  /** A leader that is a quorum by itself never loses it, so nothing else would make it listen on a new address. */
  private hasNewAddress(): boolean {
    const { id, membership } = this.member;
    const { committed } = membership;
    return (
      committed.votingMembers.has(id) && !hasSameQuorumAddresses(id, this.leadership.initialConfiguration, committed)
    );
  }
}
