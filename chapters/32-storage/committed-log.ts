/**
 * The last transactions that were committed, in the form in which they lie in the log: what a server that was away for a
 * moment lacks is in here, and it need not be sent everything.
 *
 * Invariant: the log retains the zxids and the bytes that it counts, and nothing else. What `add` is given may refer to a
 * decoded request, or be a view of a larger buffer.
 *
 * @apache server.ZKDatabase#committedLog
 */
import { Buffer } from 'node:buffer';
import { toUnpooledBuffer } from '#01-data-model/memory/slab.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { Fifo } from '#runtime/fifo.js';

export interface LoggedTxn {
  readonly zxid: Zxid;
  /** As `writeTransaction` writes it. */
  readonly bytes: Buffer;
}

/** So many are kept at least, unless they are very long. */
export const MIN_COMMIT_LOG_COUNT = 500;
const MAX_BYTES = 0x400_0000;
/** Short transactions are copied into shared chunks. They are dropped in the same order, so the chunks stay full. */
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
    this.txns.push(txn);
    this.listener?.(txn);
    this.sizeBytes += bytes.length;
    while (this.length > this.maxCount || (this.sizeBytes > MAX_BYTES && this.length > 1)) this.evictOldest();
  }

  /** Passes on each transaction that is added from now on, to one watcher at a time. @returns stops that */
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

  /** From the oldest one on. */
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
