/**
 * An array that grows without pauses. A plain array grows by copying all of its elements, which stalls the server for
 * tens of milliseconds once there are a million.
 */

const CHUNK_BITS = 13;
const OFFSET_MASK = (1 << CHUNK_BITS) - 1;

export class ChunkedArray<T> {
  private readonly chunks: T[][];
  private count = 1;

  constructor(first: T) {
    this.chunks = [[first]];
  }

  get length(): number {
    return this.count;
  }

  /** @param index less than `length` */
  get(index: number): T {
    return (this.chunks[index >> CHUNK_BITS] as T[])[index & OFFSET_MASK] as T;
  }

  /** @param index less than `length` */
  set(index: number, value: T): void {
    (this.chunks[index >> CHUNK_BITS] as T[])[index & OFFSET_MASK] = value;
  }

  push(value: T): void {
    // Only the first chunk grows gradually, so that a short array stays small.
    if ((this.count & OFFSET_MASK) === 0) this.chunks.push(new Array(OFFSET_MASK + 1));
    this.set(this.count++, value);
  }
}
