/**
 * One incarnation of a simulated machine, from a start to the next crash. Every timer, socket and file of a `World`
 * belongs to an incarnation and stops working when it ends, so leftover code from before a crash cannot affect the
 * restarted machine.
 */

import type { Timer } from '#00-introduction/world.js';
import type { EventOwner } from '#simulator/world/event-queue.js';
import type { Timeline } from '#simulator/world/timeline.js';

/** Thrown when leftover code of a crashed machine uses its disk. On a real machine, that code would not have run. */
export class MachineCrashedError extends Error {
  override readonly name = 'MachineCrashedError';
  constructor(machine: string) {
    super(`machine ${machine} has crashed, so this World is no longer valid: use the one that restart() returns`);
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

  /** Ends the incarnation and cancels all its pending events. */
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
      // If the machine crashed during the callback, this exception is what aborted the rest of it.
      if (!(this.ended && error instanceof MachineCrashedError)) throw error;
    }
  }
}
