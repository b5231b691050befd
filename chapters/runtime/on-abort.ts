/** Shares one listener among the callbacks of a signal, because Node.js warns of a leak at the eleventh. */

const subscriptions = new WeakMap<
  AbortSignal,
  { readonly callbacks: Set<() => void>; readonly listener: () => void }
>();

/** @returns an idempotent function that removes the callback */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const callbacks = subscriptions.get(signal)?.callbacks ?? new Set();
  const callAll = (): void => {
    for (const each of callbacks) each();
  };
  const listener = subscriptions.get(signal)?.listener ?? callAll;
  subscriptions.set(signal, { callbacks, listener });
  if (callbacks.size === 0) signal.addEventListener('abort', listener);
  callbacks.add(callback);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) signal.removeEventListener('abort', listener);
  };
}
