/**
 * Consistent hashing: maps each key to a member so that few keys move when members join or leave.
 *
 * Members and keys are hashed onto a ring of 2^32 positions, and a key belongs to the first member at or after its
 * position. Each member has many points (virtual nodes), because a single point each would divide the ring very
 * unevenly.
 *
 * Invariant: a key moves only from a member that has left or to one that has joined.
 */

/** With 160 points, the busiest of ten members gets about 10% more than its share. With 1,600, it would be about 5%. */
const POINTS_PER_MEMBER = 160;

/** The limit imposed by packing a member index into each point. */
const MAX_MEMBERS = 2 ** 20;

export class HashRing {
  private readonly ids: readonly string[];
  private readonly idSet: ReadonlySet<string>;
  /**
   * Sorted points, each packing a position and a member index into one number. Numbers sort much faster than objects.
   */
  private readonly points: Float64Array;

  /** @param ids the member IDs */
  constructor(ids: readonly string[], pointsPerMember = POINTS_PER_MEMBER) {
    this.ids = ids;
    this.idSet = new Set(ids);
    this.points = new Float64Array(ids.length * pointsPerMember);
    let next = 0;
    for (const [member, id] of ids.entries()) {
      for (let point = 0; point < pointsPerMember; point++) {
        this.points[next++] = hash(`${id} ${point}`) * MAX_MEMBERS + member;
      }
    }
    this.points.sort();
  }

  get size(): number {
    return this.ids.length;
  }

  has(id: string): boolean {
    return this.idSet.has(id);
  }

  /**
   * @param isAvailable whether a member can be used. An unavailable member is skipped as if it had no points.
   * @returns the ID of the member that owns `key`, or undefined if none is available
   */
  find(key: string, isAvailable: (id: string) => boolean = () => true): string | undefined {
    const { points, ids } = this;
    const first = this.lowerBound(hash(key) * MAX_MEMBERS);
    for (let skipped = 0; skipped < points.length; skipped++) {
      // Wrap around at the end of the ring.
      const id = ids[(points[(first + skipped) % points.length] as number) % MAX_MEMBERS] as string;
      if (isAvailable(id)) return id;
    }
    return undefined;
  }

  private lowerBound(position: number): number {
    let [low, high] = [0, this.points.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.points[middle] as number) < position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * FNV-1a followed by MurmurHash3's finalizer. Without the finalizer, names that differ only in their last character
 * cluster.
 */
function hash(text: string): number {
  let value = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) value = Math.imul(value ^ text.charCodeAt(index), 0x01000193);
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}
