/** The closed-loop workload of the client benchmark: keeps a fixed number of operations in flight. */

import type { ClientResult } from '../results.js';

/** The common interface of the client libraries under test. */
export interface BenchClient {
  get(path: string): Promise<unknown>;
  set(path: string, data: Buffer): Promise<unknown>;
  create(path: string, data: Buffer): Promise<unknown>;
  /** Sets a watch on a nonexistent node. */
  watch(path: string): Promise<unknown>;
}

export const clientOperations = ['get', 'set', 'create'] as const;
export type ClientOperation = (typeof clientOperations)[number];

export interface ClientWorkload {
  readonly operation: ClientOperation | 'watches';
  readonly outstanding: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

/** The JSON output of a client driver. */
export type ClientMetrics = Omit<ClientResult, 'client'>;

export const WATCHES = 100_000;
const DATA = Buffer.alloc(100, 'x');
const PATH = '/measured';

export async function work(client: BenchClient, { operation, ...work }: ClientWorkload): Promise<ClientMetrics> {
  if (operation === 'watches') return measureWatches(client, work.outstanding);
  let createdCount = 0;
  const operations: Record<ClientOperation, () => Promise<unknown>> = {
    get: () => client.get(PATH),
    set: () => client.set(PATH, DATA),
    create: () => client.create(`${PATH}/${process.pid}-${createdCount++}`, DATA),
  };
  await client.create(PATH, DATA).catch(() => {});
  await runClosedLoop(operations[operation], work.outstanding, work.warmUpSeconds);
  return {
    operationsPerSecond: (await runClosedLoop(operations[operation], work.outstanding, work.seconds)) / work.seconds,
    bytesPerWatch: null,
  };
}

/** @returns the number of completed operations */
async function runClosedLoop(operation: () => Promise<unknown>, outstanding: number, seconds: number): Promise<number> {
  const endMs = performance.now() + 1000 * seconds;
  let completed = 0;
  const worker = async (): Promise<void> => {
    while (performance.now() < endMs) {
      await operation();
      completed++;
    }
  };
  await Promise.all(Array.from({ length: outstanding }, worker));
  return completed;
}

async function measureWatches(client: BenchClient, outstanding: number): Promise<ClientMetrics> {
  const beforeBytes = rssAfterGcBytes();
  const startMs = performance.now();
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < WATCHES) await client.watch(`/nothing-${next++}`);
  };
  await Promise.all(Array.from({ length: outstanding }, worker));
  const seconds = (performance.now() - startMs) / 1000;
  return { operationsPerSecond: WATCHES / seconds, bytesPerWatch: (rssAfterGcBytes() - beforeBytes) / WATCHES };
}

/** Collects garbage first, so that temporary allocations are not counted. */
function rssAfterGcBytes(): number {
  globalThis.gc?.();
  return process.memoryUsage().rss;
}
