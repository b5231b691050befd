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
import { inOrder, type Line, lastBefore, numberOf, pathIn, takeTurn } from '#21-distributed-lock/lock-internals.js';
import { withinLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { aText, wholeNumber } from '#runtime/option-validation.js';

const TURN = 'lock-';
const LEASE = 'lease-';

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
  private readonly turns: Line;
  private readonly leases: Line;

  /**
   * @param path the directory of it all; it is created when it is needed
   * @param count how many may have it; all programs must say the same
   * @param holder what stands in the nodes of this one, for people who look
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, count: number, holder = '') {
    checkArgument('count', count, wholeNumber(1, Number.MAX_SAFE_INTEGER));
    checkArgument('holder', holder, aText);
    this.client = client;
    this.path = checkedPath(path);
    this.turns = {
      directory: pathIn(path, 'locks'),
      name: TURN,
      data: holder,
      blocker: (names, own) => lastBefore(numberOf(own, TURN), names, [TURN]),
    };
    this.leases = {
      directory: pathIn(path, 'leases'),
      name: LEASE,
      data: holder,
      isMovedByAll: true,
      blocker: (names, own) => {
        const leases = inOrder(names, [LEASE]);
        return leases[leases.indexOf(own) - count] ?? null;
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
    return withinLimits(this.client, { operation: 'acquire', path: this.path }, limits, async (signal) => {
      const turn = await takeTurn(this.client, this.turns, signal);
      try {
        return new HeldLock(await takeTurn(this.client, this.leases, signal));
      } finally {
        turn.leaveSoon();
      }
    });
  }
}
