/**
 * A seeded pseudorandom number generator: sfc32, which is small and passes the standard statistical tests. It is not
 * cryptographically secure.
 *
 * Each component of a simulation draws from its own stream (see `fork`), so an extra draw in one component does not
 * change the values that the others get.
 */
import type { Random } from '#00-introduction/world.js';
import { checkRandomBound } from '#runtime/random-bound.js';

const TWO_POW_32 = 2 ** 32;

export class SeededRandom implements Random {
  /** The seed, followed by the names of the forks that led to this stream. */
  private readonly path: string;
  private a: number;
  private b: number;
  private c: number;
  private counter = 1;

  /** @param seed a number, or a string such as the path of a fork */
  constructor(seed: number | string) {
    this.path = String(seed);
    this.a = hash(this.path, 0x811c9dc5);
    this.b = hash(this.path, 0x9e3779b9);
    this.c = hash(this.path, 0x243f6a88);
    for (let i = 0; i < 15; i++) this.next();
  }

  /** Returns an independent stream that depends only on this stream's seed and `name`, not on earlier draws. */
  fork(name: string): SeededRandom {
    return new SeededRandom(`${this.path}/${name}`);
  }

  /** @throws {RangeError} unless the bound is an integer from 1 to 2^32 */
  integer(bound: number): number {
    checkRandomBound(bound);
    // Rejection sampling avoids modulo bias.
    const limit = TWO_POW_32 - (TWO_POW_32 % bound);
    let sample = this.next();
    while (sample >= limit) sample = this.next();
    return sample % bound;
  }

  /** @param items at least one */
  pick<T>(items: readonly T[]): T {
    return items[this.integer(items.length)] as T;
  }

  /** Returns true with the given probability, from 0 to 1. Always draws exactly once, so later draws are unaffected. */
  withProbability(probability: number): boolean {
    return this.next() < probability * TWO_POW_32;
  }

  /** Returns a duration in the inclusive range, in milliseconds with microsecond resolution. */
  betweenMs([minMs, maxMs]: readonly [number, number]): number {
    return minMs + this.integer(Math.round((maxMs - minMs) * 1000) + 1) / 1000;
  }

  /** Returns 32 random bits. */
  private next(): number {
    const sum = (this.a + this.b + this.counter) | 0;
    this.counter = (this.counter + 1) | 0;
    this.a = this.b ^ (this.b >>> 9);
    this.b = (this.c + (this.c << 3)) | 0;
    this.c = (((this.c << 21) | (this.c >>> 11)) + sum) | 0;
    return sum >>> 0;
  }
}

/**
 * FNV-1a over the UTF-16 code units, followed by MurmurHash3's finalizer so that every input bit affects every output
 * bit.
 */
function hash(text: string, basis: number): number {
  let value = basis;
  for (let i = 0; i < text.length; i++) value = Math.imul(value ^ text.charCodeAt(i), 0x01000193);
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return value ^ (value >>> 16);
}
