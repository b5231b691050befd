/** Finds the limit on the heap of this process. */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';

const MEBIBYTE = 0x10_0000;
/** V8's young generation takes three semi-spaces. By default they grow with the old generation until that has 2 GiB. */
const SEMI_SPACES = 3;
const MAX_PROPORTIONAL_BYTES = 2048 * MEBIBYTE;
/** By version of Node.js. Others get 32, the lowest known ratio, because a limit that is too low is safer. */
const OLD_PER_SEMI_SPACE: Readonly<Record<string, number>> = { 26: 64 };

/** The size of V8's old generation, which is what `--max-old-space-size` sets. */
export function heapLimitBytes(): number {
  // The command line overrides NODE_OPTIONS, so it comes last.
  const flags = `${process.env.NODE_OPTIONS ?? ''} ${process.execArgv.join(' ')}`;
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
  const percentage = flagValue(flags, 'old-space-size-percentage');
  if (percentage) return Math.floor(((memoryBytes / MEBIBYTE) * percentage) / 100) * MEBIBYTE;
  const oldMebibytes = flagValue(flags, 'old-space-size');
  if (oldMebibytes) return oldMebibytes * MEBIBYTE;
  // V8 reports only the sum of both generations, but it aborts when the old generation is full.
  const totalBytes = getHeapStatistics().heap_size_limit;
  const ratio = OLD_PER_SEMI_SPACE[Number.parseInt(process.versions.node, 10)] ?? 32;
  const defaultSemiSpaceBytes = Math.min(totalBytes / (ratio + SEMI_SPACES), MAX_PROPORTIONAL_BYTES / ratio);
  const semiSpaceBytes = flagValue(flags, 'semi-space-size') * MEBIBYTE || defaultSemiSpaceBytes;
  const workerBytes = (resourceLimits.maxOldGenerationSizeMb ?? Number.POSITIVE_INFINITY) * MEBIBYTE;
  return Math.round(Math.min(totalBytes - SEMI_SPACES * semiSpaceBytes, workerBytes));
}

/** The last value of `--max-NAME`. 0 means the default, as it does to V8. */
function flagValue(flags: string, name: string): number {
  const matches = [...flags.replaceAll('_', '-').matchAll(new RegExp(`--max-${name}[= ]"?([\\d.]+)`, 'g'))];
  return Number(matches.at(-1)?.[1] ?? 0);
}
