/**
 * The leader's connection to one learner, which it takes through Zab's three phases:
 *
 *     discovery         FOLLOWERINFO → LEADERINFO → ACKEPOCH
 *     synchronization   DIFF, TRUNC or SNAP, the missing transactions, NEWLEADER → ACK → UPTODATE
 *     broadcast         every packet from the learner goes to `LeaderBroadcast`
 *
 * Each learner has its own phase, because it may connect long after the leader has started to broadcast.
 *
 * @apache server.quorum.LearnerHandler
 */

import { invariant } from '#00-introduction/invariant.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { forceSnapshot } from '#16-leader-follower-sync/extensions/forced-snapshot.js';
import { withHistoryInMemory } from '#16-leader-follower-sync/extensions/history-in-memory.js';
import { syncFollower } from '#16-leader-follower-sync/synchronization.js';
import { LearnerLimits } from '#17-leader/health/learner-limits.js';
import { configurationFor } from '#17-leader/reconfig/learner-configuration.js';
import type { LearnerTraffic } from '#17-leader/stats/learner-traffic.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  epochZxid,
  type LearnerInfoPacket,
  type LearnerPacket,
  PacketType,
  type ZabPhase,
} from '#29-zab/quorum-packets.js';

/**
 * How far one learner has come through the phases. A server has at most one such record, which lasts as long as its
 * connection. Only the learner's handler changes it. What the learner has acknowledged is recorded only in `Proposals`,
 * and is discarded together with this record.
 */
export interface LearnerProgress {
  readonly id: ServerId;
  /** A follower gets proposals and acknowledges them. An observer gets only committed transactions. */
  readonly isFollower: boolean;
  readonly channel: QuorumChannel;
  /** For monitoring. */
  readonly traffic: LearnerTraffic;
  /** `broadcast` once it has acknowledged NEWLEADER, and so has persisted the leader's history. */
  phase: ZabPhase;
  /** Whether it is synchronized with SNAP rather than DIFF or TRUNC. */
  needsSnapshot: boolean;
}

/**
 * The server that learners connect to: the `Leader`, or a follower that serves observers in its place.
 * @apache server.quorum.LearnerMaster
 */
export interface LearnerMaster {
  readonly member: EnsembleMember;
  /** The size of the proposals that are not committed yet. A follower may be that far behind without lagging. */
  readonly outstandingBytes: number;
  /** Exchanges LEADERINFO and ACKEPOCH. Resolves once the learner may be synchronized. */
  negotiateEpoch(channel: HandshakeChannel, id: ServerId, acceptedEpoch: bigint): Promise<DiscoveryResult>;
  /**
   * Sends a learner the outstanding proposals, and everything that is broadcast from here on.
   * @throws {ChannelError} if too many learners are already synchronizing
   */
  startForwarding(learner: LearnerProgress): void;
  /** Counts a learner's ACK of NEWLEADER. Resolves once a quorum has sent one, and this server serves clients. */
  waitForBroadcast(learner: LearnerProgress): Promise<Broadcast>;
}

/** A learner master in the broadcast phase. */
export interface Broadcast {
  /** @throws {ChannelError} if the packet belongs to an earlier phase */
  onPacket(learner: LearnerProgress, packet: LearnerPacket): void;
  /** Called after the last packet that has arrived from a learner in this turn of the event loop. */
  onBatchDone(): void;
}

export type HandshakeChannel = Pick<QuorumChannel, 'readPacket' | 'send'>;

export interface DiscoveryResult {
  readonly epoch: bigint;
  /** The last transaction in the learner's log. */
  readonly lastZxid: Zxid;
}

export class LearnerHandler {
  private readonly channel: QuorumChannel;
  private readonly master: LearnerMaster;
  /**
   * Closes the connection if the learner is too slow or silent for its phase, which ends `run`. If the tree is large,
   * Zoowalk's LEADERINFO asks the learner for keep-alive packets during the transfer.
   */
  private readonly limits: LearnerLimits;

  constructor(channel: QuorumChannel, master: LearnerMaster) {
    this.channel = channel;
    this.master = master;
    this.limits = new LearnerLimits(channel, master);
  }

