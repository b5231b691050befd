/**
 * Progress reports during a long synchronization, an extension of Apache's protocol.
 *
 * A leader only sees what its socket accepts. Kernel buffers and proxies hold megabytes, and on a slow link the learner may
 * still be reading those long after the leader's last write. So the learner sends a PING for every 64 KiB that it receives,
 * until NEWLEADER. Apache's leader would reject that PING, so the learner sends it only if LEADERINFO asks for it, in a field
 * that Apache's learners ignore.
 */
import type { Buffer } from 'node:buffer';
import { decodePacket, encodePacket, peekRecord } from '#29-zab/channel/packet-codec.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { NO_PACKET_ZXID, PacketType } from '#29-zab/quorum-packets.js';
import { threshold } from '#runtime/threshold.js';

export const PROGRESS_INTERVAL_BYTES = 0x1_0000;

/** The leader's side. @returns the packet to send: if it is a LEADERINFO, one that asks for progress reports */
export function withProgressRequest(encoded: Buffer): Buffer {
  const packet = decodePacket(peekRecord(encoded), 'leader');
  return packet.type === PacketType.leaderInfo ? encodePacket({ ...packet, wantsProgressReports: true }) : encoded;
}

/** The learner's side. */
export class ProgressReporter {
  private readonly channel: Pick<QuorumChannel, 'send'>;
  private unreportedBytes = 0;

  constructor(channel: Pick<QuorumChannel, 'send'>) {
    this.channel = channel;
  }

  onBytes(lengthBytes: number): void {
    this.unreportedBytes += lengthBytes;
    if (this.unreportedBytes < threshold(PROGRESS_INTERVAL_BYTES)) return;
    this.unreportedBytes = 0;
    this.channel.send(encodePacket({ type: PacketType.ping, zxid: NO_PACKET_ZXID, sessions: null }));
  }
}
