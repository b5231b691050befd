/** How a play went: when each client was told of its writes, and what happened meanwhile. */

export interface Timeline {
  readonly durationMs: number;
  /** By the name of the client. */
  readonly writes: ReadonlyMap<string, readonly AckSample[]>;
  readonly events: readonly TimelineEvent[];
}

export interface AckSample {
  readonly atMs: number;
  /** So many writes, all at once. */
  readonly count: number;
}

export interface TimelineEvent {
  readonly atMs: number;
  /** `server 3 is killed`. */
  readonly text: string;
}

/** In which of so many equal parts of the whole time something was. */
export const bucketOf = ({ durationMs }: Timeline, atMs: number, buckets: number): number =>
  Math.min(buckets - 1, Math.floor((atMs / durationMs) * buckets));

/** @returns how many writes a client was told of in each of so many equal parts of the whole time */
export function writesPerBucket(timeline: Timeline, name: string, buckets: number): number[] {
  const counts = new Array<number>(buckets).fill(0);
  for (const { atMs, count } of timeline.writes.get(name) ?? []) {
    const bucket = bucketOf(timeline, atMs, buckets);
    counts[bucket] = (counts[bucket] ?? 0) + count;
  }
  return counts;
}
