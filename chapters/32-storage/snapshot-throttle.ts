/**
 * Leaves the server to its clients while a snapshot is written: after each slice of the work there is a rest that is nine times
 * as long. So a snapshot of a million nodes takes ten seconds in place of one, which nobody waits for, and those who write
 * lose a tenth of their speed.
 */
import type { Clock, Timer } from '#00-introduction/world.js';

const PAUSE_FACTOR = 9;
/** When the whole machine is busy, a slice seems to take long. */
const MAX_PAUSE_MS = 50;

export class SnapshotThrottle {
  private readonly clock: Clock;
  private sliceStartMs: number;
  private isDisabled = false;
  private pause: { readonly timer: Timer; readonly resume: () => void } | null = null;

  constructor(clock: Clock) {
    this.clock = clock;
    this.sliceStartMs = clock.monotonicMs();
  }

  /** How long the server has worked on the current slice, and done nothing else. */
  get sliceElapsedMs(): number {
    return this.clock.monotonicMs() - this.sliceStartMs;
  }

  /** To be awaited after a slice. The next one begins right after it. */
  async pauseAfterSlice(sliceElapsedMs: number): Promise<void> {
    const pauseMs = Math.min(PAUSE_FACTOR * sliceElapsedMs, MAX_PAUSE_MS);
    if (pauseMs > 0 && !this.isDisabled) {
      await new Promise<void>((resolve) => {
        this.pause = { timer: this.clock.schedule(pauseMs, resolve), resume: resolve };
      });
      this.pause = null;
    }
    this.sliceStartMs = this.clock.monotonicMs();
  }

  /** Somebody waits for the snapshot now. */
  disable(): void {
    this.isDisabled = true;
    this.pause?.timer.cancel();
    this.pause?.resume();
  }
}
