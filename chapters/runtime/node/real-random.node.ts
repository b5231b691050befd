/**
 * The `Random` implementation for real processes. It is cryptographically secure, because session passwords depend on
 * it.
 */
import { randomInt } from 'node:crypto';
import type { Random } from '#00-introduction/world.js';

export class RealRandom implements Random {
  integer(bound: number): number {
    return randomInt(bound);
  }
}
