/**
 * An in-memory cache of the most recently committed transactions, in serialized form. A leader uses it to send a DIFF
 * instead of a full snapshot to a follower that is only slightly behind.
 *
 * Invariant: the cache retains only the zxids and the bytes that it counts. The argument of `add` may refer to a
 * decoded request, or be a view of a larger buffer.
 *
 * @apache server.ZKDatabase#committedLog
 */
import { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { toUnpooledBuffer } from '#01-data-model/memory/slab.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { Fifo } from '#runtime/fifo.js';
import { threshold } from '#runtime/threshold.js';

export interface LoggedTxn {
  readonly zxid: Zxid;
  /** Serialized by `writeTransaction`. */
  readonly bytes: Buffer;
}

/** The minimum number of transactions to keep, unless they exceed `MAX_COMMIT_LOG_BYTES`. */
export const MIN_COMMIT_LOG_COUNT = 500;
export const MAX_COMMIT_LOG_BYTES = 0x400_0000;
/** Small transactions are copied into shared chunks. They are evicted in the same order, so the chunks stay full. */
const CHUNK_BYTES = 0x1_0000;
const MAX_CHUNKED_BYTES = 0x1000;

export class CommittedLog {
  private txns = new Fifo<LoggedTxn>();
  private sizeBytes = 0;
  private readonly maxCount: number;
  private listener: ((txn: LoggedTxn) => void) | null = null;
  private chunk = Buffer.alloc(0);
  private chunkUsedBytes = 0;

  constructor(maxCount = MIN_COMMIT_LOG_COUNT) {
    this.maxCount = maxCount;
  }

  add({ zxid, bytes }: LoggedTxn): void {
    const txn = { zxid, bytes: bytes.length > MAX_CHUNKED_BYTES ? toUnpooledBuffer(bytes) : this.copyToChunk(bytes) };
    invariant(
      'committed-log-retains-only-what-it-counts',
      txn.bytes.buffer === this.chunk.buffer || txn.bytes.buffer.byteLength === bytes.length,
    );
    this.txns.push(txn);
    this.listener?.(txn);
    this.sizeBytes += bytes.length;
    while (this.length > this.maxCount || (this.sizeBytes > threshold(MAX_COMMIT_LOG_BYTES) && this.length > 1))
      this.evictOldest();
  }

  /**
   * Calls `listener` for each transaction added later. There is at most one listener. Returns an unsubscribe function.
   */
  subscribe(listener: (txn: LoggedTxn) => void): () => void {
    this.listener = listener;
    return () => {
      this.listener = null;
    };
  }

  clear(): void {
    this.txns = new Fifo();
    this.sizeBytes = 0;
  }

  get length(): number {
    return this.txns.length;
  }

  get first(): LoggedTxn | undefined {
    return this.txns.peek();
  }

  get last(): LoggedTxn | undefined {
    return this.txns.last();
  }

  /** Returns the transactions, oldest first. */
  toArray(): LoggedTxn[] {
    return this.txns.toArray();
  }

  private evictOldest(): void {
    this.sizeBytes -= (this.txns.shift() as LoggedTxn).bytes.length;
  }

  private copyToChunk(bytes: Buffer): Buffer {
    if (this.chunkUsedBytes + bytes.length > this.chunk.length) {
      this.chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
      this.chunkUsedBytes = 0;
    }
    const start = this.chunkUsedBytes;
    this.chunk.set(bytes, start);
    this.chunkUsedBytes += bytes.length;
    return this.chunk.subarray(start, this.chunkUsedBytes);
  }
}
