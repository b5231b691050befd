/**
 * A pool of reply buffers shared by all connections. A connection needs a buffer only briefly, from its first reply in
 * an event loop turn until the flush, so a few buffers are enough and idle connections hold none.
 */
import { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';

/** Small, because a change that triggers thousands of watches needs a new buffer for each connection. Pooled ones grow. */
const INITIAL_CAPACITY_BYTES = 256;
const MAX_POOLED_CAPACITY_BYTES = 0x4_0000;
const MAX_POOLED_ARCHIVES = 64;

export class OutputPool {
  private readonly free: ReplyArchive[] = [];

  acquire(): ReplyArchive {
    return this.free.pop() ?? new ReplyArchive(INITIAL_CAPACITY_BYTES);
  }

  /** The caller must ensure that nothing still refers to the archive's memory. */
  release(archive: ReplyArchive): void {
    if (archive.capacityBytes > MAX_POOLED_CAPACITY_BYTES || this.free.length >= MAX_POOLED_ARCHIVES) return;
    archive.reset();
    this.free.push(archive);
  }
}
