/** The clock of a simulated machine. All machines have the same monotonic time; each has its own idea of the date. */

import type { Clock, Timer } from '#00-introduction/world.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { TIMER } from '#simulator/world/timeline.js';

/** A turn of the event loop takes up to this long, so that several things can arrive in the same one. */
const MAX_TURN_MS = 0.2;

/** The hardware clock of a machine: it survives crashes. */
export interface WallClock {
  /** What has to be added to simulated time to get milliseconds since 1970. */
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
    // At the very end of a turn, what is asked for belongs to the next one.
    if (this.turnEndMs <= nowMs) this.turnEndMs = nowMs + this.random.betweenMs([0, MAX_TURN_MS]);
    this.incarnation.scheduleAt(this.turnEndMs, 'end of turn', run);
  }
}
