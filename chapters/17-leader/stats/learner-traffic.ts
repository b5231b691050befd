/** Counts the packets of one learner in the broadcast phase, for monitoring (chapter 26). */

import type { LearnerStats } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';

export class LearnerTraffic implements LearnerStats {
  readonly id: ServerId;
  readonly channel: QuorumChannel;
  readonly establishedMs: number;
  packetsReceived = 0;
  requestsReceived = 0;
  private readonly metrics: MemberMetrics;

  constructor(id: ServerId, channel: QuorumChannel, { world, metrics }: EnsembleMember) {
    this.id = id;
    this.channel = channel;
    this.establishedMs = world.clock.wallMs();
    this.metrics = metrics;
  }

  count({ type }: LearnerPacket): void {
    this.packetsReceived++;
    if (type === PacketType.request) this.requestsReceived++;
    if (type === PacketType.revalidate) this.metrics.sessionsRevalidated++;
  }

  resetStats(): void {
    this.channel.packetsSent = 0;
    this.packetsReceived = 0;
    this.requestsReceived = 0;
  }
}
