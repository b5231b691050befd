/**
 * To follow: logs what the leader proposes, and says when it is on the disk. The leader counts on that. What takes effect,
 * and when, the leader says with COMMIT.
 *
 * @apache server.quorum.Follower
 */
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { leaderAddresses } from '#18-follower/leader-connector.js';
import type { LearnerContext, LearnerRole, LearnerType } from '#18-follower/learner.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType, txnOf } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** Observers that learn from a follower, to spare the leader (chapter 19). They ask the leader over its connection. */
export interface ObserverRelay {
  /** This server asks the leader something for itself. */
  onLocalRequest(packet: Uint8Array): void;
  /** The leader has answered. @returns whether one of them had asked */
  relayReply(packet: QuorumPacket): boolean;
  /** A transaction is committed, and has taken effect here. */
  onCommit(txn: LoggedTxn): void;
  stop(): Promise<void>;
}

/** @param createObserverRelay lets others learn from this server. Default: nobody does */
export const createFollowerType = (createObserverRelay?: (context: LearnerContext) => ObserverRelay): LearnerType => ({
  mode: 'follower',
  masterAddresses: leaderAddresses,
  createRole: (context) => new Follower(context, createObserverRelay?.(context) ?? null),
});

class Follower implements LearnerRole {
  private readonly context: LearnerContext;
  private readonly observerRelay: ObserverRelay | null;

  constructor(context: LearnerContext, observerRelay: ObserverRelay | null) {
    this.context = context;
    this.observerRelay = observerRelay;
  }

  request(packet: Uint8Array): void {
    this.observerRelay?.onLocalRequest(packet);
    this.context.upstream.channel.send(packet);
  }

  onLogged({ zxid }: LoggedTxn): void {
    this.context.upstream.channel.send(encodePacket(PacketType.ack, zxid));
  }

  async stop(): Promise<void> {
    await this.observerRelay?.stop();
  }

  processPacket(packet: QuorumPacket): void {
    const { chain, log, upstream } = this.context;
    const { channel, pendingTxns } = upstream;
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.proposal: {
        const txn = txnOf(packet);
        if (pendingTxns.propose(txn)) log.add(txn);
        return;
      }
      case PacketType.commit: {
        const txn = pendingTxns.commit(zxid);
        if (txn === null) return;
        chain.commit(txn);
        this.observerRelay?.onCommit(txn);
        return;
      }
      case PacketType.ping:
        channel.send(encodePacket(PacketType.ping, zxid, chain.drainTouchedSessions()));
        return;
      case PacketType.revalidate:
        if (!this.observerRelay?.relayReply(packet) && data) chain.onRevalidateReply(data);
        return;
      case PacketType.sync:
        if (!this.observerRelay?.relayReply(packet)) chain.onSyncReply();
        return;
      default:
        throw new ChannelError(`has sent a packet of type ${type}, which this server does not know`);
    }
  }
}
