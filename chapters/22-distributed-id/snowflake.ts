/**
 * How an id is made of a time, a worker and a counter, so that it fits into a signed 64-bit integer of any database:
 *
 *     0 | milliseconds since 2025: 41 bits | worker: 10 bits | counter: 12 bits
 *
 * The time comes first, so ids sort by it. Twitter's Snowflake has the same bits, and another first year.
 */
import { checkArgument } from '#10-client-cnxn/requests/request-arguments.js';

/** 2025-01-01. 41 bits last for 69 years from there. */
const EPOCH_MS = 1_735_689_600_000;
const END_MS = EPOCH_MS + 2 ** 41;
/** So many can have a number of their own. */
export const MAX_WORKERS = 2 ** 10;
/** So many ids a worker can make in a millisecond. */
export const IDS_PER_MS = 2 ** 12;

export interface SnowflakeParts {
  /** When it was made, as its worker's clock had it. */
  readonly madeAt: Date;
  /** The number that its worker had at that time. */
  readonly worker: number;
  /** So many ids of that worker and that millisecond came before. */
  readonly count: number;
}

/**
 * Time and counter as one number, which goes on by one for each id. When a millisecond has no more ids, the next one follows
 * by itself.
 * @throws {RangeError} no id can have the time
 */
export function tickAt(wallMs: number): number {
  if (wallMs < END_MS) return Math.max(0, wallMs - EPOCH_MS) * IDS_PER_MS;
  throw new RangeError(
    `the clock says ${new Date(wallMs).toISOString()}; ids end with ${new Date(END_MS).toISOString()}`,
  );
}

export function composeSnowflake(tick: number, worker: number): bigint {
  const timeAndWorker = Math.floor(tick / IDS_PER_MS) * MAX_WORKERS + worker;
  return BigInt(timeAndWorker) * BigInt(IDS_PER_MS) + BigInt(tick % IDS_PER_MS);
}

/**
 * What anybody can read in an id.
 * @example
 * ```ts
 * snowflakeParts(261787484160069632n); // { madeAt: 2026-12-24T09:30:00.000Z, worker: 17, count: 0 }
 * ```
 * @throws {InvalidArgumentError}
 */
export function snowflakeParts(id: bigint): SnowflakeParts {
  checkArgument('id', id, SNOWFLAKE_ARGUMENT);
  const timeAndWorker = Number(id / BigInt(IDS_PER_MS));
  return {
    madeAt: new Date(EPOCH_MS + Math.floor(timeAndWorker / MAX_WORKERS)),
    worker: timeAndWorker % MAX_WORKERS,
    count: Number(id % BigInt(IDS_PER_MS)),
  };
}

/**
 * An id as a text of 16 characters that sorts as the ids do; `BigInt('0x' + text)` is the id again.
 * @throws {InvalidArgumentError}
 */
export function snowflakeText(id: bigint): string {
  checkArgument('id', id, SNOWFLAKE_ARGUMENT);
  return id.toString(16).padStart(16, '0');
}

const SNOWFLAKE_ARGUMENT = {
  expected: 'a bigint from 0 to 2^63 - 1',
  matches: (value: unknown) => typeof value === 'bigint' && value >= 0n && value < 2n ** 63n,
};
