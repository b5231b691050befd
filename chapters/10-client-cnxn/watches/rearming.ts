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

/** One call to a watcher, and the watches for which it has already set a replacement. */
export interface WatcherCall {
  readonly watcher: Watcher;
  readonly replaced: Set<string>;
}

/** Follows a call to a watcher across `await` and timers, on a platform that can. */
export interface CallTracker {
  /** Tracks the calls of the next few minutes. */
  activate(): void;
  run(call: WatcherCall, callback: () => unknown): unknown;
  current(): WatcherCall | undefined;
}

const lineages = new WeakMap<Watcher, object>();
/** The call that asked for each watcher, until the watcher is registered. A failed read replaces nothing. */
const origins = new WeakMap<Watcher, WatcherCall>();
/** The one-shot watchers that receive session events. */
const mayMultiply = new WeakSet<Watcher>();

/** The watcher on the call stack. */
let running: WatcherCall | null = null;
let tracker: CallTracker | null = null;

export function setCallTracker(platformTracker: CallTracker): void {
  tracker = platformTracker;
}

export function callWatcher(watcher: Watcher, event: WatchedEvent): unknown {
  if (event.type === 'None' && event.state !== 'Closed' && mayMultiply.has(watcher)) tracker?.activate();
  running = { watcher, replaced: new Set() };
  try {
    return tracker ? tracker.run(running, () => watcher(event)) : watcher(event);
  } finally {
    running = null;
  }
}

/** Called when the application asks for a one-shot watch. */
export function noteWatchRequest(watcher: Watcher, isOnce: boolean): void {
  if (!isOnce) mayMultiply.add(watcher);
  const call = running ?? tracker?.current();
  if (call && isOtherClosure(call.watcher, watcher)) origins.set(watcher, call);
}

/**
 * Removes the watchers that `watcher` replaces.
 * @param watch identifies the watch that `watchers` share
 */
export function removePredecessors(watch: string, watchers: Set<Watcher> | undefined, watcher: Watcher): void {
  const call = origins.get(watcher);
  origins.delete(watcher);
  if (call && !call.replaced.has(watch)) {
    call.replaced.add(watch);
    const inherited = lineages.get(call.watcher) ?? {};
    lineages.set(call.watcher, inherited).set(watcher, inherited);
  }
  const lineage = lineages.get(watcher);
  if (lineage) for (const other of watchers ?? []) if (lineages.get(other) === lineage) watchers?.delete(other);
}

/** All bound functions have the same source text, so the name is compared too. */
const isOtherClosure = (watcher: Watcher, other: Watcher): boolean =>
  watcher !== other && watcher.name === other.name && String(watcher) === String(other);
