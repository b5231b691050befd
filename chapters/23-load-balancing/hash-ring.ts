/**
 * Consistent hashing: each key has its member, and when members come and go, few keys change theirs.
 *
 * Members and keys have places on a ring of 2^32 places, by the hashes of their names. A key belongs to the first member that
 * comes behind it. A member has many points on the ring, since one for each would cut it into very unequal pieces.
 *
 * Invariant: a key moves only away from a member that has left, or to one that has come.
 */

/** The busiest of ten members has a tenth more than its part then. With ten times as many points it would be a twentieth. */
const POINTS_PER_MEMBER = 160;

/** More members than that are not told apart. */
const MAX_MEMBERS = 2 ** 20;

export class HashRing {
  private readonly ids: readonly string[];
  private readonly idSet: ReadonlySet<string>;
  /** Place and member in one number, in the order of the places: numbers are sorted much faster than objects. */
  private readonly points: Float64Array;

  /** @param ids of the members */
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
   * @param isAvailable whether a member can be asked; one that can't is passed over, as if it had no points
   * @returns the id of the key's member; undefined when nobody can be asked
   */
  find(key: string, isAvailable: (id: string) => boolean = () => true): string | undefined {
    const { points, ids } = this;
    const first = this.lowerBound(hash(key) * MAX_MEMBERS);
    for (let skipped = 0; skipped < points.length; skipped++) {
      // Behind the last one comes the first.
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

/** FNV-1a, with the last steps of MurmurHash3, without which names that differ in their last letter stay neighbours. */
function hash(text: string): number {
  let value = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) value = Math.imul(value ^ text.charCodeAt(index), 0x01000193);
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}
