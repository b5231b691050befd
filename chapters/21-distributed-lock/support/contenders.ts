/** What the lock recipes add to the queue of contenders: giving up at a deadline, and listing the contenders. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { WatchOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import {
  acquireLock,
  findPredecessor,
  type LockNode,
  type LockSpec,
  makePath,
  sequenceNumberOf,
  sortBySequence,
} from '#21-distributed-lock/lock-internals.js';
import { clientView, withoutContainers } from '#21-distributed-lock/support/client-view.js';
import { untilDeadline, type WaitLimits } from '#21-distributed-lock/support/deadline.js';
import type { LockOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';

/** The lock names of kazoo's `Lock` and `WriteLock`, and of its `ReadLock`. */
export const KAZOO_LOCK_NAME = '__lock__';
export const KAZOO_READ_LOCK_NAME = '__rlock__';

export interface ContenderSpec extends LockSpec {
  /** Whether to create persistent directories instead of containers. kazoo fails if its lock's directory disappears. */
  readonly keepsDirectory: boolean;
  /** The directory's parent, if that belongs to the recipe too, and may disappear with it. */
  readonly root?: string;
}

/**
 * Describes a contender that waits for all earlier contenders with certain lock names.
 * @param blockers those lock names
 */
export function fifoSpec(
  directory: string,
  name: string,
  blockers: readonly string[],
  { holder = '', format }: LockOptions,
): ContenderSpec {
  return {
    directory,
    name,
    data: holder,
    keepsDirectory: format === 'kazoo',
    blocker: (names, ownName) => findPredecessor(sequenceNumberOf(ownName, name), names, blockers),
  };
}

/**
 * Like `acquireLock`, but leaves no watch behind except the one on the holder's own node.
 * @returns null if the lock is still taken at the deadline. The contender then leaves the queue.
 */
export async function contend(session: ZooKeeper, spec: ContenderSpec, limits: WaitLimits): Promise<LockNode | null> {
  const childWatchers = new Set<Watcher>();
  const guarded = withoutStrayWatches(spec.keepsDirectory ? withoutContainers(session) : session);
  const view = clientView(guarded, {
    ensurePath: async (path, options) => {
      if (spec.root) await guarded.ensurePath(spec.root, options);
      await guarded.ensurePath(path, options);
    },
    getChildren: (path, options) => {
      if (typeof options?.watch === 'function') childWatchers.add(options.watch);
      return guarded.getChildren(path, options);
    },
    // A client that is closing refuses requests before its status is `lost`. The node is deleted with its session.
    delete: (path, version, limits) =>
      session.delete(path, version, limits).catch((error: unknown) => {
        if (!hasErrorCode(error, ErrorCode.SessionExpired)) throw error;
      }),
  });
  try {
    return await acquireByDeadline(view, spec, limits);
  } finally {
    for (const watch of childWatchers) removeWatch(session, spec.directory, watch);
  }
}

/**
 * Returns a view that removes the watches that a contender cannot remove itself: one set by a read that was aborted in
 * flight, and one that `exists` sets on a contender's node that is gone and will never be created again.
 */
export function withoutStrayWatches(session: ZooKeeper): ZooKeeper {
  const view = guardedViews.get(session) ?? createGuardedView(session);
  guardedViews.set(session, view);
  return view;
}

/** Contenders inherit from these views, and a new prototype for each would defeat V8's inline caches in the whole client. */
const guardedViews = new WeakMap<ZooKeeper, ZooKeeper>();

function createGuardedView(session: ZooKeeper): ZooKeeper {
  const guard =
    <T>(read: (path: string, options?: WatchOptions) => Promise<T>) =>
    async (path: string, options?: WatchOptions): Promise<T> => {
      const { watch, signal } = options ?? {};
      if (typeof watch !== 'function' || !signal) return read(path, options);
      signal.throwIfAborted();
      // The client registers a watch, and so can remove it, only if the read runs to completion.
      const reply = read(path, { watch }).then((result) => {
        if (result === null || signal.aborted) removeWatch(session, path, watch);
        return result;
      });
      return abortable(reply, signal);
    };
  return clientView(session, {
    exists: guard((path, options) => session.exists(path, options)),
    getData: guard((path, options) => session.getData(path, options)),
    getChildren: guard((path, options) => session.getChildren(path, options)),
  });
}

/** Lists a directory. A missing one counts as empty. */
export async function listChildren(session: ZooKeeper, directory: string, signal: AbortSignal): Promise<string[]> {
  const list = () => session.getChildren(directory, { signal });
  return (await withRetry(session, list, signal).catch(ignoreNoNode))?.children ?? [];
}

/** Returns the data of the given children as text, skipping those that have been deleted since they were listed. */
export async function readHolders(
  session: ZooKeeper,
  directory: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  // One abort listener for all reads, however long the queue is.
  const read = (name: string) => session.getData(makePath(directory, name)).catch(ignoreNoNode);
  const nodes = await withRetry(session, () => abortable(Promise.all(names.map(read)), signal), signal);
  return nodes.flatMap((node) => (node ? [String(node.data ?? '')] : []));
}

/** Returns the data of all contenders with one of `lockNames`, in queue order. */
export async function readContenders(
  session: ZooKeeper,
  directory: string,
  lockNames: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const names = sortBySequence(await listChildren(session, directory, signal), lockNames);
  return readHolders(session, directory, names, signal);
}

async function acquireByDeadline(session: ZooKeeper, spec: LockSpec, limits: WaitLimits): Promise<LockNode | null> {
  const { deadline } = limits;
  let isTooLate = false;
  const lockNode = await untilDeadline(limits, (signal, onBlocked) => {
    const blocker: LockSpec['blocker'] = (names, ownName) => {
      const name = spec.blocker(names, ownName);
      isTooLate = name !== null && deadline.aborted;
      if (name === null || isTooLate) return null;
      onBlocked();
      return name;
    };
    const watchesAllChildren = spec.watchesAllChildren === true && !deadline.aborted;
    return acquireLock(session, { ...spec, watchesAllChildren, blocker }, signal);
  });
  if (!lockNode || !isTooLate) return lockNode;
  // Wait for the deletion, so that this node cannot make a later attempt fail.
  await abortable(lockNode.release(), limits.signal);
  return null;
}

/** This fails harmlessly if the watch has already fired. */
export function removeWatch(session: ZooKeeper, path: string, watch: Watcher): void {
  session.removeWatches(path, { watch, local: true }).catch(() => {});
}
