import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PathMap } from '#01-data-model/path-map.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

const KEYS = 500;
const pathOf = (key: number): string => `/locks/${key}`;

const keyArbitrary = fc.nat(KEYS - 1);
const stepArbitrary = fc.record({ key: keyArbitrary, isDelete: fc.boolean() });
const stepsArbitrary = fc.array(stepArbitrary, { minLength: 1000, maxLength: 4000, size: 'max' });

/** Shrinking thousands of steps takes minutes, and the seed is enough to reproduce a failure. */
const RUNS = { numRuns: 15, endOnFailure: true };

/** Runs a `PathMap` and a `Map` side by side. Uses `assert` because `expect` is too slow for a million comparisons. */
class MapPair {
  readonly actual = new PathMap<object>();
  readonly model = new Map<string, object>();

  apply({ key, isDelete }: { key: number; isDelete: boolean }): void {
    const path = pathOf(key);
    if (isDelete) {
      assert.equal(this.actual.delete(path), this.model.delete(path));
    } else {
      const value = { key };
      this.actual.set(path, value);
      this.model.set(path, value);
    }
    this.compare(path);
  }

  compare(path: string): void {
    assert.equal(this.actual.get(path), this.model.get(path));
    assert.equal(this.actual.has(path), this.model.has(path));
    assert.equal(this.actual.keyOf(path), this.model.has(path) ? path : undefined);
    assert.equal(this.actual.size, this.model.size);
  }
}

test('behaves like a Map, including iteration order', async () => {
  await fc.assert(
    fc.property(stepsArbitrary, stepsArbitrary, (mixed, later) => {
      const maps = new MapPair();
      for (const step of mixed) maps.apply(step);
      for (let key = 0; key < KEYS; key++) maps.compare(pathOf(key));
      expect([...maps.actual]).toEqual([...maps.model]);
      // Grow the map, then delete most of it.
      for (const { key } of later) maps.apply({ key, isDelete: false });
      for (const { key } of later) maps.apply({ key, isDelete: key % 10 !== 0 });
      for (let key = 0; key < KEYS; key++) maps.compare(pathOf(key));
      expect([...maps.actual]).toEqual([...maps.model]);
      expect([...maps.actual.values()]).toEqual([...maps.model.values()]);
    }),
    RUNS,
  );
});

test('iterates like a Map while entries are added and deleted', async () => {
  await fc.assert(
    fc.property(stepsArbitrary, fc.integer({ min: 1, max: 8 }), (steps, stepsBetween) => {
      const maps = new MapPair();
      for (let key = 0; key < KEYS; key += 2) maps.apply({ key, isDelete: false });
      const [actual, expected] = [maps.actual[Symbol.iterator](), maps.model[Symbol.iterator]()];
      for (let offset = 0; offset < steps.length; offset += stepsBetween) {
        expect(actual.next()).toEqual(expected.next());
        for (const step of steps.slice(offset, offset + stepsBetween)) maps.apply(step);
      }
      expect([...actual]).toEqual([...expected]);
    }),
    RUNS,
  );
});

test('a large map stays correct during an incremental rehash', () => {
  const random = new SeededRandom('moving');
  const [actual, model] = [new PathMap<object>(), new Map<string, object>()];
  let checksDuringRehash = 0;
  // Grow, shrink, and grow again.
  for (const [steps, deleteProbability] of [
    [200_000, 0.1],
    [200_000, 0.9],
    [100_000, 0.1],
  ] as const) {
    for (let step = 0; step < steps; step++) {
      const path = pathOf(random.integer(50_000));
      if (random.withProbability(deleteProbability)) {
        if (actual.delete(path) !== model.delete(path)) throw new Error(`only one of the maps contained ${path}`);
      } else {
        const value = { step };
        actual.set(path, value);
        model.set(path, value);
      }
      const other = pathOf(random.integer(50_000));
      if (actual.get(other) !== model.get(other)) throw new Error(`the maps disagree on ${other}`);
      if (Reflect.get(actual, 'oldSlots') !== null) checksDuringRehash++;
    }
    expect(actual.size).toBe(model.size);
    const expected = model.values();
    for (const value of actual.values())
      if (value !== expected.next().value) throw new Error('the iteration order differs');
  }
  expect(checksDuringRehash).toBeGreaterThan(500);
});

test('distinguishes paths with the same hash', () => {
  // This many 32-bit hashes include a collision in all but about 1 in 30,000 runs.
  const map = new PathMap<{ key: number }>();
  const keys = Array.from({ length: 300_000 }, (_, key) => key);
  // Scramble the keys, because similar paths such as consecutive numbers never collide.
  const mixedPathOf = (key: number): string => `/${Math.imul(key, 0x9e3779b1)}/${Math.imul(key, 0x85ebca6b)}`;
  for (const key of keys) {
    if (map.has(mixedPathOf(key))) throw new Error(`${mixedPathOf(key)} was found before it was inserted`);
    map.set(mixedPathOf(key), { key });
  }
  expect(keys.filter((key) => map.get(mixedPathOf(key))?.key !== key)).toEqual([]);
  expect(map.size).toBe(keys.length);
});

test('repeated inserts and deletes do not leak memory', () => {
  const map = new PathMap<object>();
  const sizes = (): number[] => ['paths', 'valuesByIndex', 'slots'].map((name) => Reflect.get(map, name).length);
  const emptySizes = sizes();
  for (let i = 0; i < 10_000; i++) {
    map.set('/locks/payout', {});
    map.delete('/locks/payout');
  }
  expect(Math.max(...sizes())).toBeLessThan(2100);
  for (let key = 0; key < 10_000; key++) map.set(pathOf(key), {});
  expect(Math.min(...sizes())).toBeGreaterThan(10_000);
  for (let key = 0; key < 10_000; key++) map.delete(pathOf(key));
  for (let i = 0; i < 10_000; i++) {
    map.set('/locks/payout', {});
    map.delete('/locks/payout');
  }
  expect(sizes()[2]).toBe(emptySizes[2]);
  expect(Math.max(...sizes())).toBeLessThan(2100);
});
