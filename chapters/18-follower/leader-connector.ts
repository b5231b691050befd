/**
 * The way to a leader, or to a server that stands in for it: a connection, a promise, and what this server lacks.
 *
 *     connect → FOLLOWERINFO → LEADERINFO → ACKEPOCH → catch up (chapter 16)
 *
 * @apache server.quorum.Learner#connectToLeader, server.quorum.Learner#registerWithLeader
 */

import type { Address, Timer } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { hasProgressRequest } from '#16-leader-follower-sync/sync-progress.js';
import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { LearnerChannel } from '#18-follower/learner-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { acceptEpoch } from '#29-zab/new-epoch.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodeLearnerInfo, encodePacket, epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import type { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { formatAddress } from '#runtime/network-error.js';

/** A leader that has just been elected may not listen yet: soon is soon enough, and later is not too late. */
const MAX_CONNECT_ATTEMPTS = 8;
const INITIAL_BACKOFF_MS = 10;
/** How long a learner retries an address that refuses or drops its connections. */
export const CONNECT_RETRY_WINDOW_MS = INITIAL_BACKOFF_MS * (2 ** (MAX_CONNECT_ATTEMPTS - 1) - 1);

/** A server that one can learn from. */
export interface MasterAddress {
  readonly id: ServerId;
  readonly address: Address;
  /** For so long this server tries others, or waits, before it goes there. Default: not at all. */
  readonly delayMs?: number;
}

export interface Upstream {
  /** Whom this server has come to. */
  readonly masterId: ServerId;
  readonly channel: LearnerChannel;
  readonly epoch: bigint;
  /** What this server was told of, and is not committed yet. */
  readonly pendingTxns: PendingTxns;
}

export class LeaderConnector {
  /** The one that was tried last. */
  masterId: ServerId | null = null;
  private readonly member: EnsembleMember;
  private readonly leaderId: ServerId;
  private readonly masters: readonly MasterAddress[];
  private readonly mode: 'follower' | 'observer';
  private channel: LearnerChannel | null = null;
  private pendingSleep: { readonly timer: Timer; readonly wake: () => void } | null = null;
  private isStopped = false;

  /** @param masters where it may go, the first choice first */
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

  /** Ends the connection, too. */
  stop(): void {
    this.isStopped = true;
    this.channel?.close();
    this.pendingSleep?.timer.cancel();
    this.pendingSleep?.wake();
  }

  /** @throws {ChannelError | OutOfOrderError | DiskError} (as a rejection) */
  async run(): Promise<Upstream> {
    const upstream = await this.connectAndSync(this.member.database.lastLoggedZxid);
    if (upstream) return upstream;
    // This server can't go back to where its history is the leader's. It asks for everything, as if it had nothing.
    this.channel?.close();
    const snapshotUpstream = await this.connectAndSync(NO_ZXID);
    if (snapshotUpstream === null) throw new ChannelError('has not sent its tree to a server that has nothing');
    return snapshotUpstream;
  }

  /** @returns null when the leader wants this server to go back to where it can't */
  private async connectAndSync(lastZxid: Zxid): Promise<Upstream | null> {
    const { member } = this;
    const { channel, reply } = await this.connectToLeader();
    channel.setReadTimeoutMs(member.quorumConfig.initLimitTicks * member.serverConfig.tickTimeMs);
    const epoch = await acceptEpoch(withUnreadPacket(reply, channel), member.epochs, lastZxid);
    // A leader is believed whatever it says: nodes may be longer than what clients may send here.
    channel.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
    if (hasProgressRequest(reply)) channel.startProgressReports();
    const pendingTxns = await syncWithLeader(channel, member, epoch);
    channel.checkConfiguration();
    return pendingTxns && { masterId: this.masterId as ServerId, channel, epoch, pendingTxns };
  }

