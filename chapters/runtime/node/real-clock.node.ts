/** The clock of this machine. */
import type { Clock, Timer } from '#00-introduction/world.js';

/** What the clock needs of Node. */
export interface NodeTimers {
  readonly now: () => number;
  readonly setTimeout: (run: () => void, delayMs: number) => NodeJS.Timeout;
  readonly clearTimeout: (timeout: NodeJS.Timeout) => void;
  readonly setImmediate: (run: () => void) => unknown;
}

/** Taken when this file is loaded: a test that replaces its own timers later does not stop its client and its server. */
const TIMERS: NodeTimers = { now: performance.now.bind(performance), setTimeout, clearTimeout, setImmediate };

/** The longest delay that `setTimeout` takes; it would run anything longer at once. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

export class RealClock implements Clock {
  private readonly timers: NodeTimers;

  constructor(timers = TIMERS) {
    this.timers = timers;
  }

  monotonicMs(): number {
    return this.timers.now();
  }

  wallMs(): number {
    return Date.now();
  }

  schedule(delayMs: number, run: () => void, isBackground = false): Timer {
    return new RealTimer(this.timers, this.timers.now() + delayMs, run, isBackground);
  }

  atEndOfTurn(run: () => void): void {
    // Node calls it in the check phase, which follows the phase that reads every ready socket.
    this.timers.setImmediate(run);
  }
}

/**
 * A timer that is never early. Node counts whole milliseconds from when the turn began, and so may call a little too
 * soon; and it can't wait longer than 24.8 days. Both are mended by looking again when it calls.
 */
class RealTimer implements Timer {
  private readonly timers: NodeTimers;
  private readonly dueMs: number;
  private readonly run: () => void;
  private readonly isBackground: boolean;
  private timeout: NodeJS.Timeout;

  constructor(timers: NodeTimers, dueMs: number, run: () => void, isBackground: boolean) {
    this.timers = timers;
    this.dueMs = dueMs;
    this.run = run;
    this.isBackground = isBackground;
    this.timeout = this.arm();
  }

  cancel(): void {
    this.timers.clearTimeout(this.timeout);
  }

  private arm(): NodeJS.Timeout {
    const remainingMs = Math.ceil(this.dueMs - this.timers.now());
    const timeout = this.timers.setTimeout(this.onTimeout, Math.min(remainingMs, MAX_TIMEOUT_MS));
    return this.isBackground ? timeout.unref() : timeout;
  }

  private readonly onTimeout = (): void => {
    if (this.timers.now() < this.dueMs) this.timeout = this.arm();
    else this.run();
  };
}
