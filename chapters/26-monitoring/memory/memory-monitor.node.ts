/** Measures the memory of the process for `MemoryAlarm` and for the metrics. */
import type { World } from '#00-introduction/world.js';
import { onMemoryGrowth } from '#01-data-model/memory/memory-growth.js';
import { LiveHeap, oldGenerationUsedBytes } from '#26-monitoring/memory/live-heap.node.js';
import { MemoryAlarm } from '#26-monitoring/memory/memory-alarm.js';
import { memoryLimits } from '#26-monitoring/memory/memory-limits.node.js';

const CHECK_INTERVAL_MS = 1000;

export interface MonitoredProcess {
  readonly isEnsembleMember: boolean;
  /** A server that has served clients is never stopped, even during an election: its operator may still delete znodes. */
  isServing(): boolean;
  /** Ends the process. The reason has been logged. */
  exit(): void;
}

/** Monitors the process until it ends. Call this before the server loads its data. */
export function monitorMemory({ clock, log }: Pick<World, 'clock' | 'log'>, monitored: MonitoredProcess): void {
  const limits = memoryLimits();
  const alarm = new MemoryAlarm(clock, log, limits);
  const liveHeap = new LiveHeap(limits.heapBytes);
  let hasServed = false;
  const check = (isGrowing: boolean): void => {
    hasServed ||= monitored.isServing();
    if (limits.containerBytes !== null) alarm.checkResidentSize(process.memoryUsage.rss());
    const isLoading = isGrowing && !hasServed;
    const liveBytes = liveHeap.poll(isLoading);
    if (liveBytes === null) return;
    const reason = isLoading ? alarm.reasonToStopLoading(liveBytes) : null;
    if (reason === null) {
      alarm.checkHeap(liveBytes);
      if (monitored.isEnsembleMember && monitored.isServing()) alarm.checkRoomForSecondTree(liveBytes);
      return;
    }
    log.error(reason);
    monitored.exit();
  };
  onMemoryGrowth(() => check(true));
  setInterval(check, CHECK_INTERVAL_MS, false).unref();
}

/** Returns the memory metrics for `mntr` and Prometheus. */
export function memoryMetrics(): ReadonlyMap<string, number> {
  const { heapBytes, containerBytes } = memoryLimits();
  const { arrayBuffers, rss } = process.memoryUsage();
  const metrics = new Map([
    ['heap_used_bytes', oldGenerationUsedBytes()],
    ['heap_limit_bytes', heapBytes],
    ['buffer_memory_bytes', arrayBuffers],
    ['resident_memory_bytes', rss],
  ]);
  if (containerBytes !== null) metrics.set('container_memory_limit_bytes', containerBytes);
  return metrics;
}
