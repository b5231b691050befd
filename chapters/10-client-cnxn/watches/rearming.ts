/**
 * Keeps dropped connections from multiplying the watchers that set their watches again (Zoowalk only).
 *
 *     const load = () => ['/a', '/b'].map((path) => client.getData(path, { watch: () => load() }));
 *
 * A session event calls a one-shot watcher without removing it, so every reconnect would multiply these closures. The
 * closure that a call sets on the watcher's own watch therefore replaces it. Any other may be a copy, as above, or a new
 * subscriber that a shared helper has made. The client cannot tell which, so it keeps that closure, but mutes it.
 * Closures that changes multiply are left to runaway-closures.ts.
 *
 * A watcher can be called several times before its first replacement is registered: for the disconnect, the reconnect
 * and a missed change. All of these replacements share its lineage, of which a watch keeps only the latest.
 *
 * Invariants:
 * - A replacement is a closure of the same function, for the same client, path and kind of watch.
 * - One call sets at most one replacement per watch. It may pass that closure to several reads.
 * - A muted watcher is called whenever one with `once` would be.
 * - A watcher without a lineage, such as one with `once`, neither replaces nor is replaced.
 */
import type { World } from '#00-introduction/world.js';
import { stopRunaway } from '#10-client-cnxn/watches/runaway-closures.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** A watcher and its replacements on one watch. */
export interface Lineage {
  /** Identifies the client, because all of its sessions share one. */
  readonly world: World;
  /** The kind and the path. */
  readonly watch: string;
  /** Whether its watchers receive no session events, except for one that ends the watch. */
  readonly isMuted: boolean;
  latest: Watcher;
}

/** One call to a watcher, with its lineages and the replacements that it has set, both by watch. */
export interface WatcherCall {
  readonly watcher: Watcher;
  /** Whether a session event has caused the call, or has caused the watcher to be set. */
  readonly stemsFromSessionEvent: boolean;
  readonly lineages: ReadonlyMap<string, Lineage>;
  readonly replacements: Map<string, Watcher>;
}

/** The watchers of one watch. */
export type Watchers = Map<Watcher, { readonly lineage?: Lineage | undefined }>;

/** Follows a call to a watcher across `await` and timers, on a platform that has `AsyncLocalStorage`. */
export interface CallTracker {
  run(call: WatcherCall | undefined, callback: () => unknown): unknown;
  getStore(): WatcherCall | undefined;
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
    const stemsFromSessionEvent = event.type === 'None' || lineages.every(({ isMuted }) => isMuted);
    const byWatch = new Map(lineages.map((one) => [one.watch, one]));
    return callWatcher(watcher, event, { watcher, stemsFromSessionEvent, lineages: byWatch, replacements: new Map() });
  };
}

/**
 * Called when the application asks for a one-shot watch.
 * @returns a function that finds the watcher's lineage once the read has succeeded. A failed read replaces nothing.
 */
export function lineageFinder(world: World, watcher: Watcher): (watch: string, others: Watchers) => Lineage {
  const call = running ?? tracker?.getStore();
  return (watch, others) => {
    const inherited = call?.lineages.get(watch);
    const isRearming = !!call && inherited?.world === world && isReplacement(watcher, call, watch, others);
    const parent = call && isSameFunction(call.watcher, watcher) ? call.watcher : undefined;
    const unmuted = { world, watch, isMuted: false, latest: watcher };
    if (stopRunaway(watcher, parent, isRearming, others, world.log)) return unmuted;
    if (isRearming) {
      call.replacements.set(watch, watcher);
      return inherited;
    }
    if (!call?.stemsFromSessionEvent) return unmuted;
    return others.get(watcher)?.lineage ?? { ...unmuted, isMuted: hasUnmutedTwin(watcher, others) };
  };
}

function isReplacement(watcher: Watcher, call: WatcherCall, watch: string, others: Watchers): boolean {
  const earlier = call.replacements.get(watch);
  if (earlier) return earlier === watcher;
  // A function that is registered already is a subscriber in its own right.
  return watcher === call.watcher || (!others.has(watcher) && isSameFunction(call.watcher, watcher));
}

/** The first closure of a function on a watch stays unmuted, because it cannot be a copy. */
function hasUnmutedTwin(watcher: Watcher, others: Watchers): boolean {
  for (const [other, { lineage }] of others) {
    if (lineage?.isMuted === false && isSameFunction(other, watcher)) return true;
  }
  return false;
}

/** All bound functions have the same source text, so the name is compared too. */
const isSameFunction = (watcher: Watcher, other: Watcher): boolean =>
  watcher.name === other.name && String(watcher) === String(other);
