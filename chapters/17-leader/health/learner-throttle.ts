/**
 * Back-pressure by bytes on the writes that learners forward. A proposal takes several times its size in memory, so
 * requests beyond the budget wait here, undecoded, and the learners take turns as commits make room.
 *
 * The leader cannot simply stop reading: the ACKs that would make room arrive behind the requests. It pauses a learner
 * only when that learner's queue is long, and reads on from a follower if nothing commits without it.
 *
 * Invariant: a learner's REQUEST and REVALIDATE packets keep their order. Only ACKs and PINGs overtake them.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import { CATCH_UP_BUDGET_BYTES } from '#07-standalone-startup/back-pressure/request-budget.js';
import { forwardedSizeBytes } from '#12-request-processors/request.js';
import type { LeaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { SessionTimeout } from '#29-zab/channel/packet-codec.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import { Fifo } from '#runtime/fifo.js';
import { threshold } from '#runtime/threshold.js';

/** The limit on forwarded writes that are proposed but not committed, and separately on each learner's queue. */
export const FORWARDED_BUDGET_BYTES = 0x200_0000;
/** The memory that a queued packet takes besides its contents. */
const PACKET_OVERHEAD_BYTES = 256;

export interface ThrottledLearner {
  readonly isFollower: boolean;
  readonly channel: Pick<QuorumChannel, 'isClosed' | 'setThrottled' | 'fail'>;
}

interface Backlog {
  /** The size of the forwarded writes that have been submitted and are not committed yet. */
  readonly forwardedBytes: number;
  /** Changes only with a commit. */
  readonly isLogBehind: boolean;
}

interface PacketProcessor<L> {
  processPacket(learner: L, packet: LearnerPacket): void;
}

interface LearnerQueue {
  readonly packets: Fifo<LearnerPacket>;
  sizeBytes: number;
}

export class LearnerThrottle<L extends ThrottledLearner> {
  private readonly clock: Clock;
  private readonly stallMs: number;
  private readonly backlog: Backlog;
  private readonly processor: PacketProcessor<L>;
  /** The learners with waiting packets, in the order of their next turns. */
  private readonly queues = new Map<L, LearnerQueue>();
  private isDrainScheduled = false;
  private stallTimer: Timer | null = null;
  private isStalled = false;

  constructor(
    clock: Clock,
    { throttleStallMs }: Pick<LeaderTimeouts, 'throttleStallMs'>,
    backlog: Backlog,
    processor: PacketProcessor<L>,
  ) {
    this.clock = clock;
    this.stallMs = throttleStallMs;
    this.backlog = backlog;
    this.processor = processor;
  }

  /** Whether requests are waiting, in which case a learner's PING replies may be late too. */
  get isThrottling(): boolean {
    return this.queues.size > 0;
  }

  /** The sessions whose REVALIDATE is waiting. Their clients cannot ping meanwhile, so no learner reports them. */
  *resumingSessions(): Generator<SessionTimeout> {
    for (const { packets } of this.queues.values()) {
      for (const packet of packets.toArray())
        if (packet.type === PacketType.revalidate) yield { id: packet.sessionId, timeoutMs: packet.timeoutMs };
    }
  }

  /** @returns whether the packet has to wait. The processor then gets it in its turn */
  holdBack(learner: L, packet: LearnerPacket): boolean {
    if (!this.mustWait(learner, packet)) return false;
    const queue = this.queues.get(learner) ?? { packets: new Fifo(), sizeBytes: 0 };
    this.queues.set(learner, queue);
    queue.packets.push(packet);
    queue.sizeBytes += queuedBytes(packet);
    this.pauseOrResume(learner, queue);
    return true;
  }

  onCommit(): void {
    if (this.isDrainScheduled || (!this.isThrottling && this.stallTimer === null)) return;
    this.isDrainScheduled = true;
    this.clock.atEndOfTurn(() => this.drain());
  }

  /** Discards the packets of a learner that has disconnected. Its clients have lost their connections too. */
  remove(learner: L): void {
    this.queues.delete(learner);
  }

  private get isFull(): boolean {
    const { forwardedBytes, isLogBehind } = this.backlog;
    return forwardedBytes >= threshold(isLogBehind ? CATCH_UP_BUDGET_BYTES : FORWARDED_BUDGET_BYTES);
  }

  private mustWait(learner: L, { type }: LearnerPacket): boolean {
    if (type === PacketType.request) return this.isThrottling || this.isFull;
    return type === PacketType.revalidate && this.queues.has(learner);
  }

  private drain(): void {
    this.isDrainScheduled = false;
    this.stallTimer?.cancel();
    this.stallTimer = null;
    this.isStalled = false;
    // A learner that is inserted again comes up again, after the others.
    for (const [learner, queue] of this.queues) {
      if (this.isFull) break;
      this.queues.delete(learner);
      if (!learner.channel.isClosed) this.takeTurn(learner, queue);
    }
    for (const [learner, queue] of this.queues) this.pauseOrResume(learner, queue);
  }

  private takeTurn(learner: L, queue: LearnerQueue): void {
    const packet = queue.packets.shift() as LearnerPacket;
    queue.sizeBytes -= queuedBytes(packet);
    if (queue.packets.length > 0) this.queues.set(learner, queue);
    else learner.channel.setThrottled(false);
    try {
      this.processor.processPacket(learner, packet);
    } catch (error) {
      learner.channel.fail(error);
    }
  }

  private pauseOrResume({ isFollower, channel }: L, { sizeBytes }: LearnerQueue): void {
    const isLong = sizeBytes > threshold(FORWARDED_BUDGET_BYTES);
    channel.setThrottled(isLong && !(isFollower && this.isStalled));
    if (isLong && isFollower) this.stallTimer ??= this.clock.schedule(this.stallMs, () => this.onStall());
  }

  private onStall(): void {
    this.isStalled = true;
    for (const [learner, queue] of this.queues) this.pauseOrResume(learner, queue);
  }
}

const queuedBytes = (packet: LearnerPacket): number =>
  PACKET_OVERHEAD_BYTES +
  (packet.type === PacketType.request ? forwardedSizeBytes(packet.body.length, packet.identities ?? []) : 0);
