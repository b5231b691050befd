/**
 * Measures the live heap: what is in use right after a full garbage collection. At any other time the figure includes garbage.
 *
 * Forcing a collection could pause a large server for seconds, so this reads V8's record of the collections that ran anyway.
 * Unlike a `PerformanceObserver`, that record can be read while a snapshot is loading and the event loop is blocked.
 *
 * The exception is a heap so small that the young generation alone can fill it. V8's next full collection could then be the
 * fatal one, so a collection is forced just before that.
 */
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { GCProfiler, getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { HEAP_WARNING } from '#26-monitoring/memory/memory-alarm.js';

/** Recording slows down every collection, so it is off while less than this fraction of the heap is in use. */
const RECORD_ABOVE = 0.4;
/**
 * Each reading leaves a few kilobytes behind until the next full collection. The record is therefore read only when the heap
 * has changed by this fraction of its limit, when a full collection is known to have run, or when the record is long.
 */
const READ_AFTER_CHANGE = 0.005;
const READ_AFTER_COLLECTIONS = 1000;
/** A fraction of the limit, for both generations together. */
const FORCE_ABOVE = 0.95;
/** Long strings pack badly, so V8 may abort well below its limit. A small heap is quick to collect, and is checked earlier. */
const FORCE_SMALL_HEAP_ABOVE = 0.75;
const SMALL_HEAP_BYTES = 0x1000_0000;
/**
 * V8 aborts when collections of a nearly full heap take most of the time, so a forced one is followed by a cooldown.
 */
const FORCED_GC_COOLDOWN_FACTOR = 3;

export class LiveHeap {
  private readonly limitBytes: number;
  private profiler: GCProfiler | null = null;
  private usedAtLastReadBytes = 0;
  private unreadCollections = 0;
  private hasUnreadFullCollection = false;
  private liveBytes = 0;
  private nextForcedMs = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) {
        const { kind } = (entry as unknown as { detail: { kind: number } }).detail;
        this.unreadCollections++;
        if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.hasUnreadFullCollection = true;
      }
    }).observe({ entryTypes: ['gc'] });
  }

  /**
   * @param mayPause no client is waiting, so a collection may be forced even after the operator has been warned
   * @returns the live bytes after the latest full collection; null if there is no new measurement
   */
  poll(mayPause = false): number | null {
    const measuredBytes = this.readRecord() ?? this.collectIfNearlyFull(mayPause);
    this.liveBytes = measuredBytes ?? this.liveBytes;
    return measuredBytes;
  }

  private collectIfNearlyFull(mayPause: boolean): number | null {
    const fraction = mayPause && this.limitBytes <= SMALL_HEAP_BYTES ? FORCE_SMALL_HEAP_ABOVE : FORCE_ABOVE;
    if (getHeapStatistics().used_heap_size < fraction * this.limitBytes) return null;
    const startMs = performance.now();
    const hasWarned = this.liveBytes >= HEAP_WARNING * this.limitBytes;
    if (hasWarned && (!mayPause || startMs < this.nextForcedMs)) return null;
    collectGarbage();
    const endMs = performance.now();
    this.nextForcedMs = endMs + FORCED_GC_COOLDOWN_FACTOR * (endMs - startMs);
    return getHeapStatistics().used_heap_size;
  }

  private readRecord(): number | null {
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

let gc: (() => void) | null = null;

/** Node has no API for this. The flag gives a `gc` function to every context that is created after it is set. */
function collectGarbage(): void {
  if (gc === null) {
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('gc') as () => void;
  }
  gc();
}
