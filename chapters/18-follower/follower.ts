/**
 * To follow: logs what the leader proposes, and says when it is on the disk. The leader counts on that. What takes effect,
 * and when, the leader says with COMMIT.
 *
 * @apache server.quorum.Follower
 */
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { mastersAt } from '#18-follower/leader-connector.js';
import type { LearnerKind, LearnerPart, LearnerPlace } from '#18-follower/learner.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType, txnOf } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** Observers that learn from a follower, to spare the leader (chapter 19). They ask the leader over its connection. */
export interface Company {
  /** This server asks the leader something for itself. */
  asks(packet: Uint8Array): void;
  /** The leader has answered. @returns whether one of them had asked */
  takeAnswer(packet: QuorumPacket): boolean;
  /** A transaction is committed, and has taken effect here. */
  committed(txn: LoggedTxn): void;
  stop(): Promise<void>;
}

/** @param gather lets others learn from this server. Default: nobody does */
export const following = (gather?: (place: LearnerPlace) => Company): LearnerKind => ({
  mode: 'follower',
  masters: mastersAt,
  begin: (place) => new Follower(place, gather?.(place) ?? null),
});

class Follower implements LearnerPart {
  private readonly place: LearnerPlace;
  private readonly company: Company | null;

  constructor(place: LearnerPlace, company: Company | null) {
    this.place = place;
    this.company = company;
  }

  ask(packet: Uint8Array): void {
    this.company?.asks(packet);
    this.place.joined.channel.send(packet);
  }

  durable({ zxid }: LoggedTxn): void {
    this.place.joined.channel.send(encodePacket(PacketType.ack, zxid));
  }

  async stop(): Promise<void> {
    await this.company?.stop();
  }

  take(packet: QuorumPacket): void {
    const { chain, log, joined } = this.place;
    const { channel, proposed } = joined;
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.proposal: {
        const txn = txnOf(packet);
        if (proposed.propose(txn)) log.add(txn);
        return;
      }
      case PacketType.commit: {
        const txn = proposed.commit(zxid);
        if (txn === null) return;
        chain.committed(txn);
        this.company?.committed(txn);
        return;
      }
      case PacketType.ping:
        channel.send(encodePacket(PacketType.ping, zxid, chain.takeTouched()));
        return;
      case PacketType.revalidate:
        if (!this.company?.takeAnswer(packet) && data) chain.revalidated(data);
        return;
      case PacketType.sync:
        if (!this.company?.takeAnswer(packet)) chain.synced();
        return;
      default:
        throw new ChannelError(`has sent a packet of type ${type}, which this server does not know`);
    }
  }
}
