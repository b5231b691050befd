/**
 * Zoowalk only: the server's watches as the `MemoryBudget` needs them. A watch shares the copy of its path that another
 * watch or the tree has. Sizes are estimates for V8 on 64 bits.
 *
 * A learner's watch manager may use a plain `Set`, and only its watched paths are counted then. It may also have members
 * of any name, so the subclasses have only `#` fields.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { PathMap } from '#01-data-model/path-map.js';
import { TreeWatches, type Watcher, WatchManager, WatchMode } from '#02-watch/watch-manager.js';

const WATCH_BYTES = 85;
const WATCHED_PATH_BYTES = 150;
/** One request can add 100,000 watches, and one connection can leave millions behind. */
const SLICE_WATCHES = 1000;

export class BudgetedWatches extends TreeWatches {
  override readonly data: WatchManager;
  override readonly children: WatchManager;

  /** @param onGrowth called now and then while a watcher adds watches */
  constructor(tree: DataTree, onGrowth: (watcher: Watcher) => void) {
    super();
    this.data = new BudgetedManager(tree, onGrowth);
    this.children = new BudgetedManager(tree, onGrowth);
  }

  /** The memory of the tables of watched paths, which belongs to no single watcher. */
  get tableBytes(): number {
    return WATCHED_PATH_BYTES * (this.data.pathCount + this.children.pathCount);
  }

  bytesOf(watcher: Watcher): number {
    return bytesIn(this.data.budgetedPathsOf(watcher)) + bytesIn(this.children.budgetedPathsOf(watcher));
  }

  /** `removeWatcher`, in steps. It gets the last slice, which for most watchers is the only one. */
  *removeInSlices(watcher: Watcher): Generator<void> {
    let count = 0;
    for (const manager of [this.data, this.children]) {
      const paths = manager.budgetedPathsOf(watcher) ?? new Set();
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
  readonly #onGrowth: (watcher: Watcher) => void;
  #addedCount = 0;

  constructor(tree: DataTree, onGrowth: (watcher: Watcher) => void) {
    super();
    this.#tree = tree;
    this.#onGrowth = onGrowth;
  }

  override add(
    path: string,
    watcher: Watcher & { readonly isClosed?: boolean },
    mode: number = WatchMode.standard,
  ): void {
    if (watcher.isClosed) return;
    // The root is also stored under "".
    const treePath = path && this.#tree.get(path)?.path;
    super.add(keyIn(this.entries(), path) ?? treePath ?? path, watcher, mode);
    // Only a one-shot watch ends with its znode.
    const paths = treePath === undefined || mode !== WatchMode.standard ? this.budgetedPathsOf(watcher) : undefined;
    if (paths instanceof PathSet) paths.countBytes(path);
    if (++this.#addedCount % SLICE_WATCHES === 0) this.#onGrowth(watcher);
  }
}

const keyIn = (table: object, path: string): string | undefined =>
  table instanceof PathMap ? table.keyOf(path) : undefined;

const bytesIn = (paths: ReadonlySet<string> | undefined): number =>
  paths instanceof PathSet ? WATCH_BYTES * paths.size + paths.sizeBytes : 0;
