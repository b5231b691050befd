/**
 * Portable macrotask scheduling. A callback passed to `queueMacrotask` runs after all pending microtasks.
 *
 * This is the only file outside `*.node.ts` that may use a real timer. It captures the timer at module load, before the
 * determinism guard replaces it. The order of simulated events does not depend on it.
 */

type Scheduler = (callback: () => void) => void;

/** Whether no other task can run between two callbacks that are queued together. That holds in Node, not in a browser. */
export const KEEPS_TASKS_TOGETHER: boolean = typeof setImmediate === 'function';

/** Runs `callback` in its own task. Callbacks run in FIFO order. */
export const queueMacrotask: Scheduler = KEEPS_TASKS_TOGETHER
  ? createImmediateScheduler(setImmediate)
  : typeof PerformanceObserver === 'function'
    ? createObserverScheduler()
    : createMessageChannelScheduler(new MessageChannel());

function createImmediateScheduler(schedule: typeof setImmediate): Scheduler {
  return (callback) => void schedule(callback);
}

/**
 * The scheduler for browsers, which clamp nested `setTimeout` calls to 4 ms. WebKit also delays each message of a
 * `MessageChannel`, but a performance mark notifies its observer in a task that is cheap in every engine.
 */
export function createObserverScheduler(): Scheduler {
  const mark = 'macrotask';
  const callbacks: (() => void)[] = [];
  new PerformanceObserver(() => {
    performance.clearMarks(mark);
    // One notification stands for all marks so far.
    if (callbacks.length > 1) performance.mark(mark);
    callbacks.shift()?.();
  }).observe({ type: 'mark' });
  return (callback) => {
    callbacks.push(callback);
    performance.mark(mark);
  };
}

/** The subset of `MessageChannel` that the scheduler uses. */
export interface Channel {
  readonly port1: { onmessage?: unknown; close(): void };
  readonly port2: { postMessage(message: null): void };
}

/** The scheduler for any other host. */
export function createMessageChannelScheduler({ port1, port2 }: Channel): Scheduler {
  const callbacks: (() => void)[] = [];
  port1.onmessage = () => callbacks.shift()?.();
  return (callback) => {
    callbacks.push(callback);
    port2.postMessage(null);
  };
}
