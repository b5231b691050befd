/**
 * Node's timers and monotonic clock, unaffected by the fake timers of a test that runs a client or a server.
 *
 * They are captured at load from Node's modules, which Jest leaves alone. Vitest, Sinon and `node:test` replace the
 * exports of `node:timers` too, and a test may install them first. Only then does this file rely on Node's internals.
 */
import { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { scheduler } from 'node:timers/promises';
import { runInThisContext } from 'node:vm';

interface NodeTimers {
  readonly now: () => number;
  readonly setTimeout: (run: () => void, delayMs: number) => NodeJS.Timeout;
  readonly clearTimeout: (timeout: NodeJS.Timeout) => void;
  readonly setImmediate: (run: () => void) => unknown;
}

export const REAL_TIMERS: NodeTimers = {
  // A spy replaces the object's method, but not the prototype's. Bun has only the former.
  now: (Object.getPrototypeOf(performance).now ?? performance.now).bind(performance),
  ...findRealTimers(),
};

/** `Date.now`, even if it is a fake, unless a test has left a mock that has no `now` or that returns nothing. */
export const dateNow = (): number => Date.now?.() ?? Math.floor(performance.timeOrigin + REAL_TIMERS.now());

/** Jest gives each test file a copy of `process`, but Node's own modules use the original. */
const realProcess: NodeJS.Process = runInThisContext('globalThis.process') ?? process;

interface FakeNextTick {
  readonly clock?: { readonly _nextTick: typeof process.nextTick; runMicrotasks(): void };
}

/**
 * Undoes Sinon's fake of `process.nextTick`, which it installs by default. Node's sockets and child processes make no
 * progress without the real one. Call this before waiting for them.
 */
export function restoreNextTick(): void {
  const { clock } = realProcess.nextTick as FakeNextTick;
  if (clock === undefined) return;
  realProcess.nextTick = clock._nextTick;
  realProcess.nextTick(() => clock.runMicrotasks());
}

/**
 * Behind a fake, takes Node's `Timeout` class from the idle timer of a socket. The public `scheduler.wait` is no
 * alternative, because `node:test` fakes that too.
 */
function findRealTimers(): Omit<NodeTimers, 'now'> {
  const exported = { setTimeout, clearTimeout, setImmediate };
  // The fakes of Sinon and Vitest have a `clock`, and those of `node:test` have other names.
  if (Object.entries(exported).every(([name, value]) => value.name === name && !('clock' in value))) return exported;
  try {
    const socket = new Socket().setTimeout(1);
    const fields = Object.getOwnPropertySymbols(socket).map((key) => Reflect.get(socket, key));
    const Timeout = fields.find((field) => field?.refresh).close().constructor;
    // The last arguments are those for `run`, whether the timer repeats, and whether it keeps the process alive.
    const start: NodeTimers['setTimeout'] = (run, delayMs) => new Timeout(run, delayMs, [], false, true).refresh();
    start(() => {}, 1).close();
    return {
      setTimeout: start,
      clearTimeout: (timeout) => timeout.close(),
      setImmediate: (run) => scheduler.yield().then(run),
    };
  } catch {
    // Another runtime, such as Bun, has no such class.
    return exported;
  }
}
