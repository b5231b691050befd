/** Finds the limits that apply to the memory of this process. */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { MemoryLimits } from '#26-monitoring/memory/memory-alarm.js';

const MEBIBYTE = 0x10_0000;
/** V8's young generation takes three semi-spaces. By default a semi-space is 1/128 of the old generation, up to 16 MiB. */
const SEMI_SPACES = 3;
const OLD_PER_SEMI_SPACE = 128;
const MAX_DEFAULT_SEMI_SPACE_BYTES = 16 * MEBIBYTE;

export function memoryLimits(): MemoryLimits {
  // The command line overrides NODE_OPTIONS, so it comes last.
  const flags = `${process.env.NODE_OPTIONS ?? ''} ${process.execArgv.join(' ')}`;
  // Without a limit, this is 0, undefined or a huge number, depending on the versions of Node and of cgroups.
  const constrainedBytes = process.constrainedMemory();
  return {
    heapBytes: oldGenerationBytes(getHeapStatistics().heap_size_limit, flags),
    containerBytes: constrainedBytes > 0 && constrainedBytes < totalmem() ? constrainedBytes : null,
  };
}

/**
 * V8 reports only the sum of both generations, but it aborts when the old generation is full. With a small heap the
 * difference matters: `--max-old-space-size=64` is reported as 112 MiB.
 */
export function oldGenerationBytes(heapSizeLimitBytes: number, flags: string): number {
  const defaultSemiSpaceBytes = heapSizeLimitBytes / (OLD_PER_SEMI_SPACE + SEMI_SPACES);
  const semiSpaceBytes = flagBytes(flags, 'semi') ?? Math.min(defaultSemiSpaceBytes, MAX_DEFAULT_SEMI_SPACE_BYTES);
  return flagBytes(flags, 'old') ?? Math.round(heapSizeLimitBytes - SEMI_SPACES * semiSpaceBytes);
}

/** The last value of a flag; null if it is missing or 0, which means the default. */
function flagBytes(flags: string, space: 'old' | 'semi'): number | null {
  const matches = [...flags.matchAll(new RegExp(`--max[-_]${space}[-_]space[-_]size="?(\\d+)`, 'g'))];
  return Number(matches.at(-1)?.[1]) * MEBIBYTE || null;
}
