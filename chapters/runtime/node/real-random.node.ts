/**
 * The `Random` implementation for real processes. It is cryptographically secure, because session passwords depend on
 * it.
 */
import { randomInt } from 'node:crypto';
import type { Random } from '#00-introduction/world.js';
import { checkRandomBound } from '#runtime/random-bound.js';

export class RealRandom implements Random {
  integer(bound: number): number {
    checkRandomBound(bound);
    return randomInt(bound);
  }
}
