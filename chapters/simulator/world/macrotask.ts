/**
 * The way back to the event loop: what is given to `queueMacrotask` runs after every promise that can settle has settled.
 *
 * The one file outside `*.node.ts` that may touch a timer. It takes it when it is loaded, before a simulated run
 * forbids timers to everybody else. Nothing of the order in which things happen in a run depends on it.
 */

/** Runs `callback` as a task of its own. Callbacks keep their order. */
export const queueMacrotask: (callback: () => void) => void =
  typeof setImmediate === 'function'
    ? createImmediateScheduler(setImmediate)
    : createMessageChannelScheduler(new MessageChannel());

function createImmediateScheduler(schedule: typeof setImmediate): (callback: () => void) => void {
  return (callback) => void schedule(callback);
}

/** What is used of a MessageChannel. */
export interface Channel {
  readonly port1: { onmessage?: unknown; close(): void };
  readonly port2: { postMessage(message: null): void };
}

/** For browsers, where `setTimeout` waits 4 ms after a few calls in a row and a message does not. */
export function createMessageChannelScheduler({ port1, port2 }: Channel): (callback: () => void) => void {
  const callbacks: (() => void)[] = [];
  port1.onmessage = () => callbacks.shift()?.();
  return (callback) => {
    callbacks.push(callback);
    port2.postMessage(null);
  };
}
