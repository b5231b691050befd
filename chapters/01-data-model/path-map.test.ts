import assert from 'node:assert/strict';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { PathMap } from '#01-data-model/path-map.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

const KEYS = 500;
const pathOf = (key: number): string => `/locks/${key}`;

const aKey = fc.nat(KEYS - 1);
const aStep = fc.record({ key: aKey, isDelete: fc.boolean() });
const someSteps = fc.array(aStep, { minLength: 1000, maxLength: 4000, size: 'max' });

/** Shrinking thousands of steps takes minutes, and the seed is enough to reproduce a failure. */
const RUNS = { numRuns: 15, endOnFailure: true };

/** Runs a `PathMap` and a `Map` side by side. Uses `assert` because `expect` is too slow for a million comparisons. */
class Twins {
  readonly ours = new PathMap<object>();
  readonly model = new Map<string, object>();

  do({ key, isDelete }: { key: number; isDelete: boolean }): void {
    const path = pathOf(key);
    if (isDelete) {
      assert.equal(this.ours.delete(path), this.model.delete(path));
    } else {
      const value = { key };
      this.ours.set(path, value);
      this.model.set(path, value);
    }
    this.compare(path);
  }

  compare(path: string): void {
    assert.equal(this.ours.get(path), this.model.get(path));
    assert.equal(this.ours.has(path), this.model.has(path));
    assert.equal(this.ours.size, this.model.size);
  }
}

test('behaves like a Map, including iteration order', () => {
  fc.assert(
    fc.property(someSteps, someSteps, (mixed, later) => {
      const twins = new Twins();
      for (const step of mixed) twins.do(step);
      for (let key = 0; key < KEYS; key++) twins.compare(pathOf(key));
      expect([...twins.ours]).toEqual([...twins.model]);
      // Grow the map, then delete most of it.
      for (const { key } of later) twins.do({ key, isDelete: false });
      for (const { key } of later) twins.do({ key, isDelete: key % 10 !== 0 });
      for (let key = 0; key < KEYS; key++) twins.compare(pathOf(key));
      expect([...twins.ours]).toEqual([...twins.model]);
      expect([...twins.ours.values()]).toEqual([...twins.model.values()]);
    }),
    RUNS,
  );
});

test('iterates like a Map while entries are added and deleted', () => {
  fc.assert(
    fc.property(someSteps, fc.integer({ min: 1, max: 8 }), (steps, stepsBetween) => {
      const twins = new Twins();
      for (let key = 0; key < KEYS; key += 2) twins.do({ key, isDelete: false });
      const [ours, theirs] = [twins.ours[Symbol.iterator](), twins.model[Symbol.iterator]()];
      for (let at = 0; at < steps.length; at += stepsBetween) {
        expect(ours.next()).toEqual(theirs.next());
        for (const step of steps.slice(at, at + stepsBetween)) twins.do(step);
      }
      expect([...ours]).toEqual([...theirs]);
    }),
    RUNS,
  );
});

test('a large map stays correct during an incremental rehash', () => {
  const random = new SeededRandom('moving');
  const [ours, model] = [new PathMap<object>(), new Map<string, object>()];
  let checkedWhileMoving = 0;
  // Grow, shrink, and grow again.
  for (const [steps, chanceOfDelete] of [
    [200_000, 0.1],
    [200_000, 0.9],
    [100_000, 0.1],
  ] as const) {
    for (let step = 0; step < steps; step++) {
      const path = pathOf(random.integer(50_000));
      if (random.withProbability(chanceOfDelete)) {
        if (ours.delete(path) !== model.delete(path)) throw new Error(`only one of the maps contained ${path}`);
      } else {
        const value = { step };
        ours.set(path, value);
        model.set(path, value);
      }
      const other = pathOf(random.integer(50_000));
      if (ours.get(other) !== model.get(other)) throw new Error(`the maps disagree on ${other}`);
      if (Reflect.get(ours, 'oldSlots') !== null) checkedWhileMoving++;
    }
    expect(ours.size).toBe(model.size);
    const theirs = model.values();
    for (const value of ours.values())
      if (value !== theirs.next().value) throw new Error('the iteration order differs');
  }
  expect(checkedWhileMoving).toBeGreaterThan(500);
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
