/**
 * The server's watch tables: which watchers are registered on which paths, and which of them an event notifies. There
 * are three watch modes, and one watcher may hold all of them on the same path:
 *
 *     standard     one-shot: removed when it fires
 *     persistent   stays after it fires
 *     recursive    stays, and also fires for every descendant of the path
 *
 * A tree has two sets of watches. Data watches (set by getData and exists) fire for changes to the node itself. Child
 * watches (set by getChildren) fire when its list of children changes or the node is deleted. A persistent watch is in
 * both sets. A recursive watch is only in the first, because it reports events on the children themselves instead of
 * changes to the list.
 *
 * Invariants: a watcher is notified once per event, however many of its watches match; a manager's two tables are
 * always consistent with each other.
 */
import type { TreeListener } from '#01-data-model/data-tree.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { PathMap } from '#01-data-model/path-map.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ACL } from '#05-jute/records/data.js';
import { EventType } from '#06-network-protocol/event-types.js';
import type { Zxid } from '#06-network-protocol/ids.js';

/** A client connection, as seen by the watch tables. */
export interface Watcher {
  /**
   * Delivers an event.
   * @param acl the ACL of the affected node; a client without READ permission is not notified
   */
  process(type: EventType, path: string, zxid: Zxid, acl: readonly ACL[] | null): void;
}

/** The watch modes as bit flags, so a watcher's watches on a path form a bit mask. */
export const WatchMode = { standard: 1, persistent: 2, recursive: 4 } as const;

const ANY_MODE = WatchMode.standard | WatchMode.persistent | WatchMode.recursive;
const NO_WATCHERS: ReadonlySet<Watcher> = new Set();

/**
 * One set of watches: either the data watches or the child watches of a tree.
 *
 * @apache server.watch.WatchManager
 */
export class WatchManager {
  /** For each path, each watcher's mask of `WatchMode` bits, which is never 0. A path with no watchers has no entry. */
  private readonly watchTable = new PathMap<Map<Watcher, number>>();
  /** The reverse index, used to clean up after a closed connection. A set may be empty. `PathSet` suits long paths. */
  private readonly pathsByWatcher = new Map<Watcher, Set<string>>();
  /** The number of recursive watches. While it is 0, an event does not need to check the path's ancestors. */
  private recursiveCount = 0;

  /**
   * Registers a watch, in addition to any that the watcher has on this path in other modes. Registering the same watch
   * twice has no effect, so it still fires only once.
   * @param mode a single `WatchMode` bit
   * @apache server.watch.WatchManager#addWatch
   * @lab 02.1
   */
  add(path: string, watcher: Watcher, mode: number = WatchMode.standard): void {
    const currentModes = this.modesOf(path, watcher);
    if ((currentModes & mode) === 0) this.setModes(path, watcher, currentModes, currentModes | mode);
  }

  /**
   * Whether the watcher has a watch in any of these modes on exactly this path.
   * @param modes a mask of `WatchMode` bits
   * @apache server.watch.WatchManager#containsWatcher
   * @lab 02.1
   */
  contains(path: string, watcher: Watcher, modes: number = ANY_MODE): boolean {
    return (this.modesOf(path, watcher) & modes) !== 0;
  }

  /**
   * Removes the watcher's watches in these modes from a path.
   * @param modes a mask of `WatchMode` bits
   * @returns false if there was no such watch
   * @apache server.watch.WatchManager#removeWatcher
   * @lab 02.2
   */
  remove(path: string, watcher: Watcher, modes: number = ANY_MODE): boolean {
    const currentModes = this.modesOf(path, watcher);
    if ((currentModes & modes) === 0) return false;
    this.setModes(path, watcher, currentModes, currentModes & ~modes);
    return true;
  }

  /**
   * Removes all watches of a closed connection. The reverse index finds them without a scan of every watched path.
   *
   * @apache server.watch.WatchManager#removeWatcher
   * @lab 02.2
   */
  removeWatcher(watcher: Watcher): void {
    for (const path of this.pathsByWatcher.get(watcher) ?? []) this.remove(path, watcher);
    this.pathsByWatcher.delete(watcher);
  }

