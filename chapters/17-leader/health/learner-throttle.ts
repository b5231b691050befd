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
import type { QuorumChannel } from '#29-zab/quorum-channel.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import { Fifo } from '#runtime/fifo.js';

/** The limit on forwarded writes that are proposed but not committed, and separately on each learner's queue. */
export const FORWARDED_BUDGET_BYTES = 0x200_0000;
/** The memory that a queued packet takes besides its contents. */
const PACKET_OVERHEAD_BYTES = 256;
/** Without a commit for this long, the quorum may need the ACKs of a paused follower. */
const STALL_MS = 250;

export interface ThrottledLearner {
  readonly isFollower: boolean;
  readonly channel: Pick<QuorumChannel, 'isClosed' | 'setThrottled' | 'fail'>;
}

interface ThrottleOwner {
  /** The size of the forwarded writes that have been submitted and are not committed yet. */
  readonly forwardedBytes: number;
  /** Changes only with a commit. */
  readonly isLogBehind: boolean;
}

interface LearnerQueue {
  readonly packets: Fifo<LearnerPacket>;
  readonly process: (packet: LearnerPacket) => void;
  sizeBytes: number;
}

export class LearnerThrottle {
  private readonly clock: Clock;
  private readonly owner: ThrottleOwner;
  /** The learners with waiting packets, in the order of their next turns. */
  private readonly queues = new Map<ThrottledLearner, LearnerQueue>();
  private isDrainScheduled = false;
  private stallTimer: Timer | null = null;
  private isStalled = false;

  constructor(clock: Clock, owner: ThrottleOwner) {
    this.clock = clock;
    this.owner = owner;
  }

  /** Whether requests are waiting, in which case a learner's PING replies may be late too. */
  get isThrottling(): boolean {
    return this.queues.size > 0;
  }

  /** Passes a packet to `process`, now or in its turn. */
  submit(learner: ThrottledLearner, packet: LearnerPacket, process: LearnerQueue['process']): void {
    if (!this.mustWait(learner, packet)) {
      process(packet);
      return;
    }
    const queue = this.queues.get(learner) ?? { packets: new Fifo(), process, sizeBytes: 0 };
    this.queues.set(learner, queue);
    queue.packets.push(packet);
    queue.sizeBytes += queuedBytes(packet);
    this.pauseOrResume(learner, queue);
  }

  onCommit(): void {
    if (this.isDrainScheduled || (!this.isThrottling && this.stallTimer === null)) return;
    this.isDrainScheduled = true;
    this.clock.atEndOfTurn(() => this.drain());
  }

  /** Discards the packets of a learner that has disconnected. Its clients have lost their connections too. */
  remove(learner: ThrottledLearner): void {
    this.queues.delete(learner);
  }

  private get isFull(): boolean {
    return this.owner.forwardedBytes >= (this.owner.isLogBehind ? CATCH_UP_BUDGET_BYTES : FORWARDED_BUDGET_BYTES);
  }

  private mustWait(learner: ThrottledLearner, { type }: LearnerPacket): boolean {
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

  private takeTurn(learner: ThrottledLearner, queue: LearnerQueue): void {
    const packet = queue.packets.shift() as LearnerPacket;
    queue.sizeBytes -= queuedBytes(packet);
    if (queue.packets.length > 0) this.queues.set(learner, queue);
    else learner.channel.setThrottled(false);
    try {
      queue.process(packet);
    } catch (error) {
      learner.channel.fail(error);
    }
  }

  private pauseOrResume({ isFollower, channel }: ThrottledLearner, { sizeBytes }: LearnerQueue): void {
    const isLong = sizeBytes > FORWARDED_BUDGET_BYTES;
    channel.setThrottled(isLong && !(isFollower && this.isStalled));
    if (isLong && isFollower) this.stallTimer ??= this.clock.schedule(STALL_MS, () => this.onStall());
  }

  private onStall(): void {
    this.isStalled = true;
    for (const [learner, queue] of this.queues) this.pauseOrResume(learner, queue);
  }
}

const queuedBytes = (packet: LearnerPacket): number =>
  PACKET_OVERHEAD_BYTES +
  (packet.type === PacketType.request ? forwardedSizeBytes(packet.body.length, packet.identities ?? []) : 0);
