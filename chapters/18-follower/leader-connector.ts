/**
 * Connects a learner to the leader or an observer master, and takes it through discovery and synchronization.
 *
 *     connect → FOLLOWERINFO → LEADERINFO → ACKEPOCH → synchronization (chapter 16)
 *
 * @apache server.quorum.Learner#connectToLeader, server.quorum.Learner#registerWithLeader
 */

import { invariant } from '#00-introduction/invariant.js';
import type { Address, Timer } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { ProgressReporter } from '#16-leader-follower-sync/sync-progress.js';
import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { LearnerReconfig } from '#18-follower/learner-reconfig.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { acceptEpoch } from '#29-zab/new-epoch.js';
import { decodePacket, encodePacket } from '#29-zab/packet-codec.js';
import { ChannelError, type ChannelTap, QuorumChannel } from '#29-zab/quorum-channel.js';
import { type LeaderPacket, PacketType, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';
import type { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { formatAddress } from '#runtime/network-error.js';

/** A newly elected leader may not be listening yet, so a learner retries with exponential backoff. */
const MAX_CONNECT_ATTEMPTS = 8;
const INITIAL_BACKOFF_MS = 10;
/** How long a learner retries an address that refuses or drops its connections. */
export const CONNECT_RETRY_WINDOW_MS = INITIAL_BACKOFF_MS * (2 ** (MAX_CONNECT_ATTEMPTS - 1) - 1);

/** A server that a learner can connect to: the leader or an observer master. */
export interface MasterAddress {
  readonly id: ServerId;
  readonly address: Address;
  /** How long the learner tries other servers, or waits, before it tries this one. Default: 0. */
  readonly delayMs?: number;
}

/** The connection of a learner that has synchronized, and the state that carries over into the broadcast phase. */
export interface Upstream {
  /** The server at the other end. */
  readonly masterId: ServerId;
  readonly channel: QuorumChannel;
  readonly epoch: bigint;
  /** The proposals that are not committed yet. */
  readonly pendingTxns: PendingTxns;
  readonly reconfig: LearnerReconfig;
}

export class LeaderConnector {
  /** The server that was tried last. */
  masterId: ServerId | null = null;
  private readonly member: EnsembleMember;
  private readonly leaderId: ServerId;
  private readonly masters: readonly MasterAddress[];
  private readonly mode: 'follower' | 'observer';
  private channel: QuorumChannel | null = null;
  private pendingSleep: { readonly timer: Timer; readonly wake: () => void } | null = null;
  private isStopped = false;

  /** @param masters the servers to try, in order of preference */
  constructor(
    member: EnsembleMember,
    leaderId: ServerId,
    masters: readonly MasterAddress[],
    mode: 'follower' | 'observer',
  ) {
    this.member = member;
    this.leaderId = leaderId;
    this.masters = masters;
    this.mode = mode;
  }

  /** Also closes the connection. */
  stop(): void {
    this.isStopped = true;
    this.channel?.close();
    this.pendingSleep?.timer.cancel();
    this.pendingSleep?.wake();
  }

  /** @throws {ChannelError | OutOfOrderError | DiskError} (as a rejection) */
  async run(): Promise<Upstream> {
    const upstream = await this.connectAndSync(this.member.database.lastAppendedZxid);
    if (upstream) return upstream;
    // This server cannot truncate its log as far as the leader demands. Reporting an empty log gets it a snapshot.
    this.channel?.close();
    const snapshotUpstream = await this.connectAndSync(NO_ZXID);
    if (snapshotUpstream === null) throw new ChannelError('did not send a snapshot to a server with an empty log');
    return snapshotUpstream;
  }

  /** @returns null if the leader demands a truncation that this server cannot perform */
  private async connectAndSync(lastZxid: Zxid): Promise<Upstream | null> {
    const { member } = this;
    const { channel, reconfig, reply } = await this.connectToLeader();
    channel.setReadTimeoutMs(member.quorumSettings.initLimitTicks * member.serverConfig.tickTimeMs);
    const epoch = await acceptEpoch(withUnreadPacket(reply, channel), member.epochs, lastZxid);

    // The leader is trusted with any size: its znodes may be larger than this server accepts from clients.
    channel.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
    channel.tap = createSyncTap(channel, decodePacket(reply, 'leader'), reconfig);
    const pendingTxns = await syncWithLeader(channel, member, epoch);
    channel.tap = null;
    reconfig.checkConfiguration();
    if (pendingTxns === null) return null;
    invariant('synchronized-learner-is-in-the-epoch-of-its-leader', member.epochs.current === epoch);
    return { masterId: this.masterId as ServerId, channel, epoch, pendingTxns, reconfig };
  }

  /**
   * An attempt succeeds only when the first packet arrives. A proxy accepts the connection even if the leader is not listening
   * yet, and then closes it or stays silent. Retrying is safe, because this server has promised nothing so far.
   */
  private async connectToLeader(): Promise<Pick<Upstream, 'channel' | 'reconfig'> & { readonly reply: QuorumPacket }> {
    const { world, quorumSettings, serverConfig } = this.member;
    const { clock } = world;
    const candidates = this.masters.map((master) => ({
      ...master,
      delayMs: master.delayMs ?? 0,
      attempts: 0,
      failures: 0,
    }));
    if (candidates.length === 0) throw new ChannelError('is not in the configuration');
    const startMs = clock.monotonicMs();
    const delaysMs = candidates.map(({ delayMs }) => delayMs);
    const limitTicks = quorumSettings.connectToLearnerMasterLimitTicks || quorumSettings.initLimitTicks;
    const deadlineMs = startMs + Math.max(...delaysMs) + limitTicks * serverConfig.tickTimeMs;
    // One of several networks may be down, so the other addresses must get their turn within the leader's initLimit.
    const replyTimeoutMs =
      (Math.min(quorumSettings.syncLimitTicks, quorumSettings.initLimitTicks / 2) * serverConfig.tickTimeMs) /
      candidates.length;
    await this.sleep(Math.min(...delaysMs));
    for (;;) {
      // The sleep may have ended early, by a rounding error or because of `stop`.
      const elapsedMs = Math.max(clock.monotonicMs() - startMs, Math.min(...delaysMs));
      const candidate = leastAttempted(candidates.filter(({ delayMs }) => delayMs <= elapsedMs));
      candidate.attempts++;
      this.masterId = candidate.id;
      const channel = new QuorumChannel(clock);
      const reconfig = new LearnerReconfig(this.member, this.leaderId);
      this.channel = channel;
      if (this.isStopped) channel.close();
      let replyDeadlineMs = Number.POSITIVE_INFINITY;
      try {
        channel.setReadTimeoutMs((quorumSettings.syncLimitTicks * serverConfig.tickTimeMs) / candidates.length);
        await channel.connect(world.network, candidate.address);
        const remainingMs = deadlineMs - clock.monotonicMs();
        const timeoutMs = remainingMs > 0 ? Math.min(replyTimeoutMs, Math.ceil(remainingMs)) : replyTimeoutMs;
        replyDeadlineMs = clock.monotonicMs() + timeoutMs;
        return { channel, reconfig, reply: await this.sendLearnerInfo(channel, timeoutMs) };
      } catch (error) {
        if (!(error instanceof ChannelError) || this.isStopped) throw error;
        // A leader is silent until it has a quorum, so only the deadline limits the attempts that end in silence.
        if (clock.monotonicMs() < replyDeadlineMs) candidate.failures++;
        const isPastDeadline = leastAttempted(candidates).attempts > 0 && clock.monotonicMs() >= deadlineMs;
        if (isPastDeadline || candidates.every(({ failures }) => failures >= MAX_CONNECT_ATTEMPTS)) {
          throw new ChannelError(`cannot be reached at ${formatAddress(candidate.address)}: ${error.message}`);
        }
      }
      await this.sleep(INITIAL_BACKOFF_MS * 2 ** (Math.min(Math.max(candidate.failures, 1), MAX_CONNECT_ATTEMPTS) - 1));
    }
  }

  /** Sends FOLLOWERINFO or OBSERVERINFO. @returns the reply @throws {ChannelError} (as a rejection) */
  private sendLearnerInfo(channel: QuorumChannel, timeoutMs: number): Promise<QuorumPacket> {
    const { id, verifier, epochs } = this.member;
    const type = this.mode === 'follower' ? PacketType.followerInfo : PacketType.observerInfo;
    channel.setReadTimeoutMs(timeoutMs);
    const info = { serverId: id, protocolVersion: PROTOCOL_VERSION, configVersion: verifier.version };
    channel.send(encodePacket({ type, acceptedEpoch: epochs.accepted, info }));
    return channel.readPacket();
  }

  /** `stop` ends the sleep early. */
  private async sleep(durationMs: number): Promise<void> {
    if (this.isStopped || durationMs === 0) return;
    await new Promise<void>((resolve) => {
      this.pendingSleep = { timer: this.member.world.clock.schedule(durationMs, resolve), wake: resolve };
    });
    this.pendingSleep = null;
  }
}

/** The two things that a learner does during synchronization besides copying the history: reconfiguration and progress reports. */
function createSyncTap(channel: QuorumChannel, leaderInfo: LeaderPacket, reconfig: LearnerReconfig): ChannelTap {
  const wantsReports = leaderInfo.type === PacketType.leaderInfo && leaderInfo.wantsProgressReports;
  let progress = wantsReports ? new ProgressReporter(channel) : null;
  return {
    onBytes: (lengthBytes) => progress?.onBytes(lengthBytes),
    onPacket: (record) => {
      const packet = decodePacket(record, 'leader');
      if (packet.type === PacketType.newLeader) progress = null;
      // Answers to the first release of lab 16 read the record without decoding it.
      if (packet.type === PacketType.snap) record.zxid = packet.zxid;
      reconfig.onSyncPacket(packet);
    },
  };
}

/** A view of the channel in which a packet that was already read comes first again. */
function withUnreadPacket(first: QuorumPacket, channel: QuorumChannel): Pick<QuorumChannel, 'readPacket' | 'send'> {
  const unread = [first];
  return { readPacket: async () => unread.shift() ?? channel.readPacket(), send: (packet) => channel.send(packet) };
}

/** @returns the first candidate with the fewest attempts */
function leastAttempted<T extends { readonly attempts: number }>(candidates: readonly T[]): T {
  return candidates.reduce((least, candidate) => (candidate.attempts < least.attempts ? candidate : least));
}

/** The leader's quorum addresses. It accepts learners on all of them. */
export function leaderAddresses({ verifier }: EnsembleMember, leaderId: ServerId): MasterAddress[] {
  const addresses = verifier.allMembers.get(leaderId)?.addresses ?? [];
  return addresses.map(({ quorum }) => ({ id: leaderId, address: quorum }));
}
