/** What each client does while it is measured: so many operations at once, the next one when one is done. */

import type { ClientResult } from '../results.js';

/** What is needed of a client, whoever wrote it. */
export interface MeasuredClient {
  get(path: string): Promise<unknown>;
  set(path: string, data: Buffer): Promise<unknown>;
  create(path: string, data: Buffer): Promise<unknown>;
  /** Watches a node that there is not. */
  watch(path: string): Promise<unknown>;
}

export const clientOperations = ['get', 'set', 'create'] as const;
export type ClientOperation = (typeof clientOperations)[number];

export interface ClientWork {
  readonly operation: ClientOperation | 'watches';
  readonly outstanding: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

/** What a client's program prints, as JSON. */
export type ClientFigures = Omit<ClientResult, 'client'>;

export const WATCHES = 100_000;
const DATA = Buffer.alloc(100, 'x');
const PATH = '/measured';

export async function work(client: MeasuredClient, { operation, ...work }: ClientWork): Promise<ClientFigures> {
  if (operation === 'watches') return holdWatches(client, work.outstanding);
  let made = 0;
  const operations: Record<ClientOperation, () => Promise<unknown>> = {
    get: () => client.get(PATH),
    set: () => client.set(PATH, DATA),
    create: () => client.create(`${PATH}/${process.pid}-${made++}`, DATA),
  };
  await client.create(PATH, DATA).catch(() => {});
  await repeat(operations[operation], work.outstanding, work.warmUpSeconds);
  return {
    operationsPerSecond: (await repeat(operations[operation], work.outstanding, work.seconds)) / work.seconds,
    bytesPerWatch: null,
  };
}

/** @returns how many were done in that time */
async function repeat(operation: () => Promise<unknown>, outstanding: number, seconds: number): Promise<number> {
  const endMs = performance.now() + 1000 * seconds;
  let done = 0;
  const one = async (): Promise<void> => {
    while (performance.now() < endMs) {
      await operation();
      done++;
    }
  };
  await Promise.all(Array.from({ length: outstanding }, one));
  return done;
}

async function holdWatches(client: MeasuredClient, outstanding: number): Promise<ClientFigures> {
  const beforeBytes = heldBytes();
  const startMs = performance.now();
  let next = 0;
  const one = async (): Promise<void> => {
    while (next < WATCHES) await client.watch(`/nothing-${next++}`);
  };
  await Promise.all(Array.from({ length: outstanding }, one));
  const seconds = (performance.now() - startMs) / 1000;
  return { operationsPerSecond: WATCHES / seconds, bytesPerWatch: (heldBytes() - beforeBytes) / WATCHES };
}

/** After a collection: what is held, and not what was needed to make it. */
function heldBytes(): number {
  globalThis.gc?.();
  return process.memoryUsage().rss;
}
