/**
 * Sends the requests of an open loop when they are due.
 *
 * Timers have a resolution of a millisecond, which is longer than most requests take, and busy waiting would take a core
 * from the server. The pacer therefore alternates between a very short blocking sleep and a turn of the event loop.
 */
import type { LoadSession } from './load-session.node.js';

/** The kernel's timer slack extends this, by about 0.05 ms on Linux. */
const SLEEP_MS = 0.01;

/** @returns a function that stops the pacer */
export function startPacer(sessions: readonly LoadSession[]): () => void {
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  const tick = (): void => {
    Atomics.wait(neverNotified, 0, 0, SLEEP_MS);
    const nowMs = performance.now();
    for (const session of sessions) session.sendDue(nowMs);
    next = setImmediate(tick);
  };
  let next = setImmediate(tick);
  return () => clearImmediate(next);
}
