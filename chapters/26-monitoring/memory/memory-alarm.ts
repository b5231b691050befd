/**
 * Logs warnings as the server approaches its memory limits. V8 aborts the process when the heap is full, and the kernel
 * kills it at the container's limit. Neither explains the remedy, so the server logs it in advance.
 */
import type { Clock, Log } from '#00-introduction/world.js';

/** Fractions of the heap limit. Close to the limit, V8 spends most of its time collecting garbage. */
export const HEAP_WARNING = 0.7;
const HEAP_ERROR = 0.85;
const HEAP_EXHAUSTED = 0.92;
/** Above this, an ensemble member has no room for the second tree that a SNAP or TRUNC builds. */
const SECOND_TREE_WARNING = HEAP_EXHAUSTED / 2;
/** A fraction of the container's limit. */
const CONTAINER_WARNING = 0.85;
const REPEAT_AFTER_MS = 10 * 60_000;
const MEBIBYTE = 0x10_0000;

export interface MemoryLimits {
  /** The size of V8's old generation, which is what `--max-old-space-size` sets. */
  readonly heapBytes: number;
  /** Null if the process has no such limit. */
  readonly containerBytes: number | null;
}

type Alarm = 'second tree warning' | 'heap warning' | 'heap error' | 'container warning';

export class MemoryAlarm {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly log: Log;
  private readonly limits: MemoryLimits;
  private readonly lastLoggedMs = new Map<Alarm, number>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, log: Log, limits: MemoryLimits) {
    this.clock = clock;
    this.log = log;
    this.limits = limits;
  }

  /** @param liveBytes the heap in use right after a full garbage collection; at any other time it includes garbage */
  checkHeap(liveBytes: number): void {
    const fraction = liveBytes / this.limits.heapBytes;
    if (fraction < HEAP_WARNING) return;
    const isError = fraction >= HEAP_ERROR;
    if (!this.isDue(isError ? 'heap error' : 'heap warning')) return;
    const message = `${this.formatHeapUsage(liveBytes)}, and the process aborts when it is full. ${this.formatHeapAdvice()}`;
    if (isError) this.log.error(message);
    else this.log.warn(message);
  }

  /** For an ensemble member. The warnings of `checkHeap` supersede this one. */
  checkRoomForSecondTree(liveBytes: number): void {
    const fraction = liveBytes / this.limits.heapBytes;
    if (fraction < SECOND_TREE_WARNING || fraction >= HEAP_WARNING || !this.isDue('second tree warning')) return;
    this.log.warn(
      `${this.formatHeapUsage(liveBytes)}. Synchronizing with a leader can require a second copy of the tree, which would not fit. ` +
        this.formatHeapAdvice(),
    );
  }

  /** @returns why the server must stop loading its data, or null if the heap still has room */
  reasonToStopLoading(liveBytes: number): string | null {
    if (liveBytes < HEAP_EXHAUSTED * this.limits.heapBytes) return null;
    const summary = `the data does not fit in memory: ${this.formatHeapUsage(liveBytes)} and the server is still loading`;
    return `${summary}. The files on disk are intact. ${this.formatHeapAdvice()}`;
  }

  checkResidentSize(residentBytes: number): void {
    const { containerBytes } = this.limits;
    if (containerBytes === null || residentBytes < CONTAINER_WARNING * containerBytes) return;
    if (!this.isDue('container warning')) return;
    this.log.warn(
      `the process uses ${formatUsage(residentBytes, containerBytes)} of its container's memory limit, and the kernel kills it ` +
        "at that limit. Raise the container's memory limit, or delete znodes. Znode data and network buffers are outside " +
        'the heap, so --max-old-space-size does not limit them.',
    );
  }

  private formatHeapUsage(liveBytes: number): string {
    return `the heap is at ${formatUsage(liveBytes, this.limits.heapBytes)} after garbage collection`;
  }

  private formatHeapAdvice(): string {
    const { heapBytes, containerBytes } = this.limits;
    const current = containerBytes === null ? '' : ` (now ${mebibytes(containerBytes)} MiB)`;
    return (
      `Restart with a larger heap, for example NODE_OPTIONS=--max-old-space-size=${2 * mebibytes(heapBytes)}. ` +
      `Keep the container's memory limit${current} well above that, because znode data is outside the heap.`
    );
  }

  private isDue(alarm: Alarm): boolean {
    const nowMs = this.clock.monotonicMs();
    const lastMs = this.lastLoggedMs.get(alarm);
    if (lastMs !== undefined && nowMs - lastMs < REPEAT_AFTER_MS) return false;
    this.lastLoggedMs.set(alarm, nowMs);
    return true;
  }
}

const mebibytes = (bytes: number): number => Math.round(bytes / MEBIBYTE);

const formatUsage = (usedBytes: number, limitBytes: number): string =>
  `${Math.round((100 * usedBytes) / limitBytes)}% (${mebibytes(usedBytes)} of ${mebibytes(limitBytes)} MiB)`;
