/**
 * Numbers for orders, invoices and the like: short, and each only once. Programs with Curator's CachedAtomicLong take theirs
 * from the same node.
 *
 * @apache curator.CachedAtomicLong
 */

import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { IdBlockAllocator, Prefetcher } from '#22-distributed-id/id-block-allocator.js';
import { integerInRange, type OptionSchema } from '#runtime/option-validation.js';

export interface SequenceOptions {
  /**
   * So many numbers are reserved at a time. With 1, hardly any is lost, and each costs two requests. Default: 100.
   */
  readonly blockSize?: number;
}

const SEQUENCE_OPTIONS: OptionSchema<SequenceOptions> = { blockSize: integerInRange(1, 2 ** 31 - 1) };

/**
 * Numbers from 1 on, of which no two programs get the same. Each program has a block of its own, so they don't come in the
 * order of time, and those that a program has left when it ends are never used.
 * @example
 * ```ts
 * const orders = new Sequence(client, '/payout/orders');
 * const order = await orders.next(); // 1
 * ```
 */
export class Sequence {
  private readonly prefetcher: Prefetcher<number>;

  /**
   * @param path the node that holds the highest number which is reserved; it is created when it is needed
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, options: SequenceOptions = {}) {
    checkOptions('the options of a sequence', options, SEQUENCE_OPTIONS);
    const { blockSize = 100 } = options;
    const allocator = new IdBlockAllocator(client, checkedPath(path), blockSize);
    this.prefetcher = new Prefetcher(client, path, {
      tryNext: () => allocator.allocate(1),
      isLow: () => allocator.isLow(1),
      refill: () => allocator.reserve(1),
    });
  }

  /**
   * The next number, from memory if there is one. It waits for a server when there is none.
   * @throws {OperationError} RequestTimeout; SessionExpired, when all that was reserved is used up
   * @throws {AbortError}
   */
  next(limits: CallOptions = {}): Promise<number> {
    return this.prefetcher.next(limits);
  }
}
