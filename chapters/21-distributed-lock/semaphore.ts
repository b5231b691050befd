/**
 * The semaphore recipe: a lock with a fixed number of leases. Interoperates with Curator.
 *
 *     /printers/locks    a mutex; only its holder may request a lease
 *     /printers/leases   one node per granted lease, plus one for the next waiter
 *
 * The mutex ensures that only one client watches the leases, so returning a lease causes no herd effect.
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
 * A fair distributed counting semaphore: at most `count` leases are held at a time. A lease is a `HeldLock`.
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
   * @param path the root of the semaphore's nodes, created on demand
   * @param count the number of leases. All clients must use the same value.
   * @param holder stored in this contender's nodes, for diagnostics
   * @throws {InvalidArgumentError} if an argument is invalid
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
   * Waits for a free lease and acquires it. Leases are granted in FIFO order.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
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
