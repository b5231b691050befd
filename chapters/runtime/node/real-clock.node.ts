/** The `Clock` implementation backed by Node's timers. Only its wall time follows a test's fake clock. */
import type { Clock, Timer } from '#00-introduction/world.js';
import { dateNow, REAL_TIMERS, restoreNextTick } from '#runtime/node/real-timers.node.js';

/** The maximum delay of `setTimeout`. A longer delay would fire immediately. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

export class RealClock implements Clock {
  monotonicMs(): number {
    // A client or server reads the clock whenever it is active.
    restoreNextTick();
    return REAL_TIMERS.now();
  }

  wallMs(): number {
    return dateNow();
  }

  schedule(delayMs: number, run: () => void, isBackground = false): Timer {
    return new RealTimer(this.monotonicMs(), delayMs, run, isBackground);
  }

  atEndOfTurn(run: () => void): void {
    // `setImmediate` runs in the check phase, right after the poll phase has read every ready socket.
    REAL_TIMERS.setImmediate(run);
  }
}

/** The clock for Node.js code that has no `World`. */
export const REAL_CLOCK: Clock = new RealClock();

/** Replaces `AbortSignal.timeout`, which a test can fake. */
export function timeoutSignal(delayMs: number): AbortSignal {
  const controller = new AbortController();
  REAL_CLOCK.schedule(delayMs, () => controller.abort(), true);
  return controller.signal;
}

/**
 * A timer that never fires early. Node counts whole milliseconds from the start of the current turn, so its timers can
 * fire slightly early, and it cannot wait longer than 24.8 days. To handle both, this timer checks the clock when it
 * fires and re-arms if time remains.
 */
class RealTimer implements Timer {
  private readonly dueMs: number;
  private readonly run: () => void;
  private readonly isBackground: boolean;
  private timeout: NodeJS.Timeout;

  constructor(startMs: number, delayMs: number, run: () => void, isBackground: boolean) {
    this.dueMs = startMs + delayMs;
    this.run = run;
    this.isBackground = isBackground;
    this.timeout = this.arm(delayMs);
  }

  cancel(): void {
    REAL_TIMERS.clearTimeout(this.timeout);
  }

  private arm(remainingMs: number): NodeJS.Timeout {
    const timeout = REAL_TIMERS.setTimeout(this.onTimeout, Math.min(Math.ceil(remainingMs), MAX_TIMEOUT_MS));
    return this.isBackground ? timeout.unref() : timeout;
  }

  private readonly onTimeout = (): void => {
    const remainingMs = this.dueMs - REAL_TIMERS.now();
    if (remainingMs > 0) this.timeout = this.arm(remainingMs);
    else this.run();
  };
}
