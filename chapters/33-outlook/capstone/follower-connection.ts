/**
 * The capstone leader's connection to one follower. It converts between Zab's messages and Apache's packets, and hides
 * the redundant ACKs that real followers send.
 */
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { encodePacket } from '#29-zab/packet-codec.js';
import type { QuorumChannel } from '#29-zab/quorum-channel.js';
import {
  type AckEpochPacket,
  type AckPacket,
  epochZxid,
  type LeaderPacket,
  PacketType,
} from '#29-zab/quorum-packets.js';
import type { Database } from '#32-storage/database.js';
import { HeldSyncs } from '#33-outlook/capstone/held-syncs.js';
import { epochOf, type FollowerMessage, type LeaderMessage } from '#33-outlook/capstone/zab-api.js';

export class FollowerConnection {
  readonly channel: QuorumChannel;
  /** Whether the follower has acknowledged NEWLEADER. */
  isSynced = false;
  /** Tracks the last COMMIT that was sent, because the reply to a `sync` must follow the commits that precede it. */
  readonly syncs = new HeldSyncs(NO_ZXID, () => this.sendPacket({ type: PacketType.sync }));
  private readonly database: Database;
  private snapshotSent: Promise<void> | null = null;

  constructor(channel: QuorumChannel, database: Database) {
    this.channel = channel;
    this.database = database;
  }

  /** @returns null for an ACK that says nothing new */
  toMessage(packet: AckEpochPacket | AckPacket): FollowerMessage | null {
    if (packet.type === PacketType.ackEpoch) {
      this.syncs.advanceTo(packet.lastZxid);
      return { type: 'ACKEPOCH', currentEpoch: packet.currentEpoch, lastZxid: packet.lastZxid };
    }
    // Apache's follower also acknowledges UPTODATE, and transactions that it logs before it acknowledges NEWLEADER.
    const isEpochAck = packet.zxid === epochZxid(epochOf(packet.zxid));
    if (isEpochAck === this.isSynced) return null;
    this.isSynced = true;
    return { type: 'ACK', zxid: packet.zxid };
  }

  send(message: LeaderMessage): void {
    switch (message.type) {
      case 'LEADERINFO':
        this.sendPacket({ type: PacketType.leaderInfo, epoch: message.epoch });
        break;
      case 'DIFF':
        this.sendPacket({ type: PacketType.diff, zxid: this.database.tree.lastProcessedZxid });
        break;
      case 'TRUNC':
        this.sendPacket({ type: PacketType.trunc, zxid: message.zxid });
        this.syncs.advanceTo(message.zxid);
        break;
      case 'SNAP':
        this.sendPacket({ type: PacketType.snap, zxid: message.snapshot.zxid });
        this.syncs.advanceTo(message.snapshot.zxid);
        this.snapshotSent = sendSnapshot(this.channel, this.database).catch((error) => this.channel.fail(error));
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
