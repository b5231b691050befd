/**
 * A latency histogram with log-linear buckets and a relative error below 1%.
 *
 * Each value up to 255 ticks has its own bucket. Above that, every power of two is divided into 128 equal buckets, so
 * finding a bucket takes one `clz32` and a shift, and 3,200 counters cover 0.1 µs to 214 s. Computing a percentile
 * scans the counters. The design follows Gil Tene's HdrHistogram.
 */

/** Buckets are measured in ticks of 0.1 µs. */
const TICKS_PER_US = 10;

const SUB_BUCKET_BITS = 7;
const SUB_BUCKETS = 1 << SUB_BUCKET_BITS;
const MAX_TICKS = 0x7fff_ffff;

/** The total number of buckets. The last one contains `MAX_TICKS`. */
const BUCKETS = bucketOf(MAX_TICKS) + 1;

export class LatencyHistogram {
  private readonly counters = new Float64Array(BUCKETS);
  private total = 0;
  private largestUs = 0;

  /** Records a latency `occurrences` times. Values above 214 s go into the last bucket. */
  record(latencyUs: number, occurrences = 1): void {
    const ticks = Math.min(MAX_TICKS, Math.max(0, Math.round(latencyUs * TICKS_PER_US)));
    const bucket = bucketOf(ticks);
    this.counters[bucket] = (this.counters[bucket] as number) + occurrences;
    this.total += occurrences;
    if (latencyUs > this.largestUs) this.largestUs = latencyUs;
  }

  /** Merges another histogram into this one. */
  add(other: LatencyHistogram): void {
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      this.counters[bucket] = (this.counters[bucket] as number) + (other.counters[bucket] as number);
    }
    this.total += other.total;
    if (other.largestUs > this.largestUs) this.largestUs = other.largestUs;
  }

  get count(): number {
    return this.total;
  }

  /** The exact maximum latency. */
  get maxUs(): number {
    return this.largestUs;
  }

  /**
   * Returns a percentile, rounded up to the upper bound of its bucket so that latency is never understated.
   * @param percent greater than 0 and at most 100
   * @returns the latency in µs; 0 if the histogram is empty
   */
  percentileUs(percent: number): number {
    const rank = Math.max(1, Math.ceil((percent / 100) * this.total));
    let cumulativeCount = 0;
    // The last bucket has no upper bound.
    for (let bucket = 0; bucket < BUCKETS - 1; bucket++) {
      cumulativeCount += this.counters[bucket] as number;
      if (cumulativeCount >= rank) return Math.min(highestTicksOf(bucket) / TICKS_PER_US, this.largestUs);
    }
    return this.largestUs;
  }
}

function bucketOf(ticks: number): number {
  // The number of low bits to drop so that the 8 most significant bits remain.
  const shift = Math.max(0, 31 - Math.clz32(ticks) - SUB_BUCKET_BITS);
  return shift * SUB_BUCKETS + (ticks >>> shift);
}

function highestTicksOf(bucket: number): number {
  if (bucket < 2 * SUB_BUCKETS) return bucket;
  const shift = Math.floor(bucket / SUB_BUCKETS) - 1;
  const lowest = (bucket - shift * SUB_BUCKETS) * 2 ** shift;
  return lowest + 2 ** shift - 1;
}
