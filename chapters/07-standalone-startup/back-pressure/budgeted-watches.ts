/**
 * Zoowalk only: the server's watches as the `MemoryBudget` needs them. A watch on an existing znode shares the tree's copy of
 * its path. Sizes are estimates for V8 on 64 bits.
 *
 * A learner's watch manager may lack `pathsOf`, or use a plain `Set`. Only its watched paths are counted then.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { TreeWatches, type Watcher, WatchManager } from '#02-watch/watch-manager.js';

const WATCH_BYTES = 100;
const WATCHED_PATH_BYTES = 190;
/** One request can add 100,000 watches, and one connection can leave millions behind. */
const SLICE_WATCHES = 1000;

export class BudgetedWatches extends TreeWatches {
  override readonly data: BudgetedManager;
  override readonly children: BudgetedManager;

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
    return this.data.bytesOf(watcher) + this.children.bytesOf(watcher);
  }

  /** `removeWatcher`, in steps. */
  *removeInSlices(watcher: Watcher): Generator<void> {
    let count = 0;
    for (const manager of [this.data, this.children]) {
      for (const path of manager.pathsOf?.(watcher) ?? []) {
        manager.remove(path, watcher);
        if (++count % SLICE_WATCHES === 0) yield;
      }
    }
    this.removeWatcher(watcher);
  }
}

class BudgetedManager extends WatchManager {
  private readonly tree: DataTree;
  private readonly onGrowth: (watcher: Watcher) => void;
  private readonly isInTree = (path: string): boolean => this.tree.get(path) !== undefined;
  private addedCount = 0;

  constructor(tree: DataTree, onGrowth: (watcher: Watcher) => void) {
    super();
    this.tree = tree;
    this.onGrowth = onGrowth;
  }

  override add(path: string, watcher: Watcher & { readonly isClosed?: boolean }, mode?: number): void {
    if (watcher.isClosed) return;
    // The root is also stored under "".
    super.add(path && (this.tree.get(path)?.path ?? path), watcher, mode);
    if (++this.addedCount % SLICE_WATCHES === 0) this.onGrowth(watcher);
  }

  bytesOf(watcher: Watcher): number {
    const paths = this.pathsOf?.(watcher);
    if (!(paths instanceof PathSet)) return 0;
    paths.isShared = this.isInTree;
    // The table of watched paths may have its own copy of each.
    return WATCH_BYTES * paths.size + 2 * paths.sizeBytes;
  }
}