  /**
   * The watchers that an event on a path notifies: those on the path itself, then those with a recursive watch on an
   * ancestor, up to the root. Zoowalk only: the watchers of one path are in registration order.
   * @returns a new set, which later changes to the watches do not affect
   * @apache server.watch.PathParentIterator
   * @lab 02.3
   */
  watchersOf(path: string): Set<Watcher> {
    const watchers = new Set(this.watchTable.get(path)?.keys());
    if (this.recursiveCount === 0) return watchers;
    for (let ancestor = path; ancestor !== '/';) {
      ancestor = parentPath(ancestor);
      for (const [watcher, modes] of this.watchTable.get(ancestor) ?? []) {
        if (recursiveBit(modes) === 1) watchers.add(watcher);
      }
    }
    return watchers;
  }

  /**
   * Fires an event on a path: notifies each matching watcher once, and removes the one-shot watches on the path.
   * @param suppress watchers that were already notified of this event. They only lose their one-shot watches.
   * @returns all watchers that the event matched, including suppressed ones
   * @apache server.watch.WatchManager#triggerWatch
   * @lab 02.4
   */
  trigger(
    path: string,
    type: EventType,
    zxid: Zxid,
    acl: readonly ACL[] | null,
    suppress: ReadonlySet<Watcher> = NO_WATCHERS,
  ): ReadonlySet<Watcher> {
    // This runs for every change to the tree, so allocate nothing if no watch can match.
    if (this.isEmpty || (this.recursiveCount === 0 && !this.watchTable.has(path))) return NO_WATCHERS;
    const watchers = this.watchersOf(path);
    for (const watcher of watchers) {
      // Remove before notifying, so that a watch that the watcher sets in response stays for the next event.
      this.remove(path, watcher, WatchMode.standard);
      if (!suppress.has(watcher)) watcher.process(type, path, zxid, acl);
    }
    return watchers;
  }

  get isEmpty(): boolean {
    return this.watchTable.size === 0;
  }

  /** The number of (watcher, path) pairs, regardless of mode. */
  get watchCount(): number {
    let count = 0;
    for (const paths of this.pathsByWatcher.values()) count += paths.size;
    return count;
  }

  get pathCount(): number {
    return this.watchTable.size;
  }

  /** The number of watchers with at least one watch. */
  get watcherCount(): number {
    let count = 0;
    for (const paths of this.pathsByWatcher.values()) if (paths.size > 0) count++;
    return count;
  }

  /** The paths on which a watcher has watches, for the server's memory budget. */
  budgetedPathsOf(watcher: Watcher): ReadonlySet<string> | undefined {
    return this.pathsByWatcher.get(watcher);
  }

  /** Every watched path with its watchers, for diagnostics. */
  entries(): Iterable<[path: string, watchers: ReadonlyMap<Watcher, number>]> {
    return this.watchTable;
  }

  /** @lab 02.1 helper */
  private modesOf(path: string, watcher: Watcher): number {
    return this.watchTable.get(path)?.get(watcher) ?? 0;
  }

  /**
   * All changes to the tables go through here, which keeps them consistent.
   *
   * @lab 02.1 helper
   */
  private setModes(path: string, watcher: Watcher, before: number, after: number): void {
    this.recursiveCount += recursiveBit(after) - recursiveBit(before);
    if (before === 0) this.addEntry(path, watcher, after);
    else if (after === 0) this.removeEntry(path, watcher);
    else this.watchTable.get(path)?.set(watcher, after);
  }

  /** @lab 02.1 helper */
  private addEntry(path: string, watcher: Watcher, modes: number): void {
    const watchers = this.watchTable.get(path);
    if (watchers) watchers.set(watcher, modes);
    else this.watchTable.set(path, new Map([[watcher, modes]]));
    const paths = this.pathsByWatcher.get(watcher);
    if (paths) paths.add(path);
    else this.pathsByWatcher.set(watcher, new PathSet([path]));
  }

  /** @lab 02.1 helper */
  private removeEntry(path: string, watcher: Watcher): void {
    const watchers = this.watchTable.get(path);
    if (watchers?.delete(watcher) && watchers.size === 0) this.watchTable.delete(path);
    // Keep the set until the connection closes, because a notified client usually sets the watch again immediately.
    this.pathsByWatcher.get(watcher)?.delete(path);
  }
}

