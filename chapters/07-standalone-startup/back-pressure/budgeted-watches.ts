/**
 * Zoowalk only: the server's watches as the `MemoryBudget` and the `EventLimit` need them. A one-shot watch on an existing
 * znode shares the tree's copy of its path. Sizes are estimates for V8 on 64 bits.
 *
 * A learner's watch manager may lack `budgetedPathsOf`, or use a plain `Set`. Only its watched paths are counted then. It
 * may also have members of any name, so the subclass has only `#` fields.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { PathMap } from '#01-data-model/path-map.js';
import { TreeWatches, type Watcher, WatchManager, WatchMode } from '#02-watch/watch-manager.js';
import type { EventLimit } from '#07-standalone-startup/back-pressure/event-limit.js';

const WATCH_BYTES = 100;
const WATCHED_PATH_BYTES = 190;
/** One request can add 100,000 watches, and one connection can leave millions behind. */
const SLICE_WATCHES = 1000;

export class BudgetedWatches extends TreeWatches {
  override readonly data: WatchManager;
  override readonly children: WatchManager;

  /** @param onGrowth called now and then while a watcher adds watches */
  constructor(tree: DataTree, events: EventLimit, onGrowth: (watcher: Watcher) => void) {
    super();
    this.data = new BudgetedManager(tree, events, onGrowth);
    this.children = new BudgetedManager(tree, events, onGrowth);
  }

  /** The memory of the tables of watched paths, which belongs to no single watcher. */
  get tableBytes(): number {
    return WATCHED_PATH_BYTES * (this.data.pathCount + this.children.pathCount);
  }

  bytesOf(watcher: Watcher): number {
    return bytesIn(pathsOf(this.data, watcher)) + bytesIn(pathsOf(this.children, watcher));
  }

  /** `removeWatcher`, in steps. It gets the last slice, which for most watchers is the only one. */
  *removeInSlices(watcher: Watcher): Generator<void> {
    let count = 0;
    for (const manager of [this.data, this.children]) {
      const paths = pathsOf(manager, watcher) ?? new Set();
      for (const path of paths) {
        if (paths.size <= SLICE_WATCHES) break;
        manager.remove(path, watcher);
        if (++count % SLICE_WATCHES === 0) yield;
      }
    }
    this.removeWatcher(watcher);
  }
}

class BudgetedManager extends WatchManager {
  readonly #tree: DataTree;
  readonly #events: EventLimit;
  readonly #onGrowth: (watcher: Watcher) => void;
  #addedCount = 0;
  #hasHadRecursive = false;

  constructor(tree: DataTree, events: EventLimit, onGrowth: (watcher: Watcher) => void) {
    super();
    this.#tree = tree;
    this.#events = events;
    this.#onGrowth = onGrowth;
  }

  override add(
    path: string,
    watcher: Watcher & { readonly isClosed?: boolean },
    mode: number = WatchMode.standard,
  ): void {
    if (watcher.isClosed) return;
    this.#hasHadRecursive ||= mode === WatchMode.recursive;
    // The root is also stored under "".
    const treePath = path && this.#tree.get(path)?.path;
    super.add(treePath ?? path, watcher, mode);
    // Only a one-shot watch ends with its znode.
    const paths = treePath === undefined || mode !== WatchMode.standard ? pathsOf(this, watcher) : undefined;
    if (paths instanceof PathSet) paths.countBytes(path);
    if (++this.#addedCount % SLICE_WATCHES === 0) this.#onGrowth(watcher);
  }

  override trigger(...event: Parameters<WatchManager['trigger']>): ReadonlySet<Watcher> {
    // Most changes concern no watcher, and reading the clock would slow them down.
    const table = this.entries();
    const isUnwatched = !this.#hasHadRecursive && table instanceof PathMap && !table.has(event[0]);
    if (this.isEmpty || isUnwatched) return super.trigger(...event);
    return this.#events.fire(this, event[0], () => super.trigger(...event));
  }
}

/** The table of watched paths may have its own copy of each. */
const bytesIn = (paths: ReadonlySet<string> | undefined): number =>
  paths instanceof PathSet ? WATCH_BYTES * paths.size + 2 * paths.sizeBytes : 0;

interface ReverseIndex {
  readonly isEmpty: boolean;
  budgetedPathsOf?(watcher: Watcher): ReadonlySet<string> | undefined;
}

const pathsOf = (manager: ReverseIndex, watcher: Watcher): ReadonlySet<string> | undefined =>
  manager.budgetedPathsOf?.(watcher);
