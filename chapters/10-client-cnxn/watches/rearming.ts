/**
 * Keeps watchers that set their watches again from multiplying.
 *
 *     const load = () => ['/a', '/b'].map((path) => client.getData(path, { watch: () => load() }));
 *
 * A session event calls a one-shot watcher without removing it, so each one would add more closures here, and every
 * reconnect would multiply their number. Closures that stand for the same watcher therefore form a family, and a
 * new member replaces the others on its watch.
 *
 * A closure that a call sets on the watcher's own watch joins its family at once. One on another watch may be a copy,
 * as above, or a different watcher that a shared wrapper has made: `(event) => callback(event)`. The two look the same
 * until they are called, so it starts its own family, which is merged into the caller's if it behaves like a copy.
 *
 * Invariants:
 * - A replacement is a closure of the same function, for the same client.
 * - One call sets at most one replacement per watch. It may pass that closure to several reads.
 * - A watcher without a lineage, such as one with `once`, neither replaces nor is replaced.
 * - A family never refers to a lineage, so a long series of watchers does not keep its history in memory.
 */
import type { World } from '#00-introduction/world.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** Where the watcher of one watch came from. Its replacements for that watch inherit this. */
export interface Lineage {
  /** Identifies the client, because all of its sessions share one. */
  readonly world: World;
  /** The kind and the path. */
  readonly watch: string;
  readonly family: Family;
  /** The watcher of another watch whose call has set this one. */
  readonly parent?: { readonly watch: string; readonly family: Family };
  /** The first two ancestors that set the next one during a session event. */
  readonly sessionAncestors: readonly Family[];
}

/** A set in a union-find structure. */
interface Family {
  mergedInto?: Family;
}

/** One call to a watcher, with its lineages and the replacements that it has set, both by watch. */
export interface WatcherCall {
  readonly watcher: Watcher;
  readonly isSessionEvent: boolean;
  readonly lineages: ReadonlyMap<string, Lineage>;
  readonly replacements: Map<string, Replacement>;
  /** Once the call has shown that its watcher is a copy, the family that all of its replacements join. */
  original?: Family;
}

interface Replacement {
  readonly watcher: Watcher;
  readonly lineage: Lineage;
  readonly others: Watchers;
}

/** The watchers of one watch, oldest first. */
export type Watchers = Map<Watcher, { readonly lineage?: Lineage | undefined }>;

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

/** Returns a function that calls the watcher and lets it set replacements. */
export function allowReplacement(watcher: Watcher, lineages: readonly Lineage[]): Watcher {
  return (event) => {
    const isSessionEvent = event.type === 'None';
    if (isSessionEvent && event.state !== 'Closed') tracker?.activate();
    const byWatch = new Map(lineages.map((one) => [one.watch, one]));
    return callWatcher(watcher, event, { watcher, isSessionEvent, lineages: byWatch, replacements: new Map() });
  };
}

/**
 * Called when the application asks for a one-shot watch.
 * @returns a function that finds the watcher's lineage and removes the watchers that it replaces. It is called once the
 * read has succeeded, because a failed read replaces nothing.
 */
export function lineageFinder(world: World, watcher: Watcher): (watch: string, others: Watchers) => Lineage {
  const call = running ?? tracker?.current();
  return (watch, others) => {
    const caller = call?.lineages.get(watch) ?? call?.lineages.values().next().value;
    const isFirstClosure = (call?.replacements.get(watch)?.watcher ?? watcher) === watcher;
    if (!call || !isFirstClosure || caller?.world !== world || !isSameFunction(call.watcher, watcher)) {
      return { world, watch, family: {}, sessionAncestors: [] };
    }
    const lineage = caller.watch === watch ? caller : childOf(caller, call, watch, others);
    call.replacements.set(watch, { watcher, lineage, others });
    if (call.original) merge(lineage.family, call.original);
    else if (isCopy(caller, call)) call.original = mergeWithAncestors(caller, call);
    for (const other of membersOf(lineage.family, others)) if (other !== watcher) others.delete(other);
    return lineage;
  };
}

/** The lineage of a closure on another watch. If the caller's family already has that watch, the closure joins it. */
function childOf(caller: Lineage, call: WatcherCall, watch: string, others: Watchers): Lineage {
  const { world, family, sessionAncestors } = caller;
  return {
    world,
    watch,
    family: membersOf(family, others).length > 0 ? family : {},
    parent: { watch: caller.watch, family },
    sessionAncestors: call.isSessionEvent ? [...sessionAncestors, family].slice(0, 2) : sessionAncestors,
  };
}

/** Whether the call repeats what created its watcher, so that keeping both would multiply them. */
function isCopy({ watch, parent, sessionAncestors }: Lineage, call: WatcherCall): boolean {
  const setsOwnWatch = call.replacements.has(watch);
  if (setsOwnWatch && parent && call.replacements.has(parent.watch)) return true;
  // A watcher that only sets another one may be the end of a short chain. A longer chain is treated as a cycle.
  return call.isSessionEvent && sessionAncestors.length >= (setsOwnWatch ? 1 : 2);
}

/** Merges the families of a copy, of its ancestors and of the closures that its call has set so far. */
function mergeWithAncestors({ family, parent, sessionAncestors }: Lineage, call: WatcherCall): Family {
  const parentFamily = parent?.family ?? family;
  const original = sessionAncestors[0] ?? parentFamily;
  for (const one of [family, parentFamily, ...sessionAncestors]) merge(one, original);
  for (const { lineage, others } of call.replacements.values()) {
    merge(lineage.family, original);
    for (const older of membersOf(original, others).slice(0, -1)) others.delete(older);
  }
  return original;
}

function membersOf(family: Family, watchers: Watchers): Watcher[] {
  const root = rootOf(family);
  const members: Watcher[] = [];
  for (const [watcher, { lineage }] of watchers) if (lineage && rootOf(lineage.family) === root) members.push(watcher);
  return members;
}

function merge(family: Family, into: Family): void {
  if (rootOf(family) !== rootOf(into)) rootOf(family).mergedInto = rootOf(into);
}

const rootOf = (family: Family): Family => (family.mergedInto ? rootOf(family.mergedInto) : family);

/** All bound functions have the same source text, so the name is compared too. */
const isSameFunction = (watcher: Watcher, other: Watcher): boolean =>
  watcher.name === other.name && String(watcher) === String(other);
