/**
 * The deletions that a client still owes for calls that have ended. A later call that cannot wait long would otherwise take
 * such a node for another client's, and report that a free lock is taken.
 */
import type { World } from '#00-introduction/world.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** All sessions of a client have one `World`. */
const cleanups = new WeakMap<World, Set<Promise<unknown>>>();

export function trackCleanup<T>({ world }: ZooKeeper, cleanup: Promise<T>): Promise<T> {
  const pending = cleanups.get(world) ?? new Set();
  cleanups.set(world, pending.add(cleanup));
  return cleanup.finally(() => pending.delete(cleanup));
}

/** Resolves once the client's earlier cleanups have settled. */
export const pendingCleanups = ({ world }: ZooKeeper): Promise<unknown> =>
  Promise.allSettled(cleanups.get(world) ?? []);
