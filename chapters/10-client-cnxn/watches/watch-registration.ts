/**
 * One watcher's entry for one watch. The same function can watch many paths, with different options on each.
 *
 * @apache ZooKeeper.WatchRegistration
 */
import type { Stat } from '#05-jute/records/data.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** A watcher as a request carries it. */
export interface RequestedWatcher {
  readonly watcher: Watcher;
  /** Whether the watcher receives only a session event that ends its watch. */
  readonly isOnce?: boolean | undefined;
  /** Whether the watch moves to the next session of a client with `renewSession`. */
  readonly isKept?: boolean | undefined;
}

export interface WatchRegistration extends RequestedWatcher {
  /** The node as the read that set a kept watch saw it; see kept-watches.ts. */
  readonly stat?: Stat | null | undefined;
}

/** The registrations of one watch. */
export type Registrations = Map<Watcher, WatchRegistration>;

/** Adds a registration, in place of the previous one of the same watcher. */
export function addRegistration(registrations: Registrations, added: WatchRegistration): void {
  const existing = registrations.get(added.watcher);
  registrations.set(added.watcher, existing?.isKept ? { ...added, isKept: true, stat: existing.stat } : added);
}

/** The functions to call for an event: one per watcher, however many of the registrations are its own. */
export function watchersOf(registrations: Iterable<WatchRegistration>): Set<Watcher> {
  return new Set(Array.from(registrations, ({ watcher }) => watcher));
}
