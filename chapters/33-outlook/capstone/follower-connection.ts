/**
 * The capstone leader's connection to one follower. It converts between Zab's messages and Apache's packets, and hides
 * the redundant ACKs that real followers send.
 */
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { encodePacket } from '#29-zab/channel/packet-codec.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  type AckEpochPacket,
  type AckPacket,
  epochZxid,
  type LeaderPacket,
  PacketType,
} from '#29-zab/quorum-packets.js';
import { HeldSyncs } from '#33-outlook/capstone/held-syncs.js';
import type { FollowerMessage, LeaderMessage } from '#33-outlook/capstone/zab-api.js';

export class FollowerConnection {
  readonly channel: QuorumChannel;
  /** Whether the follower has acknowledged NEWLEADER. */
  isSynced = false;
  /** Tracks the last COMMIT that was sent, because the reply to a `sync` must follow the commits that precede it. */
  private readonly syncs = new HeldSyncs(NO_ZXID);
  private readonly member: EnsembleMember;
  /** ACKs that overtook the one of NEWLEADER, as those of Apache's follower can. */
  private readonly earlyAcks: FollowerMessage[] = [];
  private lastAckedZxid = NO_ZXID;
  private snapshotSent: Promise<void> | null = null;

  constructor(channel: QuorumChannel, member: EnsembleMember) {
    this.channel = channel;
    this.member = member;
  }

  /** Sends the reply to a `sync` or a REVALIDATE, behind everything that is committed by now. */
  sendAfterCommits(packet: LeaderPacket): void {
    this.syncs.add(this.member.database.tree.lastProcessedZxid, () => this.sendPacket(packet));
  }

  toMessages(packet: AckEpochPacket | AckPacket): FollowerMessage[] {
    if (packet.type === PacketType.ackEpoch) {
      this.syncs.advanceTo(packet.lastZxid);
      return [{ type: 'ACKEPOCH', currentEpoch: packet.currentEpoch, lastZxid: packet.lastZxid }];
    }
    const { database, epochs } = this.member;
    const { zxid } = packet;
    const ack = { type: 'ACK', zxid } as const;
    const newLeaderZxid = epochZxid(epochs.current);
    if (zxid === newLeaderZxid && !this.isSynced) {
      this.isSynced = true;
      return [ack, ...this.earlyAcks.splice(0)];
    }
    // Apache's follower also acknowledges UPTODATE, and the transactions of the initial history.
    if (zxid <= newLeaderZxid || zxid <= this.lastAckedZxid || zxid > database.lastAppendedZxid) return [];
    this.lastAckedZxid = zxid;
    if (this.isSynced) return [ack];
    this.earlyAcks.push(ack);
    return [];
  }

  send(message: LeaderMessage): void {
    switch (message.type) {
      case 'LEADERINFO':
        this.sendPacket({ type: PacketType.leaderInfo, epoch: message.epoch });
        break;
      case 'DIFF':
        this.sendPacket({ type: PacketType.diff, zxid: this.member.database.tree.lastProcessedZxid });
        break;
      case 'TRUNC':
        this.sendPacket({ type: PacketType.trunc, zxid: message.zxid });
        this.syncs.advanceTo(message.zxid);
        break;
      case 'SNAP':
        this.sendPacket({ type: PacketType.snap, zxid: message.snapshot.zxid });
        this.syncs.advanceTo(message.snapshot.zxid);
        this.snapshotSent = sendSnapshot(this.channel, this.member.database).catch((error) => this.channel.fail(error));
        break;
      case 'PROPOSAL':
        this.sendPacket({ type: PacketType.proposal, txn: message.txn });
        break;
      case 'COMMIT':
        this.sendPacket({ type: PacketType.commit, zxid: message.zxid });
        this.syncs.advanceTo(message.zxid);
        break;
      case 'NEWLEADER':
        this.sendNewLeader(message.epoch);
        break;
      case 'UPTODATE':
        this.sendPacket({ type: PacketType.upToDate });
    }
  }

  sendPacket(packet: LeaderPacket): void {
    this.channel.send(encodePacket(packet));
  }

  /** The snapshot is fuzzy, so the transactions that commit while it is being sent must precede NEWLEADER. */
  private sendNewLeader(epoch: bigint): void {
    const send = (): void => this.sendPacket({ type: PacketType.newLeader, epoch, configuration: null });
    if (this.snapshotSent === null) send();
    else void this.snapshotSent.then(send);
  }
}
