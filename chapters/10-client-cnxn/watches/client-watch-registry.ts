/**
 * Who has to be called when the server sends an event. The server only knows that this connection watches a path; which
 * functions wait for it is known here. Paths are those of the server.
 *
 * Invariants: a watch is noted only when the server has said that it is set; a function is called once for an event,
 * however often it is noted; a one-shot watch is gone when it has fired, here as on the server.
 *
 * @apache ZKWatchManager
 */
import type { EventTypeName } from '#06-network-protocol/event-types.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** `exist` waits for a node that is not there yet. The last two stay when they fire. */
export const watchKinds = ['data', 'exist', 'child', 'persistent', 'persistentRecursive'] as const;
export type WatchKind = (typeof watchKinds)[number];

type WatchTable = Map<string, Set<Watcher>>;

export class ClientWatchRegistry {
  /** Is called with all session events, and for watches that name no function. */
  defaultWatcher: Watcher | null;
  /** Are called with session events, and with nothing else. */
  readonly sessionWatchers = new Set<Watcher>();
  private readonly tables: Readonly<Record<WatchKind, WatchTable>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    persistentRecursive: new Map(),
  };
  /** For each path, the requests for a watch that have no reply yet. */
  private readonly pendingRegistrations = new Map<string, Set<unknown>>();

  constructor(defaultWatcher: Watcher | null) {
    this.defaultWatcher = defaultWatcher;
  }

  /**
   * A request for a watch is on its way.
   * @returns what is to be called, once or more often, when no reply is awaited any more
   */
  trackPending(path: string): () => void {
    const { pendingRegistrations } = this;
    const settled = (): void => {
      const pending = pendingRegistrations.get(path);
      if (pending?.delete(settled) && pending.size === 0) pendingRegistrations.delete(path);
    };
    pendingRegistrations.set(path, (pendingRegistrations.get(path) ?? new Set()).add(settled));
    return settled;
  }

  register(kind: WatchKind, path: string, watcher: Watcher): void {
    const table = this.tables[kind];
    const watchers = table.get(path);
    if (watchers) watchers.add(watcher);
    else table.set(path, new Set([watcher]));
  }

  /** The paths that are watched, for setting the watches again on another connection. */
  paths(kind: WatchKind): Iterable<string> {
    return this.tables[kind].keys();
  }

  get hasSessionWatcher(): boolean {
    return this.defaultWatcher !== null || this.sessionWatchers.size > 0;
  }

  /** Everybody: a change of the connection concerns every watch. */
  all(): Set<Watcher> {
    const result = new Set<Watcher>(this.defaultWatcher ? [this.defaultWatcher] : []);
    addAll(this.sessionWatchers, result);
    for (const kind of watchKinds) {
      for (const watchers of this.tables[kind].values()) addAll(watchers, result);
    }
    return result;
  }

  /** Those who wait for what happened at a path. One-shot watches are taken away. */
  materialize(type: EventTypeName, path: string): Set<Watcher> {
    const result = new Set<Watcher>();
    for (const kind of KINDS_TRIGGERED_BY[type] ?? []) {
      addAll(this.tables[kind].get(path), result);
      this.tables[kind].delete(path);
    }
    addAll(this.tables.persistent.get(path), result);
    // The server does not send a recursive watch the changes of lists of children: this one is for another watch.
    if (type !== 'NodeChildrenChanged') this.addRecursive(path, result);
    return result;
  }

  /** Whether a function, or anybody, has set such a watch. */
  has(kinds: readonly WatchKind[], path: string, watcher?: Watcher): boolean {
    return kinds.some((kind) => {
      const watchers = this.tables[kind].get(path);
      return watcher ? watchers?.has(watcher) : watchers;
    });
  }

  /** Whether anybody else has, or may have by the time that the server reads the next request. */
  hasOther(kinds: readonly WatchKind[], path: string, watcher: Watcher): boolean {
    if (this.pendingRegistrations.has(path)) return true;
    return kinds.some((kind) => [...(this.tables[kind].get(path) ?? [])].some((other) => other !== watcher));
  }

  /** @returns who had them, by the event that tells of it */
  remove(kinds: readonly WatchKind[], path: string, watcher?: Watcher): Map<EventTypeName, Set<Watcher>> {
    const removed = new Map<EventTypeName, Set<Watcher>>();
    for (const kind of kinds) {
      const watchers = this.tables[kind].get(path);
      const matching = [...(watchers ?? [])].filter((candidate) => !watcher || candidate === watcher);
      if (matching.length === 0) continue;
      for (const candidate of matching) watchers?.delete(candidate);
      if (watchers?.size === 0) this.tables[kind].delete(path);
      removed.set(REMOVAL_EVENTS[kind], new Set([...(removed.get(REMOVAL_EVENTS[kind]) ?? []), ...matching]));
    }
    return removed;
  }

  private addRecursive(path: string, result: Set<Watcher>): void {
    const table = this.tables.persistentRecursive;
    if (table.size === 0) return;
    for (let ancestor = path; ; ancestor = ancestor.slice(0, Math.max(1, ancestor.lastIndexOf('/')))) {
      addAll(table.get(ancestor), result);
      if (ancestor.length <= 1) return;
    }
  }
}

/** Which one-shot watches an event fires. */
const KINDS_TRIGGERED_BY: Partial<Record<EventTypeName, readonly WatchKind[]>> = {
  NodeCreated: ['data', 'exist'],
  NodeDataChanged: ['data', 'exist'],
  NodeChildrenChanged: ['child'],
  NodeDeleted: ['data', 'exist', 'child'],
};

/** The event for a watch that was taken away. */
const REMOVAL_EVENTS: Readonly<Record<WatchKind, EventTypeName>> = {
  data: 'DataWatchRemoved',
  exist: 'DataWatchRemoved',
  child: 'ChildWatchRemoved',
  persistent: 'PersistentWatchRemoved',
  persistentRecursive: 'PersistentWatchRemoved',
};

function addAll(from: ReadonlySet<Watcher> | undefined, to: Set<Watcher>): void {
  if (from) for (const watcher of from) to.add(watcher);
}
