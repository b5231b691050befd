/**
 * Measures the live heap: what is in use right after a full garbage collection. At any other time the figure includes garbage.
 *
 * Forcing a collection could pause a large server for seconds, so this reads V8's record of the collections that ran anyway.
 * Unlike a `PerformanceObserver`, that record can be read while a snapshot is loading and the event loop is blocked.
 */
import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks';
import { GCProfiler, getHeapSpaceStatistics } from 'node:v8';

/** Recording slows down every collection, so it is off while less than this fraction of the heap is in use. */
const RECORD_ABOVE = 0.4;
/**
 * Each reading leaves a few kilobytes behind until the next full collection. The record is therefore read only when the heap
 * has changed by this fraction of its limit, when a full collection is known to have run, or when the record is long.
 */
const READ_AFTER_CHANGE = 0.005;
const READ_AFTER_COLLECTIONS = 1000;

export class LiveHeap {
  private readonly limitBytes: number;
  private profiler: GCProfiler | null = null;
  private usedAtLastReadBytes = 0;
  private unreadCollections = 0;
  private hasUnreadFullCollection = false;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) {
        const { kind } = (entry as unknown as { detail: NodeGCPerformanceDetail }).detail;
        this.unreadCollections++;
        if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.hasUnreadFullCollection = true;
      }
    }).observe({ entryTypes: ['gc'] });
  }

  /** @returns the live bytes after the latest full collection; null if there is no new measurement */
  poll(): number | null {
    const usedBytes = oldGenerationUsedBytes();
    const hasChanged = Math.abs(usedBytes - this.usedAtLastReadBytes) > READ_AFTER_CHANGE * this.limitBytes;
    if (!hasChanged && !this.hasUnreadFullCollection && this.unreadCollections < READ_AFTER_COLLECTIONS) return null;
    this.usedAtLastReadBytes = usedBytes;
    this.unreadCollections = 0;
    this.hasUnreadFullCollection = false;
    const latest = this.profiler?.stop().statistics.findLast(({ gcType }) => gcType === 'MarkSweepCompact');
    this.profiler = usedBytes > RECORD_ABOVE * this.limitBytes ? new GCProfiler() : null;
    this.profiler?.start();
    return latest?.afterGC.heapStatistics.usedHeapSize ?? null;
  }
}

/** Includes garbage, but not the young generation, which does not count toward the limit. */
export function oldGenerationUsedBytes(): number {
  const oldSpaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  return oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0);
}
