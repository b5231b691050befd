/**
 * Adler-32, the checksum of both kinds of data file: two sums modulo 65521, kept in 16 bits each. The low one adds
 * up the bytes, the high one adds up the low one after each byte, so that the order of bytes counts too.
 *
 * Every byte of every log entry goes through here. So the modulo is put off for as long as the sums fit 32 bits, and
 * four bytes are read and added at once, as the halves of two ints: that takes half the time of one byte after the other.
 *
 * @apache java.util.zip.Adler32
 */

const MODULUS = 65521;

/** The most bytes, from sums below the modulus, after which the high sum is still below 2^32. */
const MAX_RUN_BYTES = 5552;

/** 22 ints: the sums of sums, at most 255 * (1 + 2 + … + 22), then still fit 16 bits. */
const MAX_BLOCK_BYTES = 88;

const MAX_CACHED_BYTES = 0x40_0000;

/** Every other byte of an int. */
const ALTERNATE_BYTES_MASK = 0x00ff_00ff;

export class Adler32 {
  private low = 1;
  private high = 0;
  /** What was summed last, and a view of it: mostly it is the same memory again. None that is large is kept from being freed. */
  private cachedBytes: Uint8Array | null = null;
  private view: DataView | null = null;

  /** The checksum of all bytes since the start, as an unsigned 32-bit number. */
  get value(): number {
    return this.high * 0x10000 + this.low;
  }

  reset(): void {
    this.low = 1;
    this.high = 0;
  }

  /** Takes in the bytes from `start` up to, not including, `end`. */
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
      // Bytes 0 and 2 of each int, and bytes 1 and 3; and what these sums were after each int, added up.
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
      // As if all four bytes of an int were its first one; the others count once, twice and three times less.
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

/** The checksum of one piece of memory. */
export function adler32(bytes: Uint8Array, start = 0, end = bytes.length): number {
  shared.reset();
  shared.update(bytes, start, end);
  return shared.value;
}
