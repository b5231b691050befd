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
import { requestsProgress } from '#16-leader-follower-sync/sync-progress.js';
import { catchUp } from '#16-leader-follower-sync/synchronization.js';
import { LearnerChannel } from '#18-follower/learner-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { promiseEpoch } from '#29-zab/new-epoch.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodeLearnerInfo, encodePacket, epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import type { ProposedTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { addressText } from '#runtime/network-error.js';

/** A leader that has just been elected may not listen yet: soon is soon enough, and later is not too late. */
const CONNECT_ATTEMPTS = 8;
const FIRST_PAUSE_MS = 10;
/** How long a learner retries an address that refuses or drops its connections. */
export const CONNECT_RETRY_MS = FIRST_PAUSE_MS * (2 ** (CONNECT_ATTEMPTS - 1) - 1);

/** A server that one can learn from. */
export interface LearnerMaster {
  readonly id: ServerId;
  readonly address: Address;
  /** For so long this server tries others, or waits, before it goes there. Default: not at all. */
  readonly delayMs?: number;
}

export interface Joined {
  /** Whom this server has come to. */
  readonly master: ServerId;
  readonly channel: LearnerChannel;
  readonly epoch: bigint;
  /** What this server was told of, and is not committed yet. */
  readonly proposed: ProposedTxns;
}

export class Joining {
  /** The one that was tried last. */
  master: ServerId | null = null;
  private readonly member: EnsembleMember;
  private readonly leader: ServerId;
  private readonly masters: readonly LearnerMaster[];
  private readonly kind: 'follower' | 'observer';
  private channel: LearnerChannel | null = null;
  private pause: { readonly timer: Timer; readonly end: () => void } | null = null;
  private isStopped = false;

  /** @param masters where it may go, the first choice first */
  constructor(
    member: EnsembleMember,
    leader: ServerId,
    masters: readonly LearnerMaster[],
    kind: 'follower' | 'observer',
  ) {
    this.member = member;
    this.leader = leader;
    this.masters = masters;
    this.kind = kind;
  }

  /** Ends the connection, too. */
  stop(): void {
    this.isStopped = true;
    this.channel?.close();
    this.pause?.timer.cancel();
    this.pause?.end();
  }

  /** @throws {ChannelError | OutOfOrderError | DiskError} (as a rejection) */
  async run(): Promise<Joined> {
    const joined = await this.join(this.member.database.lastLoggedZxid);
    if (joined) return joined;
    // This server can't go back to where its history is the leader's. It asks for everything, as if it had nothing.
    this.channel?.close();
    const withTree = await this.join(NO_ZXID);
    if (withTree === null) throw new ChannelError('has not sent its tree to a server that has nothing');
    return withTree;
  }

  /** @returns null when the leader wants this server to go back to where it can't */
  private async join(lastZxid: Zxid): Promise<Joined | null> {
    const { member } = this;
    const { channel, reply } = await this.connect();
    channel.limitSilence(member.limits.initLimitTicks * member.server.tickTimeMs);
    const epoch = await promiseEpoch(startingWith(reply, channel), member.epochs, lastZxid);
    // A leader is believed whatever it says: nodes may be longer than what clients may send here.
    channel.believe(Number.MAX_SAFE_INTEGER);
    if (requestsProgress(reply)) channel.reportProgress();
    const proposed = await catchUp(channel, member, epoch);
    channel.goOn();
    return proposed && { master: this.master as ServerId, channel, epoch, proposed };
  }

