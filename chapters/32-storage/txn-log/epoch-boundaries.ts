/**
 * Remembers which zxid preceded the first transaction of each epoch that a tree has applied. Log files cannot tell:
 * Apache's server keeps its old log after a SNAP, so two adjacent entries may have the end of an epoch, or whole epochs,
 * missing between them.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { lowerInt } from '#runtime/long-halves.js';
import { threshold } from '#runtime/threshold.js';

/** A learner that has missed more epochs than this receives a snapshot. */
const MAX_BOUNDARIES = 1000;

/** Keyed by tree, so that the record ends with its tree at a TRUNC, a SNAP or a restore. */
const boundariesByTree = new WeakMap<DataTree, Map<Zxid, Zxid>>();

/** Call before applying the transaction `next`. */
export function recordEpochBoundary(tree: DataTree, next: Zxid): void {
  if (lowerInt(next) !== 1 || next <= tree.lastProcessedZxid) return;
  const boundaries = boundariesByTree.get(tree) ?? new Map<Zxid, Zxid>();
  boundariesByTree.set(tree, boundaries.set(next, tree.lastProcessedZxid));
  if (boundaries.size > threshold(MAX_BOUNDARIES)) boundaries.delete(boundaries.keys().next().value as Zxid);
}

/** Maps the first zxid of an epoch to the zxid before it. */
export const epochBoundariesOf = (tree: DataTree): ReadonlyMap<Zxid, Zxid> => boundariesByTree.get(tree) ?? new Map();
