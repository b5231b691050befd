import { expect, test } from 'vitest';
import { ChurnMap } from '#runtime/churn-map.js';

test('entries and their order survive the copies', () => {
  const map = new ChurnMap<number, string>();
  const expected = new Map<number, string>();
  for (let key = 0; key < 500; key++) {
    for (const one of [map, expected]) one.set(key, `value ${key}`);
    if (key % 10 !== 0) expect(map.delete(key - 5)).toBe(expected.delete(key - 5));
    expect(map.keys().map((one) => [one, map.get(one)])).toEqual([...expected]);
    expect(map.size).toBe(expected.size);
  }
});
