/**
 * The two things that a learner does during synchronization besides copying the history: it follows reconfigurations, and it
 * sends progress reports, which only a Zoowalk leader asks for. Both watch the channel, so `syncWithLeader` knows of neither.
 */
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { ProgressReporter } from '#16-leader-follower-sync/extensions/sync-progress.js';
import { LearnerReconfig } from '#18-follower/extensions/learner-reconfig.js';
import type { MasterConnection } from '#18-follower/leader-connector.js';
import { decodePacket } from '#29-zab/channel/packet-codec.js';
import type { ChannelTap, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { type LeaderPacket, PacketType } from '#29-zab/quorum-packets.js';

export class SyncTap implements ChannelTap {
  /** Carries over into the broadcast phase. */
  readonly reconfig: LearnerReconfig;
  private readonly channel: QuorumChannel;
  private progress: ProgressReporter | null;
  /** How many of the next packets `readAhead` has already followed. */
  private peekedCount = 0;

  /** Watches the connection until `finish`. */
  constructor({ channel, reply }: MasterConnection, member: EnsembleMember, leaderId: ServerId) {
    const leaderInfo = decodePacket(reply, 'leader');
    const wantsReports = leaderInfo.type === PacketType.leaderInfo && leaderInfo.wantsProgressReports;
    this.reconfig = new LearnerReconfig(member, leaderId);
    this.channel = channel;
    this.progress = wantsReports ? new ProgressReporter(channel) : null;
    channel.tap = this;
  }

  /**
   * Keeps the leader's history out of the log until its configuration has arrived, in NEWLEADER. If the connection broke
   * in between, this server could win an election with the new history and its old configuration. A snapshot needs no
   * such care, because it is installed only after NEWLEADER.
   */
  async readAhead(): Promise<void> {
    await this.channel.peekPacketsUntil((record) => {
      this.follow(decodePacket(record, 'leader'));
      this.peekedCount++;
      return record.type === PacketType.newLeader || record.type === PacketType.snap;
    });
  }

  onBytes(lengthBytes: number): void {
    this.progress?.onBytes(lengthBytes);
  }

  onPacket(record: QuorumPacket): void {
    const packet = decodePacket(record, 'leader');
    // A forced SNAP has the snapshot's zxid in its data, and an answer to lab 16 may read the record without decoding it.
    if (packet.type === PacketType.snap) record.zxid = packet.zxid;
    if (this.peekedCount > 0) this.peekedCount--;
    else this.follow(packet);
  }

  private follow(packet: LeaderPacket): void {
    if (packet.type === PacketType.newLeader) this.progress = null;
    this.reconfig.onSyncPacket(packet);
  }

  /** @throws {ChannelError} if a new configuration has changed the leader or this server's role */
  finish(): void {
    this.channel.tap = null;
    this.reconfig.checkConfiguration();
  }
}
