/**
 * Zoowalk only: shares the server's one thread between its connections. Apache's server has a pool of them.
 *
 * Once requests have taken `TURN_MS`, the turn is used up. Until the event loop has run its timers and polled every socket
 * again, a connection gets only a moment for short requests, such as pings. The others wait here, and resume in FIFO order.
 */
import type { Clock } from '#00-introduction/world.js';
import { Fifo } from '#runtime/fifo.js';

const TURN_MS = 20;
const MOMENT_MS = 1;
const MAX_SHORT_FRAME_BYTES = 0x1000;

export class TimeShare {
  isUsedUp = false;
  /** Adds up over quiet turns too, because noticing the end of each would cost more than a needless pause. */
  private spentMs = 0;
  private readonly clock: Clock;
  private readonly waiting = new Fifo<() => void>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Counts the time since `startMs`. @returns the current time */
  chargeSince(startMs: number): number {
    const nowMs = this.clock.monotonicMs();
    this.spentMs += nowMs - startMs;
    if (this.spentMs > TURN_MS && !this.isUsedUp) {
      this.isUsedUp = true;
      this.clock.atEndOfTurn(() => this.startTurn());
    }
    return nowMs;
  }

  /** Runs a job as soon as there is time. A long job returns true after each step but the last. */
  run(step: () => unknown): void {
    while (!this.isUsedUp) {
      const startMs = this.clock.monotonicMs();
      const hasMore = step() === true;
      this.chargeSince(startMs);
      if (!hasMore) return;
    }
    this.wait(() => this.run(step));
  }

  /** Queues work for a later turn. Call it only while this one is used up. */
  wait(run: () => void): void {
    this.waiting.push(run);
  }

  private startTurn(): void {
    this.isUsedUp = false;
    this.spentMs = 0;
    while (!this.isUsedUp && this.waiting.length > 0) this.waiting.shift()?.();
  }
}

/** Whether a connection that has just taken `takenMs` may read a frame although the turn is used up. */
export const isBrief = (takenMs: number, frameBytes: number): boolean =>
  takenMs < MOMENT_MS && frameBytes <= MAX_SHORT_FRAME_BYTES;
