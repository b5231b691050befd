/**
 * Numbers that nobody else gets, without a request for each. A node holds the highest number that somebody has reserved. Who
 * needs some moves it on by a whole block, and gives them out from memory:
 *
 *     /payout/numbers  300      w1 has 1 to 100, w2 has 101 to 200, w3 had 201 to 300, and is gone
 *
 * Invariant: the number in the node only grows, and a number is given out only by the one who moved the node past it. So it
 * does not matter who is still alive, who was stopped for a while, or what a clock says.
 *
 * @apache curator.CachedAtomicLong
 */
import { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode, withRetry } from '#13-curator/retry-loop.js';
import { abortable, runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';

/** Numbers that are reserved: those behind `last`, up to `end`. */
interface IdBlock {
  /** Was given out last; before that, the one in front of the block. */
  last: number;
  readonly end: number;
}

export class IdBlockAllocator {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly blockSize: number;
  /** In the order in which they were reserved. */
  private readonly blocks: IdBlock[] = [];

  constructor(client: ZooKeeper, path: string, blockSize: number) {
    this.client = client;
    this.path = path;
    this.blockSize = blockSize;
  }

  /**
   * Reserves `blockSize` numbers more: those that follow the number in the node, or `min` and those after it, whichever is
   * higher. The node holds the last of them then. Others may do the same at any moment. What may have been reserved when a
   * connection broke is left alone. The node is created when it is not there.
   * @returns false when the first one would be above `max`: nothing is reserved then
   * @throws {OperationError} SessionExpired, NoAuth and the like
   * @throws {InvalidArgumentError} the node holds something else
   * @lab 22.1
   */
  async reserve(min: number, max = Number.POSITIVE_INFINITY): Promise<boolean> {
    throw new Error('lab 22.1 is not written yet: IdBlockAllocator.reserve');
  }

  /**
   * Gives out a number that is reserved: the lowest one that is higher than all that were given out, and not below `min`. A
   * clock gives `min`, so it may be far above the last one, or below it.
   * @returns null when there is none, or it would be above `max`: nothing is given out then
   * @lab 22.2
   */
  allocate(min: number, max = Number.POSITIVE_INFINITY): number | null {
    throw new Error('lab 22.2 is not written yet: IdBlockAllocator.allocate');
  }

  /**
   * Whether it is time to reserve more, so that nobody has to wait: less than half a block is left from `min` on.
   * @lab 22.3
   */
  isLow(min: number): boolean {
    throw new Error('lab 22.3 is not written yet: IdBlockAllocator.isLow');
  }
}

/** What a `Prefetcher` gives out, and where it gets more. */
export interface PrefetchSource<T> {
  /** @returns null when there is nothing left */
  tryNext(): T | null;
  /** Whether `refill` should begin, although something is left. */
  isLow(): boolean;
  refill(): Promise<unknown>;
}

/** Gives out what is there at once, and gets more before it is needed. Who comes too early for that waits. */
export class Prefetcher<T> {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly source: PrefetchSource<T>;
  /** Is under way; null when none is. */
  private pendingRefill: Promise<unknown> | null = null;

  /** @param path for the errors */
  constructor(client: ZooKeeper, path: string, source: PrefetchSource<T>) {
    this.client = client;
    this.path = path;
    this.source = source;
  }

  /** @throws what `refill` is rejected with; {OperationError} RequestTimeout; {AbortError} */
  async next(limits: CallOptions): Promise<T> {
    checkOptions('the options of next', limits, CALL_OPTIONS);
    const call = { operation: 'next', path: this.path };
    return this.tryNext() ?? runWithLimits(this.client, call, limits, (signal) => this.waitForNext(signal));
  }

  /** @returns when no refill is under way */
  async waitForRefill(): Promise<void> {
    await this.pendingRefill?.catch(() => {});
  }

  /**
   * Takes one, if there is one. When little is left then, a refill begins, and nobody waits for it. If it fails, that is no harm
   * yet: who has to wait begins another one.
   * @lab 22.4
   */
  private tryNext(): T | null {
    throw new Error('lab 22.4 is not written yet: Prefetcher.tryNext');
  }

  /**
   * Waits until there is one to take. It may be that others have taken all when a refill is done.
   * @param signal who waits has given up. The refill goes on for the others
   * @throws the signal's reason, or what the refill is rejected with
   * @lab 22.4
   */
  private async waitForNext(signal: AbortSignal): Promise<T> {
    throw new Error('lab 22.4 is not written yet: Prefetcher.waitForNext');
  }

  /**
   * Begins a refill, unless one is under way: there is one for all who wait.
   * @returns it
   * @lab 22.4
   */
  private refill(): Promise<unknown> {
    throw new Error('lab 22.4 is not written yet: Prefetcher.refill');
  }
}

/**
 * What a node holds: 8 bytes, as Curator has it, or none for 0.
 * @throws {InvalidArgumentError} it is something else
 */
function decodeHighWaterMark(data: Buffer | null, path: string): number {
  if (data === null || data.length === 0) return 0;
  const number = data.length === 8 ? Number(data.readBigInt64BE()) : Number.NaN;
  if (Number.isSafeInteger(number) && number >= 0) return number;
  throw new InvalidArgumentError(`${path} holds ${data.length} bytes that are no count of numbers: take another path`);
}

function encodeHighWaterMark(number: number, path: string): Buffer {
  if (!Number.isSafeInteger(number)) throw new InvalidArgumentError(`${path} has no numbers left below 2^53`);
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(number));
  return bytes;
}
