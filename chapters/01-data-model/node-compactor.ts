/**
 * Keeps the slabs of a tree (`Slab`) proportional to its live data. Every setData and every delete leaves a dead
 * record in a slab, and one live node is enough to keep the whole slab in memory.
 *
 * The compactor cycles through the tree and moves each node that it finds in a sparse slab. The writes that create the
 * garbage pay for the walk, a few hundred nodes at a time, so there is no timer and no long pause.
 *
 * Invariant: a slab that the walk has passed was at least half live at that time. The slabs therefore hold at most twice the
 * live bytes, plus twice the garbage of one cycle, which is `GARBAGE_BYTES_PER_VISIT` per node.
 */
import type { DataNode } from '#01-data-model/data-node.js';
import type { Cursor, PathMap } from '#01-data-model/path-map.js';

/** About half of the smallest record, so the walk advances faster than a workload of creates and deletes extends it. */
const GARBAGE_BYTES_PER_VISIT = 32;
const VISITS_PER_STEP = 256;
const GARBAGE_BYTES_PER_STEP = GARBAGE_BYTES_PER_VISIT * VISITS_PER_STEP;

export class NodeCompactor {
  private readonly nodes: PathMap<DataNode>;
  private cursor: Cursor | null = null;
  private garbageBytes = 0;

  constructor(nodes: PathMap<DataNode>) {
    this.nodes = nodes;
  }

  /** Call this before a node's data is replaced. */
  beforeDataReplaced(node: DataNode): void {
    this.addGarbage(node.recordBytes);
  }

  /** Call this after a node has been removed from the map. */
  onNodeRemoved(node: DataNode): void {
    node.release();
    this.addGarbage(node.recordBytes);
  }

  private addGarbage(bytes: number): void {
    this.garbageBytes += bytes;
    if (this.garbageBytes < GARBAGE_BYTES_PER_STEP) return;
    this.garbageBytes -= GARBAGE_BYTES_PER_STEP;
    this.step();
  }

  private step(): void {
    this.cursor ??= this.nodes.openCursor();
    for (let visits = 0; visits < VISITS_PER_STEP; visits++) {
      const node = this.nodes.next(this.cursor);
      if (node === undefined) {
        this.nodes.closeCursor(this.cursor);
        this.cursor = null;
        return;
      }
      node.relocateIfSparse();
    }
  }
}
