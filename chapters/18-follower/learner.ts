/**
 * The life cycle that followers and observers share. `LeaderConnector` runs discovery and synchronization, and then
 * `LearnerZooKeeperServer` serves clients until the connection to the leader ends. A `LearnerBehavior` supplies what differs.
 *
 * @apache server.quorum.Learner
 */
import type { Vote } from '#14-leader-election/vote.js';
import { LeaderConnector } from '#18-follower/leader-connector.js';
import type { LearnerBehavior } from '#18-follower/learner-role.js';
import { LearnerZooKeeperServer } from '#18-follower/learner-zookeeper-server.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { LogStalledError } from '#29-zab/member/member-log.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { OutOfOrderError, type PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';

export class Learner implements Role {
  private readonly member: EnsembleMember;
  private readonly vote: Vote;
  private readonly behavior: LearnerBehavior;
  private readonly connector: LeaderConnector;
  private isStopped = false;

  constructor(member: EnsembleMember, vote: Vote, behavior: LearnerBehavior) {
    this.member = member;
    this.vote = vote;
    this.behavior = behavior;
    this.connector = new LeaderConnector(
      member,
      vote.leader,
      behavior.masterAddresses(member, vote.leader),
      behavior.mode,
    );
  }

  stop(): void {
    this.isStopped = true;
    this.connector.stop();
  }

  async run(): Promise<void> {
    const { world, database, epochs, metrics } = this.member;
    let pendingTxns: PendingTxns | null = null;
    try {
      const startMs = world.clock.monotonicMs();
      const upstream = await this.connector.run();
      const nowMs = world.clock.monotonicMs();
      const { followerSyncTimes, observerSyncTimes } = metrics;
      (this.behavior.mode === 'follower' ? followerSyncTimes : observerSyncTimes).add(nowMs - startMs, nowMs);
      pendingTxns = upstream.pendingTxns;
      await new LearnerZooKeeperServer(this.member, this.behavior, upstream).run();
    } catch (error) {
      if (error instanceof LogStalledError) {
        world.log.warn(`stopped ${this.vote.state}: ${error.message}`);
        return;
      }
      if (!(error instanceof ChannelError) && !(error instanceof OutOfOrderError)) throw error;
      const masterId = this.connector.masterId ?? this.vote.leader;
      if (!this.isStopped) world.log.warn(`stopped ${this.vote.state}: server ${masterId} ${error.message}`);
    } finally {
      this.connector.stop();
      // Logged proposals are part of this server's history, and the next leader decides whether they survive.
      await database.applyUncommitted(pendingTxns?.uncommitted ?? []);
      epochs.advanceToZxid(database.lastAppendedZxid);
    }
  }
}
