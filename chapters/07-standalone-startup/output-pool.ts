/**
 * Memory that replies are written into. A connection needs it from its first reply of a turn until they are sent, which
 * is a moment; thousands of idle ones need none. So it is lent, and the same few pieces go round.
 */
import { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';

const INITIAL_CAPACITY_BYTES = 4096;
const MAX_POOLED_CAPACITY_BYTES = 0x4_0000;
const MAX_POOLED_ARCHIVES = 64;

export class OutputPool {
  private readonly free: ReplyArchive[] = [];

  acquire(): ReplyArchive {
    return this.free.pop() ?? new ReplyArchive(INITIAL_CAPACITY_BYTES);
  }

  /** Nobody reads its memory any more. */
  release(archive: ReplyArchive): void {
    if (archive.capacityBytes > MAX_POOLED_CAPACITY_BYTES || this.free.length >= MAX_POOLED_ARCHIVES) return;
    archive.reset();
    this.free.push(archive);
  }
}
