/**
 * Connects a learner to the leader or an observer master, with retries and backoff.
 *
 * @apache server.quorum.Learner#connectToLeader
 */

import type { Address, Timer } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LearnerReconfig } from '#18-follower/extensions/learner-reconfig.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { type EnsembleMember, initLimitMs, syncLimitMs } from '#29-zab/member/ensemble-member.js';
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

/** A connection on which the other server has replied to the learner's first packet. */
export interface MasterConnection {
  readonly masterId: ServerId;
  readonly channel: QuorumChannel;
  /** The channel delivers it again. */
  readonly reply: QuorumPacket;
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
  isStopped = false;
  private readonly member: EnsembleMember;
  private readonly masters: readonly MasterAddress[];
  private channel: QuorumChannel | null = null;
  private pendingSleep: { readonly timer: Timer; readonly wake: () => void } | null = null;

  /** @param masters the servers to try, in order of preference */
  constructor(member: EnsembleMember, masters: readonly MasterAddress[]) {
    this.member = member;
    this.masters = masters;
  }

  /** Also closes the connection. */
  stop(): void {
    this.isStopped = true;
    this.channel?.close();
    this.pendingSleep?.timer.cancel();
    this.pendingSleep?.wake();
  }

  /**
   * An attempt succeeds only when the first packet arrives. A proxy accepts the connection even if the leader is not listening
   * yet, and then closes it or stays silent. Retrying is safe, because this server has promised nothing so far.
   *
   * The connection from an earlier call is closed first.
   * @throws {ChannelError} (as a rejection)
   */
  async connectToLeader(sendFirstPacket: (channel: QuorumChannel) => void): Promise<MasterConnection> {
    this.channel?.close();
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
    const replyTimeoutMs = Math.min(syncLimitMs(this.member), initLimitMs(this.member) / 2) / candidates.length;
    await this.sleep(Math.min(...delaysMs));
    for (;;) {
      // The sleep may have ended early, by a rounding error or because of `stop`.
      const elapsedMs = Math.max(clock.monotonicMs() - startMs, Math.min(...delaysMs));
      const candidate = leastAttempted(candidates.filter(({ delayMs }) => delayMs <= elapsedMs));
      candidate.attempts++;
      this.masterId = candidate.id;
      const channel = new QuorumChannel(clock);
      this.channel = channel;
      if (this.isStopped) channel.close();
      let replyDeadlineMs = Number.POSITIVE_INFINITY;
      try {
        channel.setReadTimeoutMs(syncLimitMs(this.member) / candidates.length);
        await channel.connect(world.network, candidate.address);
        const remainingMs = deadlineMs - clock.monotonicMs();
        const timeoutMs = remainingMs > 0 ? Math.min(replyTimeoutMs, Math.ceil(remainingMs)) : replyTimeoutMs;
        replyDeadlineMs = clock.monotonicMs() + timeoutMs;
        channel.setReadTimeoutMs(timeoutMs);
        sendFirstPacket(channel);
        const reply = await channel.peekPacketsUntil(() => true);
        return { masterId: candidate.id, channel, reply };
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

  /** `stop` ends the sleep early. */
  private async sleep(durationMs: number): Promise<void> {
    if (this.isStopped || durationMs === 0) return;
    await new Promise<void>((resolve) => {
      this.pendingSleep = { timer: this.member.world.clock.schedule(durationMs, resolve), wake: resolve };
    });
    this.pendingSleep = null;
  }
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