  /**
   * Never resolves.
   * @param register checks that the learner may join, and creates its record
   * @throws {ChannelError | DiskError} (as a rejection) why the connection has ended
   */
  async run(register: (info: LearnerInfoPacket) => Promise<LearnerProgress>): Promise<void> {
    const { channel, master, limits } = this;
    const info = await this.readLearnerInfo();
    const learner = await register(info);
    const handshake = limits.channelWithKeepAliveRequest();
    const { epoch, lastZxid } = await master.negotiateEpoch(handshake, learner.id, info.acceptedEpoch);

    learner.phase = 'synchronization';
    // Reads older transactions from the log if a DIFF needs them, while commits continue, and then calls back once.
    await withHistoryInMemory(master.member.database, lastZxid, channel, () => this.startTransfer(learner, lastZxid));
    await this.proposeNewLeader(epoch, configurationFor(info, master.member.membership));

    learner.phase = 'broadcast';
    await this.joinBroadcast(learner, epoch);
  }

  // ---------------------------------------------------------------------------------------------------- discovery

  private async readLearnerInfo(): Promise<LearnerInfoPacket> {
    const packet = decodePacket(await this.channel.readPacket(), 'learner');
    if (packet.type === PacketType.followerInfo || packet.type === PacketType.observerInfo) return packet;
    throw unexpectedPacket(packet, PacketType.followerInfo, PacketType.observerInfo);
  }

  // ---------------------------------------------------------------------------------------------- synchronization

  /**
   * Sends DIFF, TRUNC or SNAP, and from then on every new transaction.
   * @returns resolves once the snapshot, if any, has been sent
   * @throws {ChannelError}
   */
  private startTransfer(learner: LearnerProgress, lastZxid: Zxid): Promise<void> {
    const { channel, master } = this;
    const { database, world } = master.member;
    // Zoowalk's `forceSnapshot` is for a leader that has a snapshot but not the log that led to it, as after a restore.
    // Zxids alone then do not identify the data, and the usual plan could leave the learner with a different tree.
    const { description, sent } =
      forceSnapshot(channel, master.member, lastZxid) ?? syncFollower(channel, database, lastZxid);
    // If `startForwarding` turns the learner away, nothing awaits the snapshot.
    sent.catch(() => {});
    // Only a snapshot is sent as a stream, in the background.
    learner.needsSnapshot = channel.isStreaming;
    this.limits.onTransferStart(learner.needsSnapshot);
    // In the same turn of the event loop, so that no transaction falls between the history and the broadcast.
    master.startForwarding(learner);
    world.log.info(
      `synchronizing ${learner.isFollower ? 'follower' : 'observer'} ${learner.id}: sending ${description}`,
    );
    return sent;
  }

  /**
   * Sends NEWLEADER and waits for its ACK. A fuzzy snapshot contains parts of the transactions that commit while it is
   * being sent. Those precede NEWLEADER, so the state that the learner persists matches its zxid.
   */
  private async proposeNewLeader(epoch: bigint, configuration: string): Promise<void> {
    const { channel, limits } = this;
    channel.send(encodePacket({ type: PacketType.newLeader, epoch, configuration }));
    limits.onNewLeaderSent();
    for (;;) {
      const packet = decodePacket(await channel.readPacket(), 'learner');
      if (limits.consumeKeepAlive(packet)) continue;
      if (packet.type !== PacketType.ack) throw unexpectedPacket(packet, PacketType.ack);
      // An ACK of anything else is ignored, which is safe because a later ACK covers it.
      if (packet.zxid === epochZxid(epoch)) return;
    }
  }

  // ---------------------------------------------------------------------------------------------------- broadcast

  /** Sends UPTODATE once the leader serves clients, and then passes on the learner's packets until the connection ends. */
  private async joinBroadcast(learner: LearnerProgress, epoch: bigint): Promise<void> {
    const { channel, master, limits } = this;
    limits.onSynchronized(learner.isFollower);
    const broadcast = await master.waitForBroadcast(learner);
    invariant('learners-serve-only-in-an-established-epoch', master.member.epochs.current >= epoch);
    channel.send(encodePacket({ type: PacketType.upToDate }));
    limits.onUpToDateSent();
    const onPacket = (record: QuorumPacket): void => {
      const packet = decodePacket(record, 'learner');
      learner.traffic.count(packet);
      broadcast.onPacket(learner, packet);
    };
    await channel.readPackets(onPacket, () => broadcast.onBatchDone());
  }
}
