/**
 * Adler-32, the checksum of logs and snapshots. It consists of two 16-bit sums modulo 65521. The low sum adds up the
 * bytes. The high sum adds up the low sum after each byte, which makes the checksum sensitive to byte order.
 *
 * Every byte of every log entry passes through this code, so it has two optimizations. It defers the modulo for as long
 * as the sums fit in 32 bits. It also adds four bytes at a time, in the 16-bit halves of two integers, which is twice
 * as fast as a byte-by-byte loop.
 *
 * @apache java.util.zip.Adler32
 */

const MODULUS = 65521;

/** The longest run for which the high sum stays below 2^32, given that both sums start below the modulus. */
const MAX_RUN_BYTES = 5552;

/** 22 words, the most for which each sum of sums, at most 255 * (1 + 2 + … + 22), fits in 16 bits. */
const MAX_BLOCK_BYTES = 88;

const MAX_CACHED_BYTES = 0x40_0000;

/** Selects bytes 0 and 2 of a 32-bit word. */
const ALTERNATE_BYTES_MASK = 0x00ff_00ff;

export class Adler32 {
  private low = 1;
  private high = 0;
  /**
   * Caches the view of the last input, which is usually the same buffer. Large buffers are not cached, so they can be
   * freed.
   */
  private cachedBytes: Uint8Array | null = null;
  private view: DataView | null = null;

  /** The checksum of all bytes since the last reset, as an unsigned 32-bit integer. */
  get value(): number {
    return this.high * 0x10000 + this.low;
  }

  reset(): void {
    this.low = 1;
    this.high = 0;
  }

  /** Adds the bytes from `start` (inclusive) to `end` (exclusive). */
  update(bytes: Uint8Array, start = 0, end = bytes.length): void {
    const view = this.viewOf(bytes);
    for (let at = start; at < end; at += MAX_RUN_BYTES) this.addRun(view, at, Math.min(at + MAX_RUN_BYTES, end));
  }

  private viewOf(bytes: Uint8Array): DataView {
    if (this.cachedBytes === bytes && this.view !== null) return this.view;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const isCacheable = bytes.length <= MAX_CACHED_BYTES;
    this.cachedBytes = isCacheable ? bytes : null;
    this.view = isCacheable ? view : null;
    return view;
  }

  private addRun(view: DataView, start: number, end: number): void {
    let { low, high } = this;
    let at = start;
    while (end - at >= 4) {
      const blockEnd = Math.min(at + MAX_BLOCK_BYTES, end - ((end - at) & 3));
      high = (high + (blockEnd - at) * low) | 0;
      // `even` sums bytes 0 and 2 of each word, and `odd` bytes 1 and 3. The other two accumulate these after each
      // word.
      let even = 0;
      let odd = 0;
      let evenSums = 0;
      let oddSums = 0;
      for (; at < blockEnd; at += 4) {
        const word = view.getInt32(at, true);
        even = (even + (word & ALTERNATE_BYTES_MASK)) | 0;
        odd = (odd + ((word >>> 8) & ALTERNATE_BYTES_MASK)) | 0;
        evenSums = (evenSums + even) | 0;
        oddSums = (oddSums + odd) | 0;
      }
      const sum0 = even & 0xffff;
      const sum1 = odd & 0xffff;
      const sum2 = even >>> 16;
      const sum3 = odd >>> 16;
      const sums = (evenSums & 0xffff) + (evenSums >>> 16) + (oddSums & 0xffff) + (oddSums >>> 16);
      // `4 * sums` weights each byte as if it were first in its word. Bytes 1, 2 and 3 count 1, 2 and 3 times less.
      high = (high + 4 * sums - sum1 - 2 * sum2 - 3 * sum3) | 0;
      low = (low + sum0 + sum1 + sum2 + sum3) | 0;
    }
    for (; at < end; at++) {
      low = (low + view.getUint8(at)) | 0;
      high = (high + low) | 0;
    }
    this.low = low % MODULUS;
    this.high = (high >>> 0) % MODULUS;
  }
}

const shared = new Adler32();

/** Returns the checksum of a single byte range. */
export function adler32(bytes: Uint8Array, start = 0, end = bytes.length): number {
  shared.reset();
  shared.update(bytes, start, end);
  return shared.value;
}
