/**
 * One life of a simulated machine: from a start to the next crash. Everything that a World hands out belongs to a life,
 * and is dead when the life is over; so what a crashed program left behind can't act on the machine that comes after it.
 */

import type { Timer } from '#00-introduction/world.js';
import type { EventOwner } from '#simulator/world/event-queue.js';
import type { Timeline } from '#simulator/world/timeline.js';

/** Code of a crashed machine went on, and asked its disk for something. A real one would not have come so far. */
export class MachineCrashedError extends Error {
  override readonly name = 'MachineCrashedError';
  constructor(machine: string) {
    super(`machine ${machine} has crashed, and this World went with it: take the one that restart() returns`);
  }
}

const NO_TIMER: Timer = { cancel: () => {} };

export class MachineIncarnation implements EventOwner {
  readonly name: string;
  readonly timeline: Timeline;
  frozenUntilMs = 0;
  private ended = false;

  constructor(name: string, timeline: Timeline) {
    this.name = name;
    this.timeline = timeline;
  }

  get hasEnded(): boolean {
    return this.ended;
  }

  /** Nothing that was scheduled by this life happens any more. */
  end(): void {
    this.ended = true;
    this.timeline.removeAllOf(this);
  }

  /** Blocks the event loop: none of the machine's events run for this long. */
  freeze(forMs: number): void {
    const { timeline } = this;
    this.frozenUntilMs = Math.max(this.frozenUntilMs, timeline.nowMs + forMs);
    if (timeline.hasListeners) timeline.emit({ kind: 'freeze', machine: this.name, forMs });
  }

  schedule(delayMs: number, description: string, run: () => void): Timer {
    return this.ended ? NO_TIMER : this.timeline.schedule(delayMs, description, this, run);
  }

  scheduleAt(timeMs: number, description: string, run: () => void): Timer {
    return this.ended ? NO_TIMER : this.timeline.scheduleAt(timeMs, description, this, run);
  }

  /** @throws {MachineCrashedError} */
  checkAlive(): void {
    if (this.ended) throw new MachineCrashedError(this.name);
  }

  run(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      // The machine crashed while the callback ran: this is how the rest of it was kept from running.
      if (!(this.ended && error instanceof MachineCrashedError)) throw error;
    }
  }
}
