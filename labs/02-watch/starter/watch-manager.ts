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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Registers a watch. The watcher keeps its existing watches on this path: adding the same mode again has no effect,
   * and a different mode is held in addition. The cost must not depend on the number of other watches.
   * @param mode a single `WatchMode` bit
   * @apache server.watch.WatchManager#addWatch
   * @lab 02.1
   */
  add(path: string, watcher: Watcher, mode: number = WatchMode.standard): void {
    throw new Error('lab 02.1 is not written yet: WatchManager.add');
  }

  /**
   * Whether the watcher has a watch in any of these modes on exactly this path.
   * @param modes a mask of `WatchMode` bits
   * @apache server.watch.WatchManager#containsWatcher
   * @lab 02.1
   */
  contains(path: string, watcher: Watcher, modes: number = ANY_MODE): boolean {
    throw new Error('lab 02.1 is not written yet: WatchManager.contains');
  }

  /**
   * Removes the watcher's watches in these modes from a path. A path with no watchers left is dropped from the table.
   * @param modes a mask of `WatchMode` bits
   * @returns false if there was no such watch
   * @apache server.watch.WatchManager#removeWatcher
   * @lab 02.2
   */
  remove(path: string, watcher: Watcher, modes: number = ANY_MODE): boolean {
    throw new Error('lab 02.2 is not written yet: WatchManager.remove');
  }

  /**
   * Removes all watches of a closed connection, and drops every reference to it. The cost must depend on the number of
   * its own watches, not on those of other watchers.
   *
   * @apache server.watch.WatchManager#removeWatcher
   * @lab 02.2
   */
  removeWatcher(watcher: Watcher): void {
    throw new Error('lab 02.2 is not written yet: WatchManager.removeWatcher');
  }

  /**
   * The watchers that an event on a path notifies, each listed once. First come those with a watch of any mode on the
   * path itself, then those with a recursive watch on an ancestor, from the parent up to the root. The watchers of one
   * path are in registration order, and each keeps its position for as long as it has a watch of any mode there.
   * @returns a new set, which later changes to the watches do not affect
   * @apache server.watch.PathParentIterator
   * @lab 02.3
   */
  watchersOf(path: string): Set<Watcher> {
    throw new Error('lab 02.3 is not written yet: WatchManager.watchersOf');
  }

  /**
   * Fires an event on a path: notifies the watchers in the order of `watchersOf`, and removes the one-shot watches on
   * this path. A watcher may register a watch again while it is being notified, and that watch is for the next event.
   * This is called for every change to the tree, so its cost must not depend on the watches of unrelated paths. If the
   * path has no watch and no watch is recursive, it must not depend on those of its ancestors either.
   * @param suppress watchers that were already notified. They are not notified again, but their one-shot watches are
   * still removed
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
    throw new Error('lab 02.4 is not written yet: WatchManager.trigger');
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
}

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
   * Registers a persistent watch, which fires for changes to the node itself and to its list of children.
   *
   * @apache server.DataTree#addWatch
   * @lab 02.5
   */
  addPersistent(path: string, watcher: Watcher): void {
    throw new Error('lab 02.5 is not written yet: TreeWatches.addPersistent');
  }

  /**
   * Registers a recursive watch, which fires for changes to the node and to each of its descendants, but never with
   * NodeChildrenChanged.
   *
   * @apache server.DataTree#addWatch
   * @lab 02.5
   */
  addRecursive(path: string, watcher: Watcher): void {
    throw new Error('lab 02.5 is not written yet: TreeWatches.addRecursive');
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
   * Handles a create: fires NodeCreated for the data watches on the path, then NodeChildrenChanged for the child
   * watches on its parent. The path is never the root.
   * @param acl the new node's ACL, which determines who may receive events about it
   * @param parentAcl the parent's ACL, which determines who may receive events about its list of children
   * @lab 02.5
   */
  nodeCreated(path: string, zxid: Zxid, acl: ACL[] | null, parentAcl: ACL[] | null): void {
    throw new Error('lab 02.5 is not written yet: TreeWatches.nodeCreated');
  }

  /**
   * Handles a delete: fires NodeDeleted for the data watches on the path and then for its child watches, without
   * notifying any watcher twice. Then fires NodeChildrenChanged for the child watches on its parent.
   *
   * @lab 02.5
   */
  nodeDeleted(path: string, zxid: Zxid, acl: ACL[] | null, parentAcl: ACL[] | null): void {
    throw new Error('lab 02.5 is not written yet: TreeWatches.nodeDeleted');
  }

  /**
   * Handles a setData: fires NodeDataChanged for the data watches on the path.
   *
   * @lab 02.5
   */
  dataChanged(path: string, zxid: Zxid, acl: ACL[] | null): void {
    throw new Error('lab 02.5 is not written yet: TreeWatches.dataChanged');
  }
}

const dataModes = {
  [WatcherType.data]: WatchMode.standard,
  [WatcherType.persistent]: WatchMode.persistent,
  [WatcherType.persistentRecursive]: WatchMode.recursive,
} as const;