  /**
   * An attempt succeeds only when the first packet arrives. A proxy accepts the connection even if the leader is not listening
   * yet, and then closes it or stays silent. Retrying is safe, because this server has promised nothing so far.
   */
  private async connect(): Promise<{ readonly channel: LearnerChannel; readonly reply: QuorumPacket }> {
    const { world, limits, server } = this.member;
    const { clock } = world;
    const places = this.masters.map((master) => ({
      ...master,
      delayMs: master.delayMs ?? 0,
      attempts: 0,
      failures: 0,
    }));
    if (places.length === 0) throw new ChannelError('is not in the configuration');
    const beganMs = clock.monotonicMs();
    const delaysMs = places.map(({ delayMs }) => delayMs);
    const endMs = beganMs + Math.max(...delaysMs) + limits.initLimitTicks * server.tickTimeMs;
    // One of several networks may be down: the others need some of the time, before the leader's initLimit has passed.
    const patienceMs = (Math.min(limits.syncLimitTicks, limits.initLimitTicks / 2) * server.tickTimeMs) / places.length;
    await this.rest(Math.min(...delaysMs));
    for (;;) {
      // The rest may have ended early, by a hair or by `stop`.
      const passedMs = Math.max(clock.monotonicMs() - beganMs, Math.min(...delaysMs));
      const place = fewestAttempts(places.filter(({ delayMs }) => delayMs <= passedMs));
      place.attempts++;
      this.master = place.id;
      const channel = new LearnerChannel(this.member, this.leader);
      this.channel = channel;
      if (this.isStopped) channel.close();
      let replyDueMs = Number.POSITIVE_INFINITY;
      try {
        channel.limitSilence((limits.syncLimitTicks * server.tickTimeMs) / places.length);
        await channel.connect(world.network, place.address);
        const leftMs = endMs - clock.monotonicMs();
        const timeoutMs = leftMs > 0 ? Math.min(patienceMs, Math.ceil(leftMs)) : patienceMs;
        replyDueMs = clock.monotonicMs() + timeoutMs;
        return { channel, reply: await this.introduce(channel, timeoutMs) };
      } catch (error) {
        if (!(error instanceof ChannelError) || this.isStopped) throw error;
        // A leader is silent until it has a quorum, so only the deadline limits the attempts that end in silence.
        if (clock.monotonicMs() < replyDueMs) place.failures++;
        const isLate = fewestAttempts(places).attempts > 0 && clock.monotonicMs() >= endMs;
        if (isLate || places.every(({ failures }) => failures >= CONNECT_ATTEMPTS)) {
          throw new ChannelError(`can't be reached at ${addressText(place.address)}: ${error.message}`);
        }
      }
      await this.rest(FIRST_PAUSE_MS * 2 ** (Math.min(Math.max(place.failures, 1), CONNECT_ATTEMPTS) - 1));
    }
  }

  /** Sends FOLLOWERINFO or OBSERVERINFO. @returns the reply @throws {ChannelError} (as a rejection) */
  private introduce(channel: LearnerChannel, timeoutMs: number): Promise<QuorumPacket> {
    const { id, verifier, epochs } = this.member;
    const type = this.kind === 'follower' ? PacketType.followerInfo : PacketType.observerInfo;
    channel.limitSilence(timeoutMs);
    channel.send(encodePacket(type, epochZxid(epochs.accepted), encodeLearnerInfo(id, verifier.version)));
    return channel.next();
  }

  /** Waits, at the longest until `stop`. */
  private async rest(forMs: number): Promise<void> {
    if (this.isStopped || forMs === 0) return;
    await new Promise<void>((resolve) => {
      this.pause = { timer: this.member.world.clock.schedule(forMs, resolve), end: resolve };
    });
    this.pause = null;
  }
}

/** A view of the channel in which a packet that was already read comes first again. */
function startingWith(first: QuorumPacket, channel: LearnerChannel): Pick<LearnerChannel, 'next' | 'send'> {
  const unread = [first];
  return { next: async () => unread.shift() ?? channel.next(), send: (packet) => channel.send(packet) };
}

/** @returns the first of those that were tried least */
function fewestAttempts<T extends { readonly attempts: number }>(places: readonly T[]): T {
  return places.reduce((least, place) => (place.attempts < least.attempts ? place : least));
}

/** Where the leader expects its learners: at any of its addresses. */
export function mastersAt({ verifier }: EnsembleMember, leader: ServerId): LearnerMaster[] {
  const addresses = verifier.allMembers.get(leader)?.addresses ?? [];
  return addresses.map(({ quorum }) => ({ id: leader, address: quorum }));
}
