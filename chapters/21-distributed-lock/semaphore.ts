/**
 * A lock that a certain number may have at a time. Programs with Curator share it:
 *
 *     /printers/locks    who has the first place here may look for a free lease
 *     /printers/leases   one node for each that is taken, and one for who waits for the next
 *
 * So only one waits for the leases, and one that is returned wakes nobody else.
 *
 * @apache curator.InterProcessSemaphoreV2
 */

import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { HeldLock } from '#21-distributed-lock/held-lock.js';
import {
  acquireLock,
  findPredecessor,
  type LockSpec,
  makePath,
  sequenceNumberOf,
  sortBySequence,
} from '#21-distributed-lock/lock-internals.js';
import { runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { aString, integerInRange } from '#runtime/option-validation.js';

const LOCK_NAME = 'lock-';
const LEASE_NAME = 'lease-';

/**
 * A lock that a certain number may have at a time.
 * @example
 * ```ts
 * const printers = new Semaphore(client, '/printers', 3);
 * await using lease = await printers.acquire({ timeoutMs: 60_000 });
 * await print(page, lease.signal);
 * ```
 */
export class Semaphore {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly mutexSpec: LockSpec;
  private readonly leases: LockSpec;

  /**
   * @param path the directory of it all; it is created when it is needed
   * @param count how many may have it; all programs must say the same
   * @param holder what stands in the nodes of this one, for people who look
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, count: number, holder = '') {
    checkArgument('count', count, integerInRange(1, Number.MAX_SAFE_INTEGER));
    checkArgument('holder', holder, aString);
    this.client = client;
    this.path = checkedPath(path);
    this.mutexSpec = {
      directory: makePath(path, 'locks'),
      name: LOCK_NAME,
      data: holder,
      blocker: (names, ownName) => findPredecessor(sequenceNumberOf(ownName, LOCK_NAME), names, [LOCK_NAME]),
    };
    this.leases = {
      directory: makePath(path, 'leases'),
      name: LEASE_NAME,
      data: holder,
      watchesAllChildren: true,
      blocker: (names, ownName) => {
        const leases = sortBySequence(names, [LEASE_NAME]);
        return leases[leases.indexOf(ownName) - count] ?? null;
      },
    };
  }

  /**
   * Waits until there is a free lease. Those who wait get one in the order in which they came.
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
   */
  async acquire(limits: CallOptions = {}): Promise<HeldLock> {
    checkOptions('the options of acquire', limits, CALL_OPTIONS);
    return runWithLimits(this.client, { operation: 'acquire', path: this.path }, limits, async (signal) => {
      const mutexNode = await acquireLock(this.client, this.mutexSpec, signal);
      try {
        return new HeldLock(await acquireLock(this.client, this.leases, signal));
      } finally {
        mutexNode.releaseInBackground();
      }
    });
  }
}
