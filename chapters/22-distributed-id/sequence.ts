/**
 * The sequence recipe: short unique integers, such as order or invoice numbers. Can share its node with Curator's
 * CachedAtomicLong.
 *
 * @apache curator.CachedAtomicLong
 */

import { Buffer } from 'node:buffer';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { clientView } from '#21-distributed-lock/support/client-view.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { readStateNode } from '#21-distributed-lock/support/state-node.js';
import { IdBlockAllocator, Prefetcher } from '#22-distributed-id/id-block-allocator.js';
import { integerInRange, type OptionSchema } from '#runtime/option-validation.js';

export interface SequenceOptions extends RecipeOptions {
  /**
   * How many numbers to reserve at a time. With 1, almost none are wasted, but each costs two requests. Default: 100.
   */
  readonly blockSize?: number;
}

/** A high-water mark of 0. */
const NO_IDS_RESERVED = Buffer.alloc(8);

const SEQUENCE_OPTIONS: OptionSchema<SequenceOptions> = {
  blockSize: integerInRange(1, 2 ** 31 - 1),
  ...RECIPE_OPTIONS,
};

/**
 * Generates integers, starting at 1, that are unique across all processes using the same path. Each process allocates
 * from its own block, so numbers are not globally ordered by time. The sequence has gaps: numbers still unused when a
 * process exits are never allocated.
 * @example
 * ```ts
 * const orders = new Sequence(client, '/payout/orders');
 * const order = await orders.next(); // 1
 * ```
 */
export class Sequence {
  private readonly prefetcher: Prefetcher<number>;

  /**
   * @param path the znode that stores the highest reserved number, created on demand. `next` refuses one that has
   * had children but never any data, because the server may delete it as an empty container.
   * @throws {InvalidArgumentError} if `path` or an option is invalid
   */
  constructor(client: ZooKeeper, path: string, options: SequenceOptions = {}) {
    checkOptions('the options of a sequence', options, SEQUENCE_OPTIONS);
    const { blockSize = 100 } = options;
    const recipe = new Recipe(client, path, options);
    const view = recipe.withAcl(client);
    const getData: ZooKeeper['getData'] = () => readStateNode(view, path, NO_IDS_RESERVED);
    // Reserved blocks do not depend on the session, so one allocator serves all sessions of a renewing client.
    const allocator = new IdBlockAllocator(clientView(view, { getData }), path, blockSize);
    this.prefetcher = new Prefetcher(client, path, {
      tryNext: () => allocator.allocate(1),
      isLow: () => allocator.isLow(1),
      refill: () => recipe.repeat(() => allocator.reserve(1)),
    });
  }

  /**
   * Returns the next number. Waits for the server only if no reserved number is left.
   * @throws {OperationError} RequestTimeout; SessionExpired, but only after all reserved numbers have been used
   * @throws {AbortError} if `signal` is aborted
   */
  next(limits: CallOptions = {}): Promise<number> {
    return this.prefetcher.next(limits);
  }
}
