/**
 * The leader's side of the way that one learner goes: it comes, promises, catches up, and then takes part.
 *
 *     FOLLOWERINFO → LEADERINFO → ACKEPOCH → what it lacks, NEWLEADER → ACK → UPTODATE → PROPOSAL, COMMIT …
 *
 * @apache server.quorum.LearnerHandler
 */
import { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { PROGRESS_INTERVAL_BYTES, withProgressRequest } from '#16-leader-follower-sync/sync-progress.js';
import { syncFollower } from '#16-leader-follower-sync/synchronization.js';
import { SyncLimitCheck } from '#17-leader/health/sync-limit-check.js';
import type { LearnerLink } from '#17-leader/learner-packet-processor.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MAX_LAG_BYTES } from '#29-zab/member/member-log.js';
import type { NewEpoch } from '#29-zab/new-epoch.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
import { encodePacket, epochZxid, PacketType, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';
import { approximateSnapshotBytes } from '#32-storage/snapshot-task.js';

/**
 * Whom learners come to: the leader, or a follower that looks after observers.
 * @apache server.quorum.LearnerMaster
 */
export interface LearnerMaster {
  readonly member: EnsembleMember;
  readonly newEpoch: Pick<NewEpoch, 'negotiateEpoch' | 'waitForNewLeaderAck'>;
  /** Where the leader begins its epoch with a snapshot: settles when that is its history. */
  readonly restored?: Promise<void> | null;
  /** The learner has said who it is. @returns its number; one that has none is given one @throws {ChannelError} */
  registerLearner(learner: LearnerHandler, id: ServerId | null): ServerId;
  /**
   * From now on it is sent all that happens; first what has been proposed already.
   * @throws {ChannelError} too many are being brought up to date
   */
  startForwarding(learner: LearnerHandler): void;
  /** Settles when clients are served here. */
  readonly serving: Promise<void>;
  /** What a learner sends that takes part. */
  processPacket(learner: LearnerLink, packet: QuorumPacket): void;
  batchDone(): void;
  /** The size of the proposals that are not committed yet. A follower may be that far behind without lagging. */
  readonly outstandingBytes?: number;
}

/** What stands before a client's request when it is passed on. */
const REQUEST_HEADER_BYTES = 64;
/** Enough for a million sessions. */
const MIN_PACKET_LIMIT_BYTES = 0x100_0000;

export class LearnerHandler {
  readonly connection: Connection;
  readonly channel: QuorumChannel;
  /** Whether it logs what is proposed, and says so; others are told of what is committed. */
  isFollower = false;
  /** It has made the leader's history its own. */
  isSynced = false;
  /** It gets the whole tree, not only what it lacks. */
  needsSnapshot = false;
  readonly establishedMs: number;
  /** Since it takes part, for those who look on (chapter 26). */
  packetsReceived = 0;
  requestsReceived = 0;
  /** Of an observer: the last commit that it was told of. */
  lastInformedZxid: QuorumPacket['zxid'] | null = null;
  private readonly learnerMaster: LearnerMaster;
  /** Whether the learner was asked for progress reports. */
  private expectsProgressReports = false;
  private learnerId: ServerId | null = null;
  /** Null for an observer, and until a follower has confirmed UPTODATE. */
  private syncLimitCheck: SyncLimitCheck | null = null;

  constructor(connection: Connection, channel: QuorumChannel, learnerMaster: LearnerMaster) {
    this.connection = connection;
    this.channel = channel;
    this.learnerMaster = learnerMaster;
    this.establishedMs = learnerMaster.member.world.clock.wallMs();
  }

  /** Null until it has introduced itself. */
  get id(): ServerId | null {
    return this.learnerId;
  }

  /** @returns never settles well: rejects with the reason why the learner is gone @throws {ChannelError | DiskError} */
  async run(): Promise<never> {
    const { learnerMaster, channel } = this;
    const { newEpoch, member } = learnerMaster;
    const { quorumConfig, serverConfig } = member;
    channel.setReadTimeoutMs((quorumConfig.initLimitTicks + quorumConfig.syncLimitTicks) * serverConfig.tickTimeMs);
    const { id, acceptedEpoch } = await this.readLearnerInfo();
    const { epoch, lastZxid } = await newEpoch.negotiateEpoch(this.handshakeChannel(), id, acceptedEpoch);
    if (learnerMaster.restored) await learnerMaster.restored;
    await this.synchronize(epoch, lastZxid);
    this.isSynced = true;
    // Nobody waits for an observer. One that is too slow comes back, and gets what it lacks in one go.
    channel.setMaxBacklogBytes(() => (this.isFollower ? this.maxBacklogBytes : quorumConfig.observerSizeLimitBytes));
    await newEpoch.waitForNewLeaderAck(id);
    await learnerMaster.serving;
    channel.send(encodePacket(PacketType.upToDate));
    channel.markTransfer();
    // It passes on what its clients ask for, and with each ping the sessions that were heard of.
    channel.setMaxPacketBytes(Math.max(serverConfig.juteMaxBufferBytes + REQUEST_HEADER_BYTES, MIN_PACKET_LIMIT_BYTES));
    channel.setReadTimeoutMs(quorumConfig.syncLimitTicks * serverConfig.tickTimeMs);
    const link: LearnerLink = { id, send: (packet) => channel.send(packet) };
    await channel.readPackets(
      (packet) => {
        this.packetsReceived++;
        if (packet.type === PacketType.request) this.requestsReceived++;
        if (packet.type === PacketType.ack && this.isFollower) {
          this.syncLimitCheck ??= new SyncLimitCheck(quorumConfig.syncLimitTicks);
          this.syncLimitCheck.updateAck(packet.zxid);
        }
        learnerMaster.processPacket(link, packet);
      },
      () => learnerMaster.batchDone(),
    );
    throw new ChannelError('has said all');
  }

  /** To be called once per ping round. */
  enforceSyncLimit(lastProposedZxid: Zxid): void {
    const overdueZxid = this.syncLimitCheck?.check(lastProposedZxid) ?? null;
    if (overdueZxid === null) return;
    this.channel.close(`has not acknowledged proposal 0x${hex(overdueZxid)} within syncLimit; check its disk`);
  }

  private get maxBacklogBytes(): number {
    return MAX_LAG_BYTES + (this.learnerMaster.outstandingBytes ?? 0);
  }

  resetStats(): void {
    this.channel.packetsSent = 0;
    this.packetsReceived = 0;
    this.requestsReceived = 0;
    this.lastInformedZxid = null;
  }

  private async readLearnerInfo(): Promise<{ id: ServerId; acceptedEpoch: bigint }> {
    const { type, zxid, data } = await this.channel.readPacket();
    if (type !== PacketType.followerInfo && type !== PacketType.observerInfo) {
      throw new ChannelError(`has begun with a packet of type ${type}, not with who it is`);
    }
    this.isFollower = type === PacketType.followerInfo;
    const archive = new BinaryInputArchive(data ?? Buffer.alloc(0));
    const claimedId = archive.remainingBytes >= 8 ? serverId(archive.readLong()) : serverId(0n);
    const protocolVersion = archive.remainingBytes >= 4 ? archive.readInt() : 0;
    const configVersion = archive.remainingBytes >= 8 ? archive.readLong() : 0n;
    if (data !== null && protocolVersion < PROTOCOL_VERSION) {
      throw new ChannelError(
        `speaks version 0x${protocolVersion.toString(16)} of the protocol, as servers before 3.4 do`,
      );
    }
    const { latest } = this.learnerMaster.member.membership;
    if (configVersion > latest.version) {
      throw new ChannelError(`has a later configuration: version ${configVersion}, against ${latest.version}`);
    }
    this.learnerId = this.learnerMaster.registerLearner(this, data === null ? null : claimedId);
    return { id: this.learnerId, acceptedEpoch: epochOf(zxid) };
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

  /** Settles when the learner has made the leader's history its own. */
  private async synchronize(epoch: bigint, lastZxid: QuorumPacket['zxid']): Promise<void> {
    const { channel } = this;
    const { member } = this.learnerMaster;
    const { history } = member.database;
    const { sent } = history.isReadyFor(lastZxid)
      ? this.startTransfer(lastZxid)
      : await this.startTransferFromLog(lastZxid);
    // A tree holds parts of what is committed while it is being sent. That has to stand before NEWLEADER: from there on
    // Apache's learners compare digests, and a tree that is ahead of its transactions has another one.
    await sent;
    channel.send(encodePacket(PacketType.newLeader, epochZxid(epoch), Buffer.from(member.membership.latest.toText())));
    channel.markTransfer();
    for (;;) {
      const { type, zxid } = await channel.readPacket();
      if (type === PacketType.ping && this.expectsProgressReports) {
        channel.lastTransferMs = member.world.clock.monotonicMs();
        continue;
      }
      if (type !== PacketType.ack) throw new ChannelError(`has answered to a new leader with a packet of type ${type}`);
      if (zxid === epochZxid(epoch)) return;
    }
  }

  private startTransferFromLog(lastZxid: Zxid): Promise<{ sent: Promise<void> }> {
    return this.learnerMaster.member.database.history.load(lastZxid, () => {
      if (this.channel.isClosed) throw new ChannelError('has disconnected while the log was being read for it');
      return this.startTransfer(lastZxid);
    });
  }

  /** Sends DIFF, TRUNC or SNAP, and from then on every new transaction. @throws {ChannelError} */
  private startTransfer(lastZxid: Zxid): { sent: Promise<void> } {
    const { channel, learnerMaster } = this;
    const { member } = learnerMaster;
    const { description, sent } = syncFollower(channel, member.database, lastZxid);
    this.needsSnapshot = channel.isStreaming;
    if (this.needsSnapshot) member.metrics.snapCount++;
    else member.metrics.diffCount++;
    // A larger snapshot takes longer to transfer, so more writes queue up behind it.
    const extraBacklogBytes = this.needsSnapshot ? approximateSnapshotBytes(member.database.tree) / 2 : 0;
    channel.setMaxBacklogBytes(() => this.maxBacklogBytes + extraBacklogBytes);
    // Nobody waits for the tree if the learner is sent away now.
    sent.catch(() => {});
    // In the same turn, so that nothing is left out between the past and the present.
    learnerMaster.startForwarding(this);
    member.world.log.info(`server ${this.id} ${this.isFollower ? 'follows' : 'observes'}, and is sent ${description}`);
    return { sent };
  }
}
