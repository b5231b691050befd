import { expect, test } from 'vitest';
import { shrink } from '#tests/differential/shrink.js';

const numbers = Array.from({ length: 100 }, (_, i) => i);

test('keeps only the items needed for the failure, in order', async () => {
  const fails = async (candidate: readonly number[]) =>
    candidate.includes(17) && candidate.includes(63) && candidate.includes(98);
  expect(await shrink(numbers, fails)).toEqual([17, 63, 98]);
});

test('preserves an order-dependent failure', async () => {
  const fails = async (candidate: readonly number[]) =>
    candidate.indexOf(40) > -1 && candidate.indexOf(40) < candidate.indexOf(41);
  expect(await shrink(numbers, fails)).toEqual([40, 41]);
});

test('repeatedly replaces an item with a simpler one', async () => {
  const fails = async (candidate: readonly number[]) => candidate.some((n) => n >= 12);
  const simpler = (n: number): number[] => (n > 0 ? [n - 1] : []);
  expect(await shrink(numbers, fails, simpler)).toEqual([12]);
});

test('leaves a sequence unchanged if every item is needed', async () => {
  const fails = async (candidate: readonly number[]) => candidate.length === numbers.length;
  expect(await shrink(numbers, fails)).toEqual(numbers);
});
