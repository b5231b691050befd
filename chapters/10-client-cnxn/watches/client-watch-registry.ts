/**
 * The client's table of watchers. The server knows only that this connection watches a path; the registry maps the path
 * to the functions to call. All paths are server-side paths.
 *
 * Invariants:
 * - A watch is registered only after the server has confirmed it.
 * - A watcher is called once per event, however many times it is registered.
 * - A one-shot watch is removed when it fires, as it is on the server.
 *
 * @apache ZKWatchManager
 */

import type { EventTypeName, KeeperStateName } from '#06-network-protocol/event-types.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import { ServerWatches } from '#10-client-cnxn/watches/server-watches.js';
import {
  addRegistration,
  type Registrations,
  type WatchRegistration,
  watchersOf,
} from '#10-client-cnxn/watches/watch-registration.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** An `exist` watch is set on a node that does not exist yet. The two persistent kinds stay registered after firing. */
export const watchKinds = ['data', 'exist', 'child', 'persistent', 'persistentRecursive'] as const;
export type WatchKind = (typeof watchKinds)[number];

export const persistentKinds = ['persistent', 'persistentRecursive'] as const;

/** An event, and the watchers that receive it. */
export type Notification = readonly [type: EventTypeName, path: string, watchers: ReadonlySet<Watcher>];

/** Stops a program whose closures multiply with every change, before it runs out of memory. */
export const MAX_WATCHERS_PER_WATCH = 100_000;

type WatchTable = Map<string, Registrations>;

