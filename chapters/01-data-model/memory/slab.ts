/**
 * Slabs: blocks of memory shared by many nodes. A tree may have millions of nodes. If every stat field and data buffer
 * were a separate object, the garbage collector would have to trace ten objects per node instead of one, and its pauses
 * would stall the server.
 *
 * Records are bump-allocated and their bytes are never reused, because a reply may still refer to them. The garbage
 * collector frees a slab once nothing refers to it. Each slab counts its live bytes, so that `NodeCompactor` can move
 * the last few nodes out of a slab that is mostly garbage.
 */
import { Buffer } from 'node:buffer';
import { reportMemoryGrowth } from '#01-data-model/memory/memory-growth.js';

const SLAB_BYTES = 0x4000;

/**
 * The longest data that is copied into a slab. Node allocates shorter Buffers from a shared pool, which each of them
 * would pin.
 */
export const MAX_SLAB_DATA_BYTES = 0x1000;

export class Slab {
  readonly bytes = Buffer.allocUnsafeSlow(SLAB_BYTES);
  readonly view = new DataView(this.bytes.buffer, this.bytes.byteOffset, SLAB_BYTES);
  private usedBytes = 0;
  private liveBytes = 0;

  /** Returns a slab with room for a record of this size, which must be smaller than a slab. */
  static withCapacity(bytes: number): Slab {
    if (current.usedBytes + bytes > SLAB_BYTES) {
      current = new Slab();
      reportMemoryGrowth(SLAB_BYTES);
    }
    return current;
  }

  /** The slab is full, and more than half of it is garbage. */
  get isSparse(): boolean {
    return 2 * this.liveBytes < SLAB_BYTES && this !== current;
  }

  /** @returns the offset of the new record */
  allocate(bytes: number): number {
    const offset = this.usedBytes;
    this.usedBytes += bytes;
    this.liveBytes += bytes;
    return offset;
  }

  /** Counts these bytes as garbage. They stay readable. */
  release(bytes: number): void {
    this.liveBytes -= bytes;
  }
}

let current = new Slab();

/** For a few hundred bytes this is much faster than `set`, which requires allocating a view of the source range. */
export function copyBytes(from: DataView, fromOffset: number, to: DataView, toOffset: number, bytes: number): void {
  let i = 0;
  for (; i + 4 <= bytes; i += 4) to.setInt32(toOffset + i, from.getInt32(fromOffset + i, true), true);
  for (; i < bytes; i++) to.setUint8(toOffset + i, from.getUint8(fromOffset + i));
}

/** The same bytes in a Buffer that pins no other memory. Copies only if `bytes` is a view of something larger. */
export function toUnpooledBuffer(bytes: Buffer): Buffer {
  if (bytes.buffer.byteLength === bytes.length) return bytes;
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}
