/** The clock of a simulated machine. All machines share one monotonic clock, but each has its own wall clock. */

import type { Clock, Timer } from '#00-introduction/world.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { END_OF_TURN, TIMER } from '#simulator/world/timeline.js';

/** The maximum duration of a turn of the event loop. It is nonzero so that several events can arrive in one turn. */
const MAX_TURN_MS = 0.2;

/** A machine's hardware clock, which survives crashes. */
export interface WallClock {
  /** The offset that converts simulated time to milliseconds since the Unix epoch. */
  offsetMs: number;
}

export class SimulatedClock implements Clock {
  private readonly incarnation: MachineIncarnation;
  private readonly wallClock: WallClock;
  private readonly random: SeededRandom;
  private turnEndMs = 0;

  constructor(incarnation: MachineIncarnation, wallClock: WallClock, random: SeededRandom) {
    this.incarnation = incarnation;
    this.wallClock = wallClock;
    this.random = random;
  }

  monotonicMs(): number {
    return this.incarnation.timeline.nowMs;
  }

  wallMs(): number {
    return Math.floor(this.incarnation.timeline.nowMs + this.wallClock.offsetMs);
  }

  schedule(delayMs: number, run: () => void): Timer {
    return this.incarnation.schedule(delayMs, TIMER, run);
  }

  atEndOfTurn(run: () => void): void {
    const { nowMs } = this.incarnation.timeline;
    // A callback that is registered at the very end of a turn belongs to the next turn.
    if (this.turnEndMs <= nowMs) this.turnEndMs = nowMs + this.random.betweenMs([0, MAX_TURN_MS]);
    this.incarnation.scheduleAt(this.turnEndMs, END_OF_TURN, run);
  }
}
