/** The capstone's follower role: connects to the leader, with retries, and runs a `LeaderConnection`. */
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { leaderAddresses } from '#18-follower/leader-connector.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { OutOfOrderError } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { CannotTruncateError } from '#33-outlook/capstone/follower-database.js';
import { LeaderConnection } from '#33-outlook/capstone/leader-connection.js';
import type { ServerId, Zab } from '#33-outlook/capstone/zab-api.js';

/** A newly elected leader may not be listening yet. */
const CONNECT_WINDOW_MS = 1000;
const RETRY_DELAY_MS = 20;

export class FollowerRole implements Role {
  private readonly member: EnsembleMember;
  private readonly leaderId: ServerId;
  private readonly zab: Zab;
  private connection: LeaderConnection | null = null;
  private isStopped = false;

  constructor(member: EnsembleMember, leaderId: ServerId, zab: Zab) {
    this.member = member;
    this.leaderId = leaderId;
    this.zab = zab;
  }

  async run(): Promise<void> {
    const { member, leaderId } = this;
    const { clock, log } = member.world;
    const [leader] = leaderAddresses(member, leaderId);
    const deadlineMs = clock.monotonicMs() + CONNECT_WINDOW_MS;
    let lastZxid = member.database.lastAppendedZxid;
    while (leader !== undefined && !this.isStopped) {
      this.connection = new LeaderConnection(member, leaderId, lastZxid);
      const error: unknown = await this.connection.run(this.zab, leader.address).catch((thrown) => thrown);
      // Reporting an empty history gets this server a snapshot.
      if (error instanceof CannotTruncateError) lastZxid = NO_ZXID;
      else if (!(error instanceof ChannelError || error instanceof OutOfOrderError)) throw error;
      else if (this.connection.hasReply || clock.monotonicMs() >= deadlineMs) {
        if (!this.isStopped) log.warn(`stopped following: server ${leaderId} ${error.message}`);
        return;
      }
      await new Promise<void>((resolve) => clock.schedule(RETRY_DELAY_MS, resolve));
    }
  }

  stop(): void {
    this.isStopped = true;
    this.connection?.stop();
  }
}
