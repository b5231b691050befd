/**
 * The follower role in the broadcast phase. A follower logs each PROPOSAL, sends an ACK once it is durable, and applies the
 * transaction when its COMMIT arrives.
 *
 * Invariants: ACKs are sent in zxid order, and a transaction is appended to the log before it is applied.
 *
 * @apache server.quorum.Follower, server.quorum.SendAckRequestProcessor
 */
import { invariant } from '#00-introduction/invariant.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ObserverRelay } from '#18-follower/extensions/observer-relay.js';
import { leaderAddresses } from '#18-follower/leader-connector.js';
import type { LearnerBehavior, LearnerContext, LearnerRole } from '#18-follower/learner-role.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import {
  type HandshakePacket,
  type InformAndActivatePacket,
  type InformPacket,
  PacketType,
} from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

class Follower implements LearnerRole {
  /**
   * `log` appends a transaction, and calls `onLogged` after a `SyncRequestProcessor` has fsynced it. `chain` is the
   * `LearnerRequestChain`, which serves this server's clients and calls `request`. `upstream` is the connection to the
   * leader with its pending proposals, and `reconfig` watches it for changes of membership.
   */
  private readonly context: LearnerContext;
  /** Null unless this follower serves observers (chapter 19). */
  private readonly observerRelay: ObserverRelay | null;
  private lastAckedZxid = NO_ZXID;

  constructor(context: LearnerContext, observerRelay: ObserverRelay | null) {
    this.context = context;
    this.observerRelay = observerRelay;
  }

  processPacket(record: QuorumPacket): void {
    const { chain, log, upstream } = this.context;
    const { channel, pendingTxns, reconfig } = upstream;
    const packet = decodePacket(record, 'leader');
    switch (packet.type) {
      case PacketType.proposal:
        reconfig.onProposal(packet);
        if (pendingTxns.propose(packet.txn)) log.add(packet.txn);
        return;
      case PacketType.commit:
      case PacketType.commitAndActivate:
        reconfig.onCommit(packet);
        this.commit(packet.zxid);
        return;
      case PacketType.ping:
        this.observerRelay?.onPing(packet);
        channel.send(encodePacket({ ...packet, sessions: chain.drainTouchedSessions() }));
        return;
      case PacketType.revalidate:
        if (!this.observerRelay?.relayReply(packet)) chain.onRevalidateReply(packet.result);
        return;
      case PacketType.sync:
        if (!this.observerRelay?.relayReply(packet)) chain.onSyncReply();
        return;
      default:
        throw unexpectedPacket(packet satisfies HandshakePacket | InformPacket | InformAndActivatePacket);
    }
  }

  request(packet: Uint8Array): void {
    this.observerRelay?.onLocalRequest(packet);
    this.context.upstream.channel.send(packet);
  }

  onLogged({ zxid }: LoggedTxn): void {
    const { member, upstream } = this.context;
    invariant('follower-acknowledges-in-zxid-order', zxid > this.lastAckedZxid);
    invariant('follower-acknowledges-only-in-its-accepted-epoch', member.epochs.accepted === upstream.epoch);
    this.lastAckedZxid = zxid;
    upstream.channel.send(encodePacket({ type: PacketType.ack, zxid }));
  }

  async stop(): Promise<void> {
    await this.observerRelay?.stop();
  }

  private commit(zxid: Zxid): void {
    const { chain, member, upstream } = this.context;
    const txn = upstream.pendingTxns.commit(zxid);
    if (txn === null) return;
    invariant('follower-appends-before-it-applies', zxid <= member.database.lastAppendedZxid);
    chain.commit(txn);
    this.observerRelay?.onCommit(txn);
  }
}

/** @param createObserverRelay default: this follower serves no observers */
export const createFollowerBehavior = (
  createObserverRelay?: (context: LearnerContext) => ObserverRelay,
): LearnerBehavior => ({
  mode: 'follower',
  masterAddresses: leaderAddresses,
  createRole: (context) => new Follower(context, createObserverRelay?.(context) ?? null),
});
