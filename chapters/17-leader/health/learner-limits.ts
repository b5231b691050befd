/** The limits on a learner's connection in each phase: on its silence, on its packets, and on what waits to be sent to it. */
import { Buffer } from 'node:buffer';
import { PROGRESS_INTERVAL_BYTES, withProgressRequest } from '#16-leader-follower-sync/extensions/sync-progress.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MAX_LAG_BYTES } from '#29-zab/member/member-log.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import { approximateSnapshotBytes } from '#32-storage/snapshot-task.js';
import { threshold } from '#runtime/threshold.js';

/** An allowance for what a REQUEST adds to a client's request. */
const REQUEST_OVERHEAD_BYTES = 64;
/** Enough for a PING reply with a million sessions. */
const MIN_PACKET_LIMIT_BYTES = 0x100_0000;

interface Master {
  readonly member: EnsembleMember;
  readonly outstandingBytes: number;
}

export class LearnerLimits {
  private readonly channel: QuorumChannel;
  private readonly master: Master;
  private expectsProgressReports = false;

  constructor(channel: QuorumChannel, master: Master) {
    this.channel = channel;
    this.master = master;
    channel.setReadTimeoutMs(leaderTimeouts(master.member).handshakeMs);
  }

  /** The channel for LEADERINFO, which asks for progress reports unless there is too little data for one. */
  channelWithKeepAliveRequest(): Pick<QuorumChannel, 'readPacket' | 'send'> {
    const { channel } = this;
    this.expectsProgressReports = this.snapshotBytes > threshold(PROGRESS_INTERVAL_BYTES);
    if (!this.expectsProgressReports) return channel;
    return {
      readPacket: () => channel.readPacket(),
      send: (packet) => channel.send(withProgressRequest(Buffer.from(packet))),
    };
  }

  onTransferStart(isSnapshot: boolean): void {
    // A larger snapshot takes longer to transfer, so more writes queue up behind it.
    const extraBacklogBytes = isSnapshot ? this.snapshotBytes / 2 : 0;
    this.channel.setMaxBacklogBytes(() => this.maxBacklogBytes + extraBacklogBytes);
  }

  onNewLeaderSent(): void {
    this.channel.markTransfer();
  }

  /** @returns whether the packet is a progress report, which extends the time for synchronization */
  consumeKeepAlive({ type }: LearnerPacket): boolean {
    if (type !== PacketType.ping || !this.expectsProgressReports) return false;
    this.channel.lastTransferMs = this.master.member.world.clock.monotonicMs();
    return true;
  }

  /** No write waits for an observer. One that is too slow is disconnected, and catches up when it reconnects. */
  onSynchronized(isFollower: boolean): void {
    const { observerSizeLimitBytes } = this.master.member.quorumSettings;
    this.channel.setMaxBacklogBytes(() => (isFollower ? this.maxBacklogBytes : observerSizeLimitBytes));
  }

  /** From here on, the learner forwards client requests and reports its active sessions. */
  onUpToDateSent(): void {
    const { member } = this.master;
    const maxRequestBytes = member.serverConfig.juteMaxBufferBytes + REQUEST_OVERHEAD_BYTES;
    this.channel.markTransfer();
    this.channel.setMaxPacketBytes(Math.max(maxRequestBytes, MIN_PACKET_LIMIT_BYTES));
    this.channel.setReadTimeoutMs(leaderTimeouts(member).syncLimitMs);
  }

  private get snapshotBytes(): number {
    return approximateSnapshotBytes(this.master.member.database.tree);
  }

  private get maxBacklogBytes(): number {
    return threshold(MAX_LAG_BYTES) + this.master.outstandingBytes;
  }
}