  /**
   * An attempt succeeds only when the first packet arrives. A proxy accepts the connection even if the leader is not listening
   * yet, and then closes it or stays silent. Retrying is safe, because this server has promised nothing so far.
   */
  private async connectToLeader(): Promise<{ readonly channel: LearnerChannel; readonly reply: QuorumPacket }> {
    const { world, quorumConfig, serverConfig } = this.member;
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
    const deadlineMs = startMs + Math.max(...delaysMs) + quorumConfig.initLimitTicks * serverConfig.tickTimeMs;
    // One of several networks may be down: the others need some of the time, before the leader's initLimit has passed.
    const replyTimeoutMs =
      (Math.min(quorumConfig.syncLimitTicks, quorumConfig.initLimitTicks / 2) * serverConfig.tickTimeMs) /
      candidates.length;
    await this.sleep(Math.min(...delaysMs));
    for (;;) {
      // The rest may have ended early, by a hair or by `stop`.
      const elapsedMs = Math.max(clock.monotonicMs() - startMs, Math.min(...delaysMs));
      const candidate = leastAttempted(candidates.filter(({ delayMs }) => delayMs <= elapsedMs));
      candidate.attempts++;
      this.masterId = candidate.id;
      const channel = new LearnerChannel(this.member, this.leaderId);
      this.channel = channel;
      if (this.isStopped) channel.close();
      let replyDeadlineMs = Number.POSITIVE_INFINITY;
      try {
        channel.setReadTimeoutMs((quorumConfig.syncLimitTicks * serverConfig.tickTimeMs) / candidates.length);
        await channel.connect(world.network, candidate.address);
        const remainingMs = deadlineMs - clock.monotonicMs();
        const timeoutMs = remainingMs > 0 ? Math.min(replyTimeoutMs, Math.ceil(remainingMs)) : replyTimeoutMs;
        replyDeadlineMs = clock.monotonicMs() + timeoutMs;
        return { channel, reply: await this.sendLearnerInfo(channel, timeoutMs) };
      } catch (error) {
        if (!(error instanceof ChannelError) || this.isStopped) throw error;
        // A leader is silent until it has a quorum, so only the deadline limits the attempts that end in silence.
        if (clock.monotonicMs() < replyDeadlineMs) candidate.failures++;
        const isPastDeadline = leastAttempted(candidates).attempts > 0 && clock.monotonicMs() >= deadlineMs;
        if (isPastDeadline || candidates.every(({ failures }) => failures >= MAX_CONNECT_ATTEMPTS)) {
          throw new ChannelError(`can't be reached at ${formatAddress(candidate.address)}: ${error.message}`);
        }
      }
      await this.sleep(INITIAL_BACKOFF_MS * 2 ** (Math.min(Math.max(candidate.failures, 1), MAX_CONNECT_ATTEMPTS) - 1));
    }
  }

  /** Sends FOLLOWERINFO or OBSERVERINFO. @returns the reply @throws {ChannelError} (as a rejection) */
  private sendLearnerInfo(channel: LearnerChannel, timeoutMs: number): Promise<QuorumPacket> {
    const { id, verifier, epochs } = this.member;
    const type = this.mode === 'follower' ? PacketType.followerInfo : PacketType.observerInfo;
    channel.setReadTimeoutMs(timeoutMs);
    channel.send(encodePacket(type, epochZxid(epochs.accepted), encodeLearnerInfo(id, verifier.version)));
    return channel.readPacket();
  }

  /** Waits, at the longest until `stop`. */
  private async sleep(durationMs: number): Promise<void> {
    if (this.isStopped || durationMs === 0) return;
    await new Promise<void>((resolve) => {
      this.pendingSleep = { timer: this.member.world.clock.schedule(durationMs, resolve), wake: resolve };
    });
    this.pendingSleep = null;
  }
}

/** A view of the channel in which a packet that was already read comes first again. */
function withUnreadPacket(first: QuorumPacket, channel: LearnerChannel): Pick<LearnerChannel, 'readPacket' | 'send'> {
  const unread = [first];
  return { readPacket: async () => unread.shift() ?? channel.readPacket(), send: (packet) => channel.send(packet) };
}

/** @returns the first of those that were tried least */
function leastAttempted<T extends { readonly attempts: number }>(candidates: readonly T[]): T {
  return candidates.reduce((least, candidate) => (candidate.attempts < least.attempts ? candidate : least));
}

/** Where the leader expects its learners: at any of its addresses. */
export function leaderAddresses({ verifier }: EnsembleMember, leaderId: ServerId): MasterAddress[] {
  const addresses = verifier.allMembers.get(leaderId)?.addresses ?? [];
  return addresses.map(({ quorum }) => ({ id: leaderId, address: quorum }));
}
