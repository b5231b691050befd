/**
 * Portable macrotask scheduling. A callback passed to `queueMacrotask` runs after all pending microtasks.
 *
 * This is the only file outside `*.node.ts` that may use a real timer. It captures the timer at module load, before the
 * determinism guard replaces it. The order of simulated events does not depend on it.
 */

/** Whether no other task can run between two callbacks that are queued together. That holds in Node, not in a browser. */
export const KEEPS_TASKS_TOGETHER: boolean = typeof setImmediate === 'function';

/** Runs `callback` in its own task. Callbacks run in FIFO order. */
export const queueMacrotask: (callback: () => void) => void = KEEPS_TASKS_TOGETHER
  ? createImmediateScheduler(setImmediate)
  : createMessageChannelScheduler(new MessageChannel());

function createImmediateScheduler(schedule: typeof setImmediate): (callback: () => void) => void {
  return (callback) => void schedule(callback);
}

/** The subset of `MessageChannel` that the scheduler uses. */
export interface Channel {
  readonly port1: { onmessage?: unknown; close(): void };
  readonly port2: { postMessage(message: null): void };
}

/** The scheduler for browsers, which clamp nested `setTimeout` calls to 4 ms but do not delay messages. */
export function createMessageChannelScheduler({ port1, port2 }: Channel): (callback: () => void) => void {
  const callbacks: (() => void)[] = [];
  port1.onmessage = () => callbacks.shift()?.();
  return (callback) => {
    callbacks.push(callback);
    port2.postMessage(null);
  };
}
