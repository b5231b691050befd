/**
 * The layout of a Snowflake ID, which packs a timestamp, a worker ID and a counter into a signed 64-bit integer:
 *
 *     0 | milliseconds since 2025: 41 bits | worker: 10 bits | counter: 12 bits
 *
 * The timestamp occupies the high bits, so IDs sort by time. Twitter's Snowflake has the same layout with a different
 * epoch.
 */
import { checkArgument } from '#10-client-cnxn/requests/request-arguments.js';

/** 2025-01-01T00:00:00Z. A 41-bit timestamp lasts 69 years. */
const EPOCH_MS = 1_735_689_600_000;
const END_MS = EPOCH_MS + 2 ** 41;
/** The number of distinct worker IDs. */
export const MAX_WORKERS = 2 ** 10;
/** The number of IDs that one worker can generate per millisecond. */
export const IDS_PER_MS = 2 ** 12;

export interface SnowflakeParts {
  /** The ID's timestamp, taken from the clock of the worker that generated it. */
  readonly timestamp: Date;
  /** The worker ID that the generator held at the time. */
  readonly worker: number;
  /** The counter, which distinguishes a worker's IDs within one millisecond. Starts at 0. */
  readonly count: number;
}

/**
 * Returns the first tick of a millisecond. A tick combines the timestamp and the counter in one number that increases
 * by one per ID, so a counter overflow carries into the next millisecond.
 * @throws {RangeError} if the time does not fit in the timestamp field
 */
export function tickAt(wallMs: number): number {
  if (wallMs < END_MS) return Math.max(0, wallMs - EPOCH_MS) * IDS_PER_MS;
  throw new RangeError(
    `the clock reads ${new Date(wallMs).toISOString()}, but Snowflake timestamps end at ${new Date(END_MS).toISOString()}`,
  );
}

export function composeSnowflake(tick: number, worker: number): bigint {
  const timeAndWorker = Math.floor(tick / IDS_PER_MS) * MAX_WORKERS + worker;
  return BigInt(timeAndWorker) * BigInt(IDS_PER_MS) + BigInt(tick % IDS_PER_MS);
}

/**
 * Decodes a Snowflake ID. These fields are visible to anyone who has the ID.
 * @example
 * ```ts
 * parseSnowflake(261787484160069632n); // { timestamp: 2026-12-24T09:30:00.000Z, worker: 17, count: 0 }
 * ```
 * @throws {InvalidArgumentError} if `id` is not a bigint from 0 to 2^63 - 1
 */
export function parseSnowflake(id: bigint): SnowflakeParts {
  checkArgument('id', id, SNOWFLAKE_ARGUMENT);
  const timeAndWorker = Number(id / BigInt(IDS_PER_MS));
  return {
    timestamp: new Date(EPOCH_MS + Math.floor(timeAndWorker / MAX_WORKERS)),
    worker: timeAndWorker % MAX_WORKERS,
    count: Number(id % BigInt(IDS_PER_MS)),
  };
}

/**
 * Formats a Snowflake ID as 16 hexadecimal digits. The strings sort in the same order as the IDs, and `BigInt('0x' +
 * text)` converts one back.
 * @throws {InvalidArgumentError} if `id` is not a bigint from 0 to 2^63 - 1
 */
export function formatSnowflake(id: bigint): string {
  checkArgument('id', id, SNOWFLAKE_ARGUMENT);
  return id.toString(16).padStart(16, '0');
}

const SNOWFLAKE_ARGUMENT = {
  expected: 'a bigint from 0 to 2^63 - 1',
  matches: (value: unknown) => typeof value === 'bigint' && value >= 0n && value < 2n ** 63n,
};
