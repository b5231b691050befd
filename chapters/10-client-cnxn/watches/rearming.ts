/**
 * Keeps watchers that set their own watch again from multiplying.
 *
 *     const read = () => client.getData('/config', { watch: () => read() });
 *
 * A session event calls a one-shot watcher without removing it, so each one would add another closure here, and every
 * reconnect would triple their number. A watcher that is set from within a call to another closure of the same function
 * therefore joins that closure's lineage. A watch keeps only the latest watcher of each lineage.
 */
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';

const lineages = new WeakMap<Watcher, object>();

/** The watcher on the call stack, and the paths for which it has already set a replacement. */
let running: { readonly watcher: Watcher; readonly paths: string[] } | null = null;

export function callWatcher(watcher: Watcher, event: WatchedEvent): unknown {
  running = { watcher, paths: [] };
  try {
    return watcher(event);
  } finally {
    running = null;
  }
}

/** Called when the application asks for a one-shot watch. */
export function noteWatchRequest(path: string, watcher: Watcher): void {
  if (!running || !isOtherClosure(running.watcher, watcher) || running.paths.includes(path)) return;
  running.paths.push(path);
  const lineage = lineages.get(running.watcher) ?? {};
  lineages.set(running.watcher, lineage).set(watcher, lineage);
}

/** Removes the watchers that `watcher` replaces. */
export function removePredecessors(watchers: Set<Watcher>, watcher: Watcher): void {
  const lineage = lineages.get(watcher);
  if (lineage) for (const other of watchers) if (lineages.get(other) === lineage) watchers.delete(other);
}

/** All bound functions have the same source text, so the name is compared too. */
const isOtherClosure = (watcher: Watcher, other: Watcher): boolean =>
  watcher !== other && watcher.name === other.name && String(watcher) === String(other);
