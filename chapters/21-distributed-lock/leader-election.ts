/**
 * The leader election recipe: a lock that the leader holds for as long as it can. When the leader resigns or fails, the
 * next candidate takes over. Interoperates with Curator's LeaderLatch.
 *
 * @apache curator.LeaderLatch
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import { acquireHeldLock, type HeldLock } from '#21-distributed-lock/held-lock.js';
import {
  findPredecessor,
  type LockSpec,
  makePath,
  sequenceNumberOf,
  sortBySequence,
} from '#21-distributed-lock/lock-internals.js';
import { aString } from '#runtime/option-validation.js';

const LOCK_NAME = 'latch-';

/**
 * Elects one leader among the processes that use the same path. Candidates become leader in the order in which they
 * joined.
 * @example
 * ```ts
 * const election = new LeaderElection(client, '/scheduler', 'host-7');
 * for (;;) {
 *   await using leadership = await election.lead();
 *   await schedule(leadership.signal); // aborted when another candidate may be the leader
 * }
 * ```
 */
export class LeaderElection {
  private readonly client: ZooKeeper;
  private readonly lockSpec: LockSpec;

  /**
   * @param path the parent of the candidate nodes, created on demand
   * @param name identifies this candidate in `LeaderElection.candidates`
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, name = '') {
    checkArgument('name', name, aString);
    this.client = client;
    this.lockSpec = {
      directory: checkedPath(path),
      name: LOCK_NAME,
      data: name,
      blocker: (names, ownName) => findPredecessor(sequenceNumberOf(ownName, LOCK_NAME), names, [LOCK_NAME]),
    };
  }

  /**
   * Joins the election and waits until this candidate is the leader. If the call fails, the candidate is withdrawn.
   * @returns the leadership as a lock. Release it to resign. Stop acting as the leader once its `signal` is aborted.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  async lead(limits: CallOptions = {}): Promise<HeldLock> {
    checkOptions('the options of lead', limits, CALL_OPTIONS);
    return acquireHeldLock(this.client, this.lockSpec, 'lead', limits);
  }

  /** Returns the names of all candidates in order of succession. The first is the leader, or is about to become it. */
  async candidates(limits?: CallOptions): Promise<string[]> {
    const { client, lockSpec } = this;
    const { children } = await client.getChildren(lockSpec.directory, limits).catch(defaultIfNoNode({ children: [] }));
    const reads = sortBySequence(children, [LOCK_NAME]).map((child) =>
      client.getData(makePath(lockSpec.directory, child), limits).catch(defaultIfNoNode(null)),
    );
    // Skip candidates that left after the listing.
    return (await Promise.all(reads)).flatMap((read) => (read ? [String(read.data ?? '')] : []));
  }
}

/** Returns a rejection handler that turns NoNode into `fallback`. */
const defaultIfNoNode =
  <T>(fallback: T) =>
  (error: unknown): T => {
    if (hasErrorCode(error, ErrorCode.NoNode)) return fallback;
    throw error;
  };