/** @lab 02.1 helper */
const recursiveBit = (modes: number): number => ((modes & WatchMode.recursive) === 0 ? 0 : 1);

/** The watch types used by checkWatches and removeWatches. */
export const WatcherType = { children: 1, data: 2, any: 3, persistent: 4, persistentRecursive: 5 } as const;
export type WatcherType = (typeof WatcherType)[keyof typeof WatcherType];

/**
 * A tree's data and child watches, and the mapping from tree changes to events.
 *
 * @apache server.DataTree
 */
export class TreeWatches implements TreeListener {
  readonly data = new WatchManager();
  readonly children = new WatchManager();

  /**
   * Registers a persistent watch. It goes into both sets, because it fires for the node and for its list of children.
   *
   * @apache server.DataTree#addWatch
   * @lab 02.5
   */
  addPersistent(path: string, watcher: Watcher): void {
    this.data.add(path, watcher, WatchMode.persistent);
    this.children.add(path, watcher, WatchMode.persistent);
  }

  /**
   * Registers a recursive watch. It is only a data watch: it reports the creation or deletion of each descendant, which
   * makes NodeChildrenChanged redundant.
   *
   * @apache server.DataTree#addWatch
   * @lab 02.5
   */
  addRecursive(path: string, watcher: Watcher): void {
    this.data.add(path, watcher, WatchMode.recursive);
  }

  contains(path: string, type: WatcherType, watcher: Watcher): boolean {
    switch (type) {
      case WatcherType.children:
        return this.children.contains(path, watcher, WatchMode.standard);
      case WatcherType.any:
        return this.children.contains(path, watcher) || this.data.contains(path, watcher);
      default:
        return this.data.contains(path, watcher, dataModes[type]);
    }
  }

  /** @returns false if there was no such watch */
  remove(path: string, type: WatcherType, watcher: Watcher): boolean {
    switch (type) {
      case WatcherType.children:
        return this.children.remove(path, watcher, WatchMode.standard);
      case WatcherType.any: {
        const removed = this.children.remove(path, watcher);
        return this.data.remove(path, watcher) || removed;
      }
      default:
        if (type === WatcherType.persistent) this.children.remove(path, watcher, WatchMode.persistent);
        return this.data.remove(path, watcher, dataModes[type]);
    }
  }

  removeWatcher(watcher: Watcher): void {
    this.data.removeWatcher(watcher);
    this.children.removeWatcher(watcher);
  }

  /**
   * Fires NodeCreated on the path, then NodeChildrenChanged on its parent. Each event carries the ACL of the node that
   * it names, which decides who may receive it.
   *
   * @lab 02.5
   */
  nodeCreated(path: string, zxid: Zxid, acl: ACL[] | null, parentAcl: ACL[] | null): void {
    this.data.trigger(path, EventType.NodeCreated, zxid, acl);
    this.children.trigger(parentPath(path), EventType.NodeChildrenChanged, zxid, parentAcl);
  }

  /**
   * Fires NodeDeleted on the path, then NodeChildrenChanged on its parent. NodeDeleted goes to both the data watches
   * and the child watches, but only once to a watcher that has both.
   *
   * @lab 02.5
   */
  nodeDeleted(path: string, zxid: Zxid, acl: ACL[] | null, parentAcl: ACL[] | null): void {
    const notified = this.data.trigger(path, EventType.NodeDeleted, zxid, acl);
    this.children.trigger(path, EventType.NodeDeleted, zxid, acl, notified);
    this.children.trigger(parentPath(path), EventType.NodeChildrenChanged, zxid, parentAcl);
  }

  /**
   * Fires NodeDataChanged on the path. The parent's list of children is unchanged, so no child watch fires.
   *
   * @lab 02.5
   */
  dataChanged(path: string, zxid: Zxid, acl: ACL[] | null): void {
    this.data.trigger(path, EventType.NodeDataChanged, zxid, acl);
  }
}

const dataModes = {
  [WatcherType.data]: WatchMode.standard,
  [WatcherType.persistent]: WatchMode.persistent,
  [WatcherType.persistentRecursive]: WatchMode.recursive,
} as const;
