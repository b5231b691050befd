/** Finds the limits that apply to the memory of this process. */
import { totalmem } from 'node:os';
import type { MemoryLimits } from '#26-monitoring/memory/memory-alarm.js';
import { heapLimitBytes } from '#runtime/node/heap-limit.node.js';

export function memoryLimits(): MemoryLimits {
  // Without a limit, this is 0, undefined or a huge number, depending on the versions of Node and of cgroups.
  const constrainedBytes = process.constrainedMemory();
  return {
    heapBytes: heapLimitBytes(),
    containerBytes: constrainedBytes > 0 && constrainedBytes < totalmem() ? constrainedBytes : null,
  };
}
