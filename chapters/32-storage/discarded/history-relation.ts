/**
 * Estimates whether one tree is a later state of another. Zxids alone are not enough, because an ensemble that restarts
 * from empty disks reuses them. Node stats are: a zxid and its timestamp together identify a transaction, and creates
 * and deletes leave traces in the parent.
 *
 * The result only determines how long discarded files are kept, so a wrong one never changes what a server serves.
 */
import type { Clock } from '#00-introduction/world.js';
import type { DataNode } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { CONFIG_PATH, isReservedPath } from '#01-data-model/znode/reserved-paths.js';
import { threshold } from '#runtime/threshold.js';

export type HistoryRelation =
  /** The new tree accounts for everything in the old one: this server had only fallen behind. */
  | 'superseded'
  /** The old tree has changes that the new one lacks, or that cannot be ruled out. */
  | 'diverged'
  /** The old tree has changes that the new one lacks, and the two have no znode in common. */
  | 'unrelated';

const NODES_PER_SLICE = 20_000;

/** Yields between slices of a large tree. Neither tree may change meanwhile. */
export async function compareHistories(old: DataTree, next: DataTree, clock: Clock): Promise<HistoryRelation> {
  let hasUserNodes = false;
  let hasCommonNode = false;
  let hasLostChange = false;
  const nodes = old.walk();
  try {
    for (let count = 1, node = nodes.next(); node !== undefined; count++, node = nodes.next()) {
      // Each server writes this node for itself, without a transaction.
      if (node.path === CONFIG_PATH) continue;
      const successor = successorOf(node, next);
      if (!isReservedPath(node.path)) {
        hasUserNodes = true;
        hasCommonNode ||= successor !== undefined;
      }
      hasLostChange ||= successor ? !isLaterState(node, successor, old, next) : !mayBeDeleted(node, old, next);
      if (hasCommonNode && hasLostChange) break;
      if (count % threshold(NODES_PER_SLICE) === 0) await new Promise<void>((resolve) => clock.schedule(0, resolve));
    }
  } finally {
    nodes.end();
  }
  if (hasCommonNode || !hasUserNodes) return hasLostChange ? 'diverged' : 'superseded';
  return hasLostChange ? 'unrelated' : 'diverged';
}

/** The node at the same path in the other tree, if the same transaction created both. */
function successorOf(node: DataNode, next: DataTree): DataNode | undefined {
  const other = next.get(node.path);
  return other?.czxid === node.czxid && other.ctime === node.ctime ? other : undefined;
}

function isLaterState(node: DataNode, successor: DataNode, old: DataTree, next: DataTree): boolean {
  const hasSameData = successor.mzxid === node.mzxid && successor.mtime === node.mtime;
  const hasLaterData = successor.mzxid > old.lastProcessedZxid && successor.version > node.version;
  if (!(hasSameData || hasLaterData) || successor.aversion < node.aversion) return false;
  if (successor.pzxid <= old.lastProcessedZxid) return successor.pzxid === node.pzxid;
  if (node.cversion === 0) return true;
  // The stored cversion counts creates: those in the old tree, plus at least one for each newer child.
  const prefix = node.path === '/' ? '/' : `${node.path}/`;
  const newer = successor.children.filter((name) => next.require(prefix + name).czxid > old.lastProcessedZxid);
  return successor.cversion >= node.cversion + newer.length;
}

/** A later delete sets the parent's pzxid. If the parent is gone too, its own check covers this node. */
function mayBeDeleted(node: DataNode, old: DataTree, next: DataTree): boolean {
  const parent = successorOf(old.require(parentPath(node.path)), next);
  return parent === undefined || parent.pzxid > old.lastProcessedZxid;
}
