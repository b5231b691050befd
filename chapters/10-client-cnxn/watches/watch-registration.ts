/**
 * One watcher's entry for one watch. The same function can watch many paths, with different options on each.
 *
 * @apache ZooKeeper.WatchRegistration
 */
import type { Stat } from '#05-jute/records/data.js';
import { allowReplacement, type Lineage, type Watchers } from '#10-client-cnxn/watches/rearming.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** A watcher as a request carries it. */
export interface RequestedWatcher {
  readonly watcher: Watcher;
  /** Whether the watch was set with `once`. */
  readonly isOnce?: boolean | undefined;
  /** Whether the watch moves to the next session of a client with `renewSession`. */
  readonly isKept?: boolean | undefined;
  /** Present if the watcher may set its own replacement; see rearming.ts. */
  readonly findLineage?: ((watch: string, others: Watchers) => Lineage) | undefined;
}

export interface WatchRegistration extends Omit<RequestedWatcher, 'findLineage'> {
  readonly lineage?: Lineage | undefined;
  /** The node as the read that set a kept watch saw it; see kept-watches.ts. */
  readonly stat?: Stat | null | undefined;
}

/** The registrations of one watch. */
export type Registrations = Map<Watcher, WatchRegistration>;

/** So many closures on one watch suggest that the application sets a new one where it could reuse the last. */
const SUSPICIOUS_COUNT = 500;

/**
 * Adds a registration, in place of the previous one of the same lineage or the same watcher.
 * @param findLineage also removes closures that have run away; see runaway-closures.ts
 */
export function addRegistration(
  registrations: Registrations,
  registration: WatchRegistration,
  findLineage?: (others: Watchers) => Lineage,
): void {
  const { watcher } = registration;
  const existing = registrations.get(watcher);
  const countBefore = registrations.size;
  const lineage = findLineage?.(registrations) ?? registration.lineage;
  if (lineage && lineage.latest !== watcher) {
    if (registrations.get(lineage.latest)?.lineage === lineage) registrations.delete(lineage.latest);
    lineage.latest = watcher;
  }
  const added = { ...registration, lineage };
  registrations.set(watcher, existing?.isKept ? { ...added, isKept: true, stat: existing.stat } : added);
  if (countBefore < SUSPICIOUS_COUNT && registrations.size === SUSPICIOUS_COUNT) {
    lineage?.world.log.warn(
      `${SUSPICIOUS_COUNT} watchers share one watch (${lineage.watch}); if they are multiplying, pass the same function every time`,
    );
  }
}

/** The functions to call for an event: one per watcher, however many of the registrations are its own. */
export function watchersOf(registrations: Iterable<WatchRegistration>): Set<Watcher> {
  const lineages = new Map<Watcher, Lineage[]>();
  for (const { watcher, lineage } of registrations) {
    if (!lineages.has(watcher)) lineages.set(watcher, []);
    if (lineage) lineages.get(watcher)?.push(lineage);
  }
  return new Set([...lineages].map(([watcher, own]) => (own.length > 0 ? allowReplacement(watcher, own) : watcher)));
}
