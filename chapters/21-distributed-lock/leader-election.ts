/**
 * One of several programs leads, and when it is gone, the next one does: a lock that is meant to be kept. Programs with
 * Curator's LeaderLatch take part in the same election.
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
 * An election in which several programs take part, so that one of them leads.
 * @example
 * ```ts
 * const election = new LeaderElection(client, '/scheduler', 'host-7');
 * for (;;) {
 *   await using leadership = await election.lead();
 *   await schedule(leadership.signal); // until it is aborted: then somebody else may lead
 * }
 * ```
 */
export class LeaderElection {
  private readonly client: ZooKeeper;
  private readonly lockSpec: LockSpec;

  /**
   * @param path the directory of the candidates; it is created when it is needed
   * @param name what the others call this one
   * @throws {InvalidArgumentError}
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
   * Stands as a candidate, and waits until it leads.
   * @returns the leadership, which ends when it is released, or may be lost
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
   */
  async lead(limits: CallOptions = {}): Promise<HeldLock> {
    checkOptions('the options of lead', limits, CALL_OPTIONS);
    return acquireHeldLock(this.client, this.lockSpec, 'lead', limits);
  }

  /** The names of all candidates. The first one leads, or is about to; each of the others follows the one before it. */
  async candidates(limits?: CallOptions): Promise<string[]> {
    const { client, lockSpec } = this;
    const { children } = await client.getChildren(lockSpec.directory, limits).catch(defaultIfNoNode({ children: [] }));
    const reads = sortBySequence(children, [LOCK_NAME]).map((child) =>
      client.getData(makePath(lockSpec.directory, child), limits).catch(defaultIfNoNode(null)),
    );
    // Who has gone meanwhile is left out.
    return (await Promise.all(reads)).flatMap((read) => (read ? [String(read.data ?? '')] : []));
  }
}

/** What stands for a node that is not there. */
const defaultIfNoNode =
  <T>(fallback: T) =>
  (error: unknown): T => {
    if (hasErrorCode(error, ErrorCode.NoNode)) return fallback;
    throw error;
  };
