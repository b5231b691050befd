import { afterEach, expect, test, vi } from 'vitest';
import { heapLimitBytes } from '#runtime/node/heap-limit.node.js';

const MIB = 0x10_0000;

const runtime = vi.hoisted(() => ({
  totalBytes: 0,
  resourceLimits: {} as { maxOldGenerationSizeMb?: number | undefined },
}));
vi.mock('node:v8', () => ({ getHeapStatistics: () => ({ heap_size_limit: runtime.totalBytes }) }));
vi.mock('node:os', () => ({ totalmem: () => 16_384 * MIB }));
vi.mock('node:worker_threads', () => ({ resourceLimits: runtime.resourceLimits }));
afterEach(() => void vi.unstubAllGlobals());

function limitMebibytes(node: number, total: number, { flags = '', options = '', container = 0, worker = 0 }): number {
  runtime.totalBytes = total * MIB;
  runtime.resourceLimits.maxOldGenerationSizeMb = worker || undefined;
  vi.stubGlobal('process', {
    ...process,
    versions: { node: `${node}.1.0` },
    env: { NODE_OPTIONS: options },
    execArgv: flags.split(' '),
    constrainedMemory: () => container * MIB,
  });
  return heapLimitBytes() / MIB;
}

test.each([
  [26, 4192, {}, 4096],
  [26, 536, {}, 512],
  [99, 4288, {}, 4096],
  [99, 560, {}, 512],
  [26, 112, { flags: '--max-old-space-size=64' }, 64],
  [26, 176, { options: '--max-old-space-size=64', flags: '--max_old_space_size=128' }, 128],
  [26, 4192, { flags: '--max-old-space-size=0' }, 4096],
  [26, 4288, { flags: '--max-semi-space-size=64' }, 4096],
  [26, 601, { flags: '--max-old-space-size-percentage 2.5' }, 409],
  [26, 816, { options: '--max-old-space-size-percentage=75', flags: '--max-old-space-size=64', container: 1024 }, 768],
  [26, 392, { worker: 200 }, 200],
])('on Node.js %i, a heap of %i MiB with %j leaves %i MiB for the old generation', (node, total, settings, old) => {
  expect(limitMebibytes(node, total, settings)).toBe(old);
});
