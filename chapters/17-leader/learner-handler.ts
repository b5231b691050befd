/**
 * The leader's connection to one learner, which it takes through Zab's three phases:
 *
 *     discovery         FOLLOWERINFO → LEADERINFO → ACKEPOCH
 *     synchronization   DIFF, TRUNC or SNAP, the missing transactions, NEWLEADER → ACK
 *     broadcast         UPTODATE, then every packet from the learner goes to `Leader.processPacket`
 *
 * Each learner has its own phase, because it may connect long after the leader has started to broadcast.
 *
 * @apache server.quorum.LearnerHandler
 */
import { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { Connection } from '#00-introduction/world.js';
import { hex, NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { forceSnapshot } from '#16-leader-follower-sync/forced-snapshot.js';
import { PROGRESS_INTERVAL_BYTES, withProgressRequest } from '#16-leader-follower-sync/sync-progress.js';
import { syncFollower } from '#16-leader-follower-sync/synchronization.js';
import type { LearnerThrottle } from '#17-leader/health/learner-throttle.js';
import { SyncLimitCheck } from '#17-leader/health/sync-limit-check.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MAX_LAG_BYTES } from '#29-zab/member/member-log.js';
import type { NewEpoch } from '#29-zab/new-epoch.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/packet-codec.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
import { epochZxid, type LearnerPacket, PacketType, PROTOCOL_VERSION, type ZabPhase } from '#29-zab/quorum-packets.js';
import { approximateSnapshotBytes } from '#32-storage/snapshot-task.js';

/**
 * The server that learners connect to: the `Leader`, or an `ObserverMaster` on a follower.
 * @apache server.quorum.LearnerMaster
 */
export interface LearnerMaster {
  readonly member: EnsembleMember;
  readonly newEpoch: Pick<NewEpoch, 'negotiateEpoch' | 'waitForNewLeaderAck'>;
  /** If the leader starts its epoch by restoring a snapshot: resolves when that snapshot is its history. */
  readonly restored?: Promise<void> | null;
  /** Resolves when this server serves clients. */
  readonly serving: Promise<void>;
  /** The size of the proposals that are not committed yet. A follower may be that far behind without lagging. */
  readonly outstandingBytes?: number;
  /** Decides when a packet reaches `processPacket`. Default: at once. */
  readonly throttle?: Pick<LearnerThrottle, 'submit' | 'remove'>;
  /** Admits a learner that has identified itself. @returns its id, which is assigned if it has none @throws {ChannelError} */
  registerLearner(learner: LearnerHandler, id: ServerId | null): ServerId | Promise<ServerId>;
  /**
   * Adds a learner to the broadcast, starting with the outstanding proposals.
   * @throws {ChannelError} if too many learners are already synchronizing
   */
  startForwarding(learner: LearnerHandler): void;
  /** Handles a packet in the broadcast phase. @throws {ChannelError} if it does not belong there */
  processPacket(learner: LearnerLink, packet: LearnerPacket): void;
  /** Called after the last packet that has arrived from a learner in this turn of the event loop. */
  onBatchDone(): void;
}

/** The sender of a packet, and the way to reply to it. */
export interface LearnerLink {
  readonly id: ServerId;
  send(packet: Uint8Array): void;
}

/** An allowance for what a REQUEST adds to a client's request. */
const REQUEST_OVERHEAD_BYTES = 64;
/** Enough for a PING reply with a million sessions. */
const MIN_PACKET_LIMIT_BYTES = 0x100_0000;

export class LearnerHandler {
  readonly connection: Connection;
  readonly channel: QuorumChannel;
  /** In wall-clock milliseconds. */
  readonly establishedMs: number;
  /** Whether the learner gets proposals and acknowledges them. An observer gets only committed transactions. */
  isFollower = false;
  /** Whether the learner is synchronized with SNAP rather than DIFF or TRUNC. */
  needsSnapshot = false;
  /** Counted in the broadcast phase, for monitoring (chapter 26). */
  packetsReceived = 0;
  requestsReceived = 0;
  private readonly learnerMaster: LearnerMaster;
  private currentPhase: ZabPhase = 'discovery';
  private learnerId: ServerId | null = null;
  /** Whether the learner was asked for progress reports. */
  private expectsProgressReports = false;
  private lastAckedZxid = NO_ZXID;
  /** Null for an observer, and until a follower has acknowledged UPTODATE. */
  private syncLimitCheck: SyncLimitCheck | null = null;

  constructor(connection: Connection, channel: QuorumChannel, learnerMaster: LearnerMaster) {
    this.connection = connection;
    this.channel = channel;
    this.learnerMaster = learnerMaster;
    this.establishedMs = learnerMaster.member.world.clock.wallMs();
  }

  /** Null until the learner has identified itself. */
  get id(): ServerId | null {
    return this.learnerId;
  }

  get phase(): ZabPhase {
    return this.currentPhase;
  }

  /** Whether the learner has acknowledged NEWLEADER, and so has persisted the leader's history. */
  get isSynced(): boolean {
    return this.currentPhase === 'broadcast';
  }

  /** Never resolves. @throws {ChannelError | DiskError} (as a rejection) why the connection has ended */
  async run(): Promise<void> {
    const { learnerMaster, channel } = this;
    const { quorumSettings, serverConfig } = learnerMaster.member;
    channel.setReadTimeoutMs((quorumSettings.initLimitTicks + quorumSettings.syncLimitTicks) * serverConfig.tickTimeMs);
    const { id, acceptedEpoch } = await this.readLearnerInfo();
    const { epoch, lastZxid } = await learnerMaster.newEpoch.negotiateEpoch(this.handshakeChannel(), id, acceptedEpoch);

    this.currentPhase = 'synchronization';
    if (learnerMaster.restored) await learnerMaster.restored;
    await this.synchronize(epoch, lastZxid);

    this.currentPhase = 'broadcast';
    await this.broadcast(id, epoch);
  }

  resetStats(): void {
    this.channel.packetsSent = 0;
    this.packetsReceived = 0;
    this.requestsReceived = 0;
  }

  // ---------------------------------------------------------------------------------------------------- discovery

  private async readLearnerInfo(): Promise<{ id: ServerId; acceptedEpoch: bigint }> {
    const packet = decodePacket(await this.channel.readPacket(), 'learner');
    if (packet.type !== PacketType.followerInfo && packet.type !== PacketType.observerInfo) {
      throw unexpectedPacket(packet, PacketType.followerInfo, PacketType.observerInfo);
    }
    const { acceptedEpoch, info } = packet;
    this.isFollower = packet.type === PacketType.followerInfo;
    if (info !== null && info.protocolVersion < PROTOCOL_VERSION) {
      throw new ChannelError(`uses protocol version 0x${info.protocolVersion.toString(16)}, from before ZooKeeper 3.4`);
    }
    const { version } = this.learnerMaster.member.membership.latest;
    if (info !== null && info.configVersion > version) {
      throw new ChannelError(`has a newer configuration: version ${info.configVersion}, this server has ${version}`);
    }
    const id = this.learnerMaster.registerLearner(this, info?.serverId ?? null);
    // Without a yield in the usual case, so that the next learner's registration sees this ID.
    this.learnerId = id instanceof Promise ? await id : id;
    return { id: this.learnerId, acceptedEpoch };
  }

  /** The channel for LEADERINFO, which asks for progress reports unless there is too little data for one. */
  private handshakeChannel(): Pick<QuorumChannel, 'readPacket' | 'send'> {
    const { channel } = this;
    const { database } = this.learnerMaster.member;
    this.expectsProgressReports = approximateSnapshotBytes(database.tree) > PROGRESS_INTERVAL_BYTES;
    if (!this.expectsProgressReports) return channel;
    return {
      readPacket: () => channel.readPacket(),
      send: (packet) => channel.send(withProgressRequest(Buffer.from(packet))),
    };
  }

  // ---------------------------------------------------------------------------------------------- synchronization

  /** Resolves when the learner has acknowledged NEWLEADER. */
  private async synchronize(epoch: bigint, lastZxid: Zxid): Promise<void> {
    const { channel } = this;
    const { database, membership, world } = this.learnerMaster.member;
    const { sent } = database.history.isReadyFor(lastZxid)
      ? this.startTransfer(lastZxid)
      : await this.startTransferFromLog(lastZxid);
    // A fuzzy snapshot contains parts of the transactions that commit while it is being sent. Those must precede
    // NEWLEADER: from there on Apache's learners compare digests, and a tree that is ahead of its zxid would not match.
    await sent;
    channel.send(encodePacket({ type: PacketType.newLeader, epoch, configuration: membership.latest.toText() }));
    channel.markTransfer();
    for (;;) {
      const packet = decodePacket(await channel.readPacket(), 'learner');
      if (packet.type === PacketType.ping && this.expectsProgressReports) {
        channel.lastTransferMs = world.clock.monotonicMs();
        continue;
      }
      if (packet.type !== PacketType.ack) throw unexpectedPacket(packet, PacketType.ack);
      if (packet.zxid === epochZxid(epoch)) return;
    }
  }

  private startTransferFromLog(lastZxid: Zxid): Promise<{ sent: Promise<void> }> {
    return this.learnerMaster.member.database.history.load(lastZxid, () => {
      if (this.channel.isClosed) throw new ChannelError('closed the connection while the log was being read for it');
      return this.startTransfer(lastZxid);
    });
  }

  /** Sends DIFF, TRUNC or SNAP, and from then on every new transaction. @throws {ChannelError} */
  private startTransfer(lastZxid: Zxid): { sent: Promise<void> } {
    const { channel, learnerMaster } = this;
    const { member } = learnerMaster;
    const { description, sent } =
      forceSnapshot(channel, member, lastZxid) ?? syncFollower(channel, member.database, lastZxid);
    this.needsSnapshot = channel.isStreaming;
    if (this.needsSnapshot) member.metrics.snapCount++;
    else member.metrics.diffCount++;
    // A larger snapshot takes longer to transfer, so more writes queue up behind it.
    const extraBacklogBytes = this.needsSnapshot ? approximateSnapshotBytes(member.database.tree) / 2 : 0;
    channel.setMaxBacklogBytes(() => this.maxBacklogBytes + extraBacklogBytes);
    // If `startForwarding` turns the learner away, nothing awaits the snapshot.
    sent.catch(() => {});
    // In the same turn of the event loop, so that no transaction falls between the history and the broadcast.
    learnerMaster.startForwarding(this);
    member.world.log.info(
      `synchronizing ${this.isFollower ? 'follower' : 'observer'} ${this.id}: sending ${description}`,
    );
    return { sent };
  }

  // ---------------------------------------------------------------------------------------------------- broadcast

  /** Sends UPTODATE once the leader serves clients, and then processes the learner's packets until the connection ends. */
  private async broadcast(id: ServerId, epoch: bigint): Promise<void> {
    const { learnerMaster, channel } = this;
    const { epochs, quorumSettings, serverConfig } = learnerMaster.member;
    // No write waits for an observer. One that is too slow is disconnected, and catches up when it reconnects.
    channel.setMaxBacklogBytes(() => (this.isFollower ? this.maxBacklogBytes : quorumSettings.observerSizeLimitBytes));
    await learnerMaster.newEpoch.waitForNewLeaderAck(id);
    await learnerMaster.serving;
    invariant('learners-serve-only-in-an-established-epoch', epochs.current >= epoch);
    channel.send(encodePacket({ type: PacketType.upToDate }));
    channel.markTransfer();
    // From here on, the learner forwards client requests and reports its active sessions.
    channel.setMaxPacketBytes(
      Math.max(serverConfig.juteMaxBufferBytes + REQUEST_OVERHEAD_BYTES, MIN_PACKET_LIMIT_BYTES),
    );
    channel.setReadTimeoutMs(quorumSettings.syncLimitTicks * serverConfig.tickTimeMs);
    const link: LearnerLink = { id, send: (packet) => channel.send(packet) };
    const process = (packet: LearnerPacket): void => learnerMaster.processPacket(link, packet);
    await channel.readPackets(
      (record) => this.onPacket(decodePacket(record, 'learner'), process),
      () => learnerMaster.onBatchDone(),
    );
  }

  private onPacket(packet: LearnerPacket, process: (packet: LearnerPacket) => void): void {
    this.packetsReceived++;
    if (packet.type === PacketType.request) this.requestsReceived++;
    if (packet.type === PacketType.revalidate) this.learnerMaster.member.metrics.sessionsRevalidated++;
    if (packet.type === PacketType.ack && this.isFollower) {
      this.syncLimitCheck ??= new SyncLimitCheck(this.learnerMaster.member.quorumSettings.syncLimitTicks);
      if (packet.zxid > this.lastAckedZxid) this.lastAckedZxid = packet.zxid;
    }
    const { throttle } = this.learnerMaster;
    if (throttle) throttle.submit(this, packet, process);
    else process(packet);
  }

  /** Disconnects a follower that has left a proposal unacknowledged for `syncLimit`. Call this once per ping round. */
  enforceSyncLimit(lastProposedZxid: Zxid): void {
    const overdueZxid = this.syncLimitCheck?.check(lastProposedZxid, this.lastAckedZxid) ?? null;
    if (overdueZxid === null) return;
    this.channel.close(`has not acknowledged proposal 0x${hex(overdueZxid)} within syncLimit; check its disk`);
  }

  private get maxBacklogBytes(): number {
    return MAX_LAG_BYTES + (this.learnerMaster.outstandingBytes ?? 0);
  }
}
