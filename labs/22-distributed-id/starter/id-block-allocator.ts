/**
 * Block allocation of unique IDs, which avoids a request per ID. A znode stores the high-water mark: the highest ID
 * reserved so far. A client advances it by a whole block and then allocates from that block in memory:
 *
 *     /payout/numbers  300      w1 owns 1-100, w2 owns 101-200, and w3 owned 201-300 before it crashed
 *
 * Invariant: the high-water mark only increases, and an ID is allocated only by the client that advanced the mark past
 * it. Uniqueness therefore does not depend on failure detection, process pauses or clocks.
 *
 * @apache curator.CachedAtomicLong
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode, withRetry } from '#13-curator/retries/retry-loop.js';
import { abortable, runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';

/** A reserved range of IDs, from `last` (exclusive) to `end` (inclusive). */
interface IdBlock {
  /** The ID allocated most recently. Initially, the ID just before the block. */
  last: number;
  readonly end: number;
}

export class IdBlockAllocator {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly blockSize: number;
  /** In order of reservation. */
  private readonly blocks: IdBlock[] = [];

  constructor(client: ZooKeeper, path: string, blockSize: number) {
    this.client = client;
    this.path = path;
    this.blockSize = blockSize;
  }

  /**
   * Reserves a block of `blockSize` IDs. The block starts right after the high-water mark in the node, or at `min` if
   * that is higher. Afterward the node holds the block's last ID. Creates the node if it does not exist.
   *
   * Other clients may be reserving concurrently, and no ID may end up in two blocks. `allocate` can be called at any
   * time, and may use a block only once the server has confirmed its reservation. Lost races and connection losses,
   * however many, are not errors. Without them, a reservation takes only a few requests.
   * @returns false, without reserving anything, if the block would start above `max`
   * @throws {OperationError} for errors such as SessionExpired or NoAuth
   * @throws {InvalidArgumentError} if the node's data is not a high-water mark
   * @lab 22.1
   */
  async reserve(min: number, max = Number.POSITIVE_INFINITY): Promise<boolean> {
    throw new Error('lab 22.1 is not written yet: IdBlockAllocator.reserve');
  }

  /**
   * Allocates the lowest reserved ID that is at least `min` and higher than every ID allocated before. `min` may come
   * from a clock, so it can be far above the previous ID, or below it.
   * @returns null, without allocating anything, if there is no such ID or it is above `max`
   * @lab 22.2
   */
  allocate(min: number, max = Number.POSITIVE_INFINITY): number | null {
    throw new Error('lab 22.2 is not written yet: IdBlockAllocator.allocate');
  }

  /**
   * Whether to reserve the next block now, so that no caller has to wait: true if less than half a block of IDs at or
   * above `min` remains.
   *
   * @lab 22.3
   */
  isLow(min: number): boolean {
    throw new Error('lab 22.3 is not written yet: IdBlockAllocator.isLow');
  }
}

/** The supply of values behind a `Prefetcher`. */
export interface PrefetchSource<T> {
  /** @returns null if the supply is exhausted */
  tryNext(): T | null;
  /** Whether `refill` should start, even if some values remain. */
  isLow(): boolean;
  refill(): Promise<unknown>;
}

/** Returns values from memory and refills the supply before it runs out. A caller waits only if the supply is empty. */
export class Prefetcher<T> {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly source: PrefetchSource<T>;
  /** The refill in flight, or null. */
  private pendingRefill: Promise<unknown> | null = null;

  /** @param path the path to report in errors */
  constructor(client: ZooKeeper, path: string, source: PrefetchSource<T>) {
    this.client = client;
    this.path = path;
    this.source = source;
  }

  /**
   * @throws any error from `refill`
   * @throws {OperationError} RequestTimeout
   * @throws {AbortError} if `signal` is aborted
   */
  async next(limits: CallOptions): Promise<T> {
    checkOptions('the options of next', limits, CALL_OPTIONS);
    const call = { operation: 'next', path: this.path };
    return this.tryNext() ?? runWithLimits(this.client, call, limits, (signal) => this.waitForNext(signal));
  }

  /** Resolves once the refill in flight, if any, has settled. */
  async waitForRefill(): Promise<void> {
    await this.pendingRefill?.catch(() => {});
  }

  /**
   * Returns the next value, or null if there is none. If the supply is low afterward, a refill must be in
   * flight. If that refill fails, only the callers that are waiting for it by then see the error.
   *
   * @lab 22.4
   */
  private tryNext(): T | null {
    throw new Error('lab 22.4 is not written yet: Prefetcher.tryNext');
  }

  /**
   * Waits until a value is available and returns it. An empty supply needs a refill even if it does not report that it
   * is low. A refill may add any number of values, and waiting callers may be served in any order. Taking a value has
   * the same effects as in `tryNext`.
   * @param signal aborts this caller's wait. The refill continues for the other callers.
   * @throws the reason of `signal`, or the error from a refill that fails while this caller waits
   * @lab 22.4
   */
  private async waitForNext(signal: AbortSignal): Promise<T> {
    throw new Error('lab 22.4 is not written yet: Prefetcher.waitForNext');
  }

  /**
   * Ensures that exactly one refill is in flight, which all waiting callers share. `waitForRefill` reads it from
   * `pendingRefill`. A refill starts only on behalf of a caller, never just because the previous one has settled.
   * @returns the refill in flight
   * @lab 22.4
   */
  private refill(): Promise<unknown> {
    throw new Error('lab 22.4 is not written yet: Prefetcher.refill');
  }
}

/**
 * Decodes a high-water mark: 8 big-endian bytes, as in Curator. An empty node means 0.
 * @throws {InvalidArgumentError} if the data is anything else
 */
function decodeHighWaterMark(data: Buffer | null, path: string): number {
  if (data === null || data.length === 0) return 0;
  const number = data.length === 8 ? Number(data.readBigInt64BE()) : Number.NaN;
  if (Number.isSafeInteger(number) && number >= 0) return number;
  throw new InvalidArgumentError(
    `${path} holds ${data.length} bytes that are not a non-negative 64-bit counter; use another path`,
  );
}

function encodeHighWaterMark(number: number, path: string): Buffer {
  if (!Number.isSafeInteger(number)) throw new InvalidArgumentError(`${path} has no IDs left below 2^53`);
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(number));
  return bytes;
}
