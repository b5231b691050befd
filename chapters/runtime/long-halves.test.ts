import { expect, test } from 'vitest';
import { longOf, lowerInt, upperInt } from '#runtime/long-halves.js';

test.each([
  [0n, 0, 0],
  [-1n, -1, -1],
  [0x1_0000_0002n, 1, 2],
  [-0x1_0000_0000n, -1, 0],
  [0x7fff_ffff_ffff_fffen, 0x7fff_ffff, -2],
])('splits %d into %d and %d, and recombines them', (long, upper, lower) => {
  expect([upperInt(long), lowerInt(long)]).toEqual([upper, lower]);
  expect(longOf(upper, lower)).toBe(long);
  expect(longOf(upper, lower >>> 0)).toBe(long);
});