export class ClientWatchRegistry {
  /** Receives all session events, and the events of watches set with `watch: true`. */
  defaultWatcher: Watcher | null;
  /** These receive only session events. */
  readonly sessionWatchers = new Set<WatchRegistration>();
  readonly server = new ServerWatches();
  /** Called when a path has lost its last watcher while the server still holds a persistent watch on it. */
  onUnused: (path: string) => void = () => {};
  /** The parent for which the previous event implied a NodeChildrenChanged. */
  private impliedParent: string | null = null;
  private readonly tables: Readonly<Record<WatchKind, WatchTable>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    persistentRecursive: new Map(),
  };
  /** The watch requests that are still awaiting a reply, by path. */
  private readonly pendingRegistrations = new Map<string, Set<unknown>>();

  /** @param expired the registry of the previous session, whose kept watchers this one takes over */
  constructor(defaultWatcher: Watcher | null, expired?: ClientWatchRegistry) {
    this.defaultWatcher = defaultWatcher;
    if (expired) this.takeOver(expired);
  }

  /**
   * Records a pending watch request.
   * @returns an idempotent function to call when the request is no longer pending
   */
  trackPending(path: string): () => void {
    const { pendingRegistrations } = this;
    const settled = (): void => {
      const pending = pendingRegistrations.get(path);
      if (pending?.delete(settled) && pending.size === 0) pendingRegistrations.delete(path);
      this.reportIfUnused(path);
    };
    pendingRegistrations.set(path, (pendingRegistrations.get(path) ?? new Set()).add(settled));
    return settled;
  }

  register(kind: WatchKind, path: string, watcher: Watcher, options?: Omit<WatchRegistration, 'watcher'>): void {
    // A reply has arrived, so the next event belongs to a later change.
    this.impliedParent = null;
    const registrations = this.tables[kind].get(path) ?? new Map();
    this.tables[kind].set(path, registrations);
    addRegistration(registrations, { ...options, watcher });
  }

  /** Whether the watch has no room for this watcher. */
  isFull(kind: WatchKind, path: string, watcher: Watcher): boolean {
    const registrations = this.tables[kind].get(path);
    return !!registrations && registrations.size >= MAX_WATCHERS_PER_WATCH && !registrations.has(watcher);
  }

  /** The watched paths, for restoring the watches after a reconnect. */
  paths(kind: WatchKind): Iterable<string> {
    return this.tables[kind].keys();
  }

  /** Records that a new connection gets exactly the registered watches. */
  resetServerWatches(): void {
    this.server.clear();
    this.impliedParent = null;
    for (const kind of persistentKinds) {
      for (const path of this.paths(kind)) this.server.add(path, kind === 'persistentRecursive');
    }
  }

  get hasSessionWatcher(): boolean {
    return this.defaultWatcher !== null || this.sessionWatchers.size > 0;
  }

  takeSessionWatchers(): Set<Watcher> {
    const watchers = watchersOf(this.sessionWatchers);
    this.sessionWatchers.clear();
    return watchers;
  }

  get hasWatches(): boolean {
    return watchKinds.some((kind) => this.tables[kind].size > 0);
  }

  /** All watchers, or those with a registration that `matches` selects. */
  all(matches: (registration: WatchRegistration) => boolean = () => true): Set<Watcher> {
    const result = [...(this.defaultWatcher ? [{ watcher: this.defaultWatcher }] : []), ...this.sessionWatchers];
    for (const kind of watchKinds)
      for (const registrations of this.tables[kind].values()) addAll(registrations, result);
    return watchersOf(result.filter(matches));
  }

  /** The watchers that receive a session event. A `once` watcher receives only one that ends its watch. */
  forSessionEvent(state: KeeperStateName, previous: KeeperStateName): Set<Watcher> {
    const endsAll = state === 'AuthFailed' || (state === 'Closed' && previous !== 'AuthFailed');
    return this.all(({ isOnce, isKept }) => {
      const endsWatch = endsAll || (state === 'Expired' && !isKept);
      return endsWatch || !isOnce;
    });
  }

  /**
   * Turns an event from the server into notifications. Before 3.9, a recursive watch suppresses NodeChildrenChanged for
   * the other watches on its path, so the client derives that event from the child's. If the server sends it too, it
   * comes next, and persistent watchers must not receive it twice.
   */
  dispatch(type: EventTypeName, path: string): Notification[] {
    const isRepeat = type === 'NodeChildrenChanged' && path === this.impliedParent;
    this.impliedParent = null;
    if (isRepeat) return [[type, path, watchersOf(this.takeOneShot(type, path))]];
    const notifications: Notification[] = [[type, path, this.materialize(type, path)]];
    if (type !== 'NodeCreated' && type !== 'NodeDeleted') return notifications;
    const parent = parentOf(path);
    if (!this.server.isRecursive(parent) || !this.has(['child', 'persistent'], parent)) return notifications;
    this.impliedParent = parent;
    return [...notifications, ['NodeChildrenChanged', parent, this.materialize('NodeChildrenChanged', parent)]];
  }

  /** Returns the watchers that an event triggers, and removes the one-shot watches among them. */
  materialize(type: EventTypeName, path: string): Set<Watcher> {
    const result = this.takeOneShot(type, path);
    addAll(this.tables.persistent.get(path), result);
    // Recursive watches never get NodeChildrenChanged, so such an event is meant for some other watch.
    if (type !== 'NodeChildrenChanged') this.addRecursive(path, result);
    return watchersOf(result);
  }

  /** Removes the registrations of one watch that `matches` selects, and returns their watchers. */
  take(kind: WatchKind, path: string, matches: (registration: WatchRegistration) => boolean): Set<Watcher> {
    const taken = this.delete(kind, path, matches);
    this.reportIfUnused(path);
    return watchersOf(taken);
  }

  /** Whether `watcher`, or any watcher if it is omitted, has one of these kinds of watch on the path. */
  has(kinds: readonly WatchKind[], path: string, watcher?: Watcher): boolean {
    return kinds.some((kind) => {
      const watchers = this.tables[kind].get(path);
      return watcher ? watchers?.has(watcher) : watchers;
    });
  }

  /** Whether a request that sets a watch on the path is awaiting its reply. */
  hasPending(path: string): boolean {
    return this.pendingRegistrations.has(path);
  }

  isUnused(path: string): boolean {
    return !this.hasPending(path) && !this.has(watchKinds, path);
  }

  /** Whether another watcher has such a watch, or may have one by the time the server processes the next request. */
  hasOther(kinds: readonly WatchKind[], path: string, watcher: Watcher): boolean {
    if (this.hasPending(path)) return true;
    return kinds.some((kind) => [...(this.tables[kind].get(path)?.keys() ?? [])].some((other) => other !== watcher));
  }

  /** @returns the removed watchers, grouped by the removal event that they should receive */
  remove(kinds: readonly WatchKind[], path: string, watcher?: Watcher): Map<EventTypeName, Set<Watcher>> {
    const removed = new Map<EventTypeName, Set<Watcher>>();
    for (const kind of kinds) {
      const matching = this.delete(kind, path, (one) => !watcher || one.watcher === watcher).map((one) => one.watcher);
      if (matching.length === 0) continue;
      removed.set(REMOVAL_EVENTS[kind], new Set([...(removed.get(REMOVAL_EVENTS[kind]) ?? []), ...matching]));
    }
    return removed;
  }

  private delete(kind: WatchKind, path: string, matches: (one: WatchRegistration) => boolean): WatchRegistration[] {
    const registrations = this.tables[kind].get(path);
    if (!registrations) return [];
    const matching = [...registrations.values()].filter(matches);
    for (const { watcher } of matching) registrations.delete(watcher);
    if (registrations.size === 0) this.tables[kind].delete(path);
    return matching;
  }

  private takeOneShot(type: EventTypeName, path: string): WatchRegistration[] {
    const result = (KINDS_TRIGGERED_BY[type] ?? []).flatMap((kind) => this.delete(kind, path, () => true));
    this.reportIfUnused(path);
    return result;
  }

  private reportIfUnused(path: string): void {
    if (this.server.has(path) && this.isUnused(path)) this.onUnused(path);
  }

  private takeOver(expired: ClientWatchRegistry): void {
    for (const one of expired.sessionWatchers) {
      if (one.isKept && expired.sessionWatchers.delete(one)) this.sessionWatchers.add(one);
    }
    for (const kind of watchKinds) {
      for (const path of expired.paths(kind)) {
        for (const one of expired.delete(kind, path, ({ isKept }) => !!isKept))
          this.register(kind, path, one.watcher, one);
      }
    }
  }

  private addRecursive(path: string, result: WatchRegistration[]): void {
    const table = this.tables.persistentRecursive;
    if (table.size === 0) return;
    for (let ancestor = path; ; ancestor = parentOf(ancestor)) {
      addAll(table.get(ancestor), result);
      if (ancestor.length <= 1) return;
    }
  }
}

/** The kinds of one-shot watch that each event type triggers. */
const KINDS_TRIGGERED_BY: Partial<Record<EventTypeName, readonly WatchKind[]>> = {
  NodeCreated: ['data', 'exist'],
  NodeDataChanged: ['data', 'exist'],
  NodeChildrenChanged: ['child'],
  NodeDeleted: ['data', 'exist', 'child'],
};

/** The event that reports the removal of each kind of watch. */
const REMOVAL_EVENTS: Readonly<Record<WatchKind, EventTypeName>> = {
  data: 'DataWatchRemoved',
  exist: 'DataWatchRemoved',
  child: 'ChildWatchRemoved',
  persistent: 'PersistentWatchRemoved',
  persistentRecursive: 'PersistentWatchRemoved',
};

function addAll(from: Registrations | undefined, to: WatchRegistration[]): void {
  if (from) for (const registration of from.values()) to.push(registration);
}
