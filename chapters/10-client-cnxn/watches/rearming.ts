/**
 * Keeps watchers that set their own watch again from multiplying.
 *
 *     const read = () => client.getData('/config', { watch: () => read() });
 *
 * A session event calls a one-shot watcher without removing it, so each one would add another closure here, and every
 * reconnect would triple their number. Such a closure therefore replaces the watcher whose call has set it.
 *
 * A watcher can be called several times before its first replacement is registered: for the disconnect, the reconnect
 * and a missed change. All of these replacements share its lineage, of which a watch keeps only the latest.
 *
 * Invariants:
 * - A replacement is a closure of the same function, for the same client, path and kind of watch.
 * - One call sets at most one replacement per watch. It may pass that closure to several reads.
 * - A watcher without a lineage, such as one with `once`, neither replaces nor is replaced.
 */
import type { World } from '#00-introduction/world.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** A watcher and its replacements on one watch. */
export interface Lineage {
  /** Identifies the client, because all of its sessions share one. */
  readonly world: World;
  /** The kind and the path. */
  readonly watch: string;
  latest: Watcher;
}

/** One call to a watcher, with its lineages and the replacements that it has set, both by watch. */
export interface WatcherCall {
  readonly watcher: Watcher;
  readonly lineages: ReadonlyMap<string, Lineage>;
  readonly replacements: Map<string, Watcher>;
}

/** Follows a call to a watcher across `await` and timers, on a platform that can. */
export interface CallTracker {
  /** Tracks the calls of the next few minutes. */
  activate(): void;
  run(call: WatcherCall | undefined, callback: () => unknown): unknown;
  current(): WatcherCall | undefined;
}

/** The watcher on the call stack. */
let running: WatcherCall | undefined;
let tracker: CallTracker | null = null;

export function setCallTracker(platformTracker: CallTracker | null): void {
  tracker = platformTracker;
}

/** @param call omitted for a watcher without a lineage, which must not run as part of another watcher's call */
export function callWatcher(watcher: Watcher, event: WatchedEvent, call?: WatcherCall): unknown {
  running = call;
  try {
    return tracker ? tracker.run(call, () => watcher(event)) : watcher(event);
  } finally {
    running = undefined;
  }
}

/** Returns a function that calls the watcher and lets it set a replacement in each of these lineages. */
export function allowReplacement(watcher: Watcher, lineages: readonly Lineage[]): Watcher {
  return (event) => {
    if (event.type === 'None' && event.state !== 'Closed') tracker?.activate();
    const byWatch = new Map(lineages.map((one) => [one.watch, one]));
    return callWatcher(watcher, event, { watcher, lineages: byWatch, replacements: new Map() });
  };
}

/**
 * Called when the application asks for a one-shot watch.
 * @returns a function that finds the watcher's lineage once the read has succeeded. A failed read replaces nothing.
 */
export function lineageFinder(world: World, watcher: Watcher): (watch: string) => Lineage {
  const call = running ?? tracker?.current();
  return (watch) => {
    const inherited = call?.lineages.get(watch);
    const isFirstClosure = (call?.replacements.get(watch) ?? watcher) === watcher;
    if (!call || !isFirstClosure || inherited?.world !== world || !isSameFunction(call.watcher, watcher)) {
      return { world, watch, latest: watcher };
    }
    call.replacements.set(watch, watcher);
    return inherited;
  };
}

/** All bound functions have the same source text, so the name is compared too. */
const isSameFunction = (watcher: Watcher, other: Watcher): boolean =>
  watcher.name === other.name && String(watcher) === String(other);
