/** The timeline of a finale: when each client's writes were acknowledged, and the events in between. */

export interface Timeline {
  readonly durationMs: number;
  /** Keyed by client name. */
  readonly writes: ReadonlyMap<string, readonly AckSample[]>;
  readonly events: readonly TimelineEvent[];
}

export interface AckSample {
  readonly atMs: number;
  /** The number of writes acknowledged since the previous sample. */
  readonly count: number;
}

export interface TimelineEvent {
  readonly atMs: number;
  /** `server 3 is killed`. */
  readonly text: string;
}

/** The bucket that contains a time, when the run is divided into `buckets` equal intervals. */
export const bucketOf = ({ durationMs }: Timeline, atMs: number, buckets: number): number =>
  Math.min(buckets - 1, Math.floor((atMs / durationMs) * buckets));

/** Counts a client's acknowledged writes in each of `buckets` equal intervals. */
export function writesPerBucket(timeline: Timeline, name: string, buckets: number): number[] {
  const counts = new Array<number>(buckets).fill(0);
  for (const { atMs, count } of timeline.writes.get(name) ?? []) {
    const bucket = bucketOf(timeline, atMs, buckets);
    counts[bucket] = (counts[bucket] ?? 0) + count;
  }
  return counts;
}
