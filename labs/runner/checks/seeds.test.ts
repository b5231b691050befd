import { expect, test } from 'vitest';
import { consecutiveSeeds, isDerivedSeed, withDerivedSeeds } from './seeds.js';

const PUBLIC = consecutiveSeeds(1001, 60);

test("a teacher's seeds add as many runs as there are public ones", () => {
  const seeds = withDerivedSeeds(PUBLIC, [4711], 's1');
  expect(seeds.filter((seed) => !isDerivedSeed(seed))).toEqual(PUBLIC);
  expect(seeds.slice(0, 60)).toEqual(PUBLIC);
  expect(new Set(seeds).size).toBe(120);
  expect(withDerivedSeeds(PUBLIC, null, 's1')).toEqual(PUBLIC);
});

test("derived seeds are reproducible, and depend on each of the teacher's seeds and on the check", () => {
  const derived = (teacherSeeds: number[], id: string) => withDerivedSeeds(PUBLIC, teacherSeeds, id).slice(60).join();
  expect(derived([1, 2], 's1')).toBe(derived([1, 2], 's1'));
  expect(
    new Set([derived([1, 2], 's1'), derived([1, 3], 's1'), derived([3, 2], 's1'), derived([1, 2], 's2')]).size,
  ).toBe(4);
});
