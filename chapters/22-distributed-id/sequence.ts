/**
 * The sequence recipe: short unique integers, such as order or invoice numbers. Can share its node with Curator's
 * CachedAtomicLong.
 *
 * @apache curator.CachedAtomicLong
 */

import { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { clientView } from '#21-distributed-lock/support/client-view.js';
import { pinNode } from '#21-distributed-lock/support/pin-node.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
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
   * @param path the znode that stores the highest reserved number, created on demand. An existing node that may be a
   * container gets a persistent child.
   * @throws {InvalidArgumentError} if `path` or an option is invalid
   */
  constructor(client: ZooKeeper, path: string, options: SequenceOptions = {}) {
    checkOptions('the options of a sequence', options, SEQUENCE_OPTIONS);
    const { blockSize = 100 } = options;
    const recipe = new Recipe(client, path, options);
    // Reserved blocks do not depend on the session, so one allocator serves all sessions of a renewing client.
    const allocator = new IdBlockAllocator(withLastingNode(recipe.withAcl(client)), path, blockSize);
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

/** Returns a view that pins a possible container. It creates the node with a value, so that its own needs no pin. */
const withLastingNode = (client: ZooKeeper): ZooKeeper =>
  clientView(client, {
    getData: async (path, options) => {
      const node = await client.getData(path, options);
      await pinNode(client, path, node.stat, node.stat.cversion > 0);
      return node;
    },
    ensurePath: async (path) => {
      if (await client.exists(path)) return;
      await client.ensurePath(parentOf(path));
      await client.create(path, NO_IDS_RESERVED).catch((error: unknown) => {
        if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
      });
    },
  });
