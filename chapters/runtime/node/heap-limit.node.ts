/** Finds the limit on the heap of this process. */
import { getHeapStatistics } from 'node:v8';

const MEBIBYTE = 0x10_0000;
/** V8's young generation takes three semi-spaces. By default a semi-space is 1/128 of the old generation, up to 16 MiB. */
const SEMI_SPACES = 3;
const OLD_PER_SEMI_SPACE = 128;
const MAX_DEFAULT_SEMI_SPACE_BYTES = 16 * MEBIBYTE;

/** The size of V8's old generation, which is what `--max-old-space-size` sets. */
export function heapLimitBytes(): number {
  // The command line overrides NODE_OPTIONS, so it comes last.
  const flags = `${process.env.NODE_OPTIONS ?? ''} ${process.execArgv.join(' ')}`;
  return oldGenerationBytes(getHeapStatistics().heap_size_limit, flags);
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
