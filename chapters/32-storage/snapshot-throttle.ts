/**
 * Leaves the server to its clients while a snapshot is written: after each slice of the work there is a rest that is nine times
 * as long. So a snapshot of a million nodes takes ten seconds in place of one, which nobody waits for, and those who write
 * lose a tenth of their speed.
 */
import type { Clock, Timer } from '#00-introduction/world.js';

const REST_FACTOR = 9;
/** When the whole machine is busy, a slice seems to take long. */
const LONGEST_REST_MS = 50;

export class SnapshotPace {
  private readonly clock: Clock;
  private workSinceMs: number;
  private isHurried = false;
  private rest: { readonly timer: Timer; readonly end: () => void } | null = null;

  constructor(clock: Clock) {
    this.clock = clock;
    this.workSinceMs = clock.monotonicMs();
  }

  /** How long the server has worked on the current slice, and done nothing else. */
  get workedMs(): number {
    return this.clock.monotonicMs() - this.workSinceMs;
  }

  /** To be awaited after a slice. The next one begins right after it. */
  async restAfter(workedMs: number): Promise<void> {
    const restMs = Math.min(REST_FACTOR * workedMs, LONGEST_REST_MS);
    if (restMs > 0 && !this.isHurried) {
      await new Promise<void>((resolve) => {
        this.rest = { timer: this.clock.schedule(restMs, resolve), end: resolve };
      });
      this.rest = null;
    }
    this.workSinceMs = this.clock.monotonicMs();
  }

  /** Somebody waits for the snapshot now. */
  hurry(): void {
    this.isHurried = true;
    this.rest?.timer.cancel();
    this.rest?.end();
  }
}
