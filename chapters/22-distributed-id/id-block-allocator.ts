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
   * Reserves the next block by advancing the high-water mark with a compare-and-set, and retries if another client was
   * faster. The block starts right after the mark, or at `min` if that is higher.
   * @returns false, without reserving anything, if the block would start above `max`
   * @throws {OperationError} for errors such as SessionExpired or NoAuth
   * @throws {InvalidArgumentError} if the node's data is not a high-water mark
   * @lab 22.1
   */
  async reserve(min: number, max = Number.POSITIVE_INFINITY): Promise<boolean> {
    const { client, path, blockSize } = this;
    const attempt = async (): Promise<boolean> => {
      const { data, stat } = await client.getData(path);
      const last = Math.max(decodeHighWaterMark(data, path), min - 1);
      if (last >= max) return false;
      const end = last + blockSize;
      await client.setData(path, encodeHighWaterMark(end, path), stat.version);
      // Use the block only once the write is confirmed. If the reply is lost, the retry at worst wastes a block.
      this.blocks.push({ last, end });
      return true;
    };
    for (;;) {
      try {
        return await withRetry(client, attempt);
      } catch (error) {
        // NoNode means first use. BadVersion means that another client won the race.
        if (hasErrorCode(error, ErrorCode.NoNode)) await withRetry(client, () => client.ensurePath(path));
        else if (!hasErrorCode(error, ErrorCode.BadVersion)) throw error;
      }
    }
  }

  /**
   * Allocates the next reserved ID, skipping ahead to `min` if that is higher. `min` may come from a clock, and the IDs
   * keep increasing even if that clock goes back.
   * @returns null if there is no such ID or it is above `max`
   * @lab 22.2
   */
  allocate(min: number, max = Number.POSITIVE_INFINITY): number | null {
    for (const [index, block] of this.blocks.entries()) {
      const number = Math.max(block.last + 1, min);
      if (number > block.end) continue;
      if (number > max) return null;
      // Discard the skipped blocks, so that a lower `min` cannot return to them.
      this.blocks.splice(0, index);
      block.last = number;
      return number;
    }
    return null;
  }

  /**
   * Whether less than half a block remains at or above `min`. Reserving the next block that early hides its latency.
   *
   * @lab 22.3
   */
  isLow(min: number): boolean {
    const block = this.blocks.at(-1);
    return !block || block.end - Math.max(block.last, min - 1) < this.blockSize / 2;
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
   * Returns the next value, or null if there is none, and starts a refill in the background if the supply is low.
   *
   * @lab 22.4
   */
  private tryNext(): T | null {
    const value = this.source.tryNext();
    // The error can be ignored here, because a caller that has to wait awaits a refill itself.
    if (this.source.isLow()) this.refill().catch(() => {});
    return value;
  }

  /**
   * Refills until this caller gets a value. One refill may not be enough, because other callers can use it up first.
   * @param signal aborts this caller's wait. The refill continues for the other callers.
   * @throws the reason of `signal`, or the error from a refill that fails while this caller waits
   * @lab 22.4
   */
  private async waitForNext(signal: AbortSignal): Promise<T> {
    for (;;) {
      signal.throwIfAborted();
      const value = this.tryNext();
      if (value !== null) return value;
      await abortable(this.refill(), signal);
    }
  }

  /**
   * Starts a refill, or returns the one in flight. Callers share it, because concurrent reservations would conflict
   * with each other and waste blocks.
   *
   * @lab 22.4
   */
  private refill(): Promise<unknown> {
    this.pendingRefill ??= this.source.refill().finally(() => {
      this.pendingRefill = null;
    });
    return this.pendingRefill;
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
