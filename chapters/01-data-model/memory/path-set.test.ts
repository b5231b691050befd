import fc from 'fast-check';
import { expect, test } from 'vitest';
import { PathSet } from '#01-data-model/memory/path-set.js';

const LONG = 'x'.repeat(16_383);
const BYTES_BY_PATH = new Map([
  ['/a', 2],
  ['/é', 2],
  ['/東', 4],
  [LONG, 16_383],
  [`${LONG}a`, 16_384],
  [`${LONG}b`, 16_384],
]);

test('behaves like a Set, and adds up the memory of its paths', () => {
  const steps = fc.tuple(fc.constantFrom('add', 'delete'), fc.constantFrom(...BYTES_BY_PATH.keys()));
  fc.assert(
    fc.property(fc.array(steps), (changes) => {
      const [paths, model] = [new PathSet(), new Set<string>()];
      for (const [kind, path] of changes) {
        if (kind === 'delete') expect(paths.delete(path)).toBe(model.delete(path));
        else expect(paths.add(path).size).toBe(model.add(path).size);
      }
      expect([...paths.entries()]).toEqual([...model.entries()]);
      for (const path of BYTES_BY_PATH.keys()) expect(paths.has(path)).toBe(model.has(path));
      expect(paths.sizeBytes).toBe([...model].reduce((sum, path) => sum + (BYTES_BY_PATH.get(path) as number), 0));
      paths.clear();
      expect([paths.size, paths.sizeBytes]).toEqual([0, 0]);
    }),
  );
});
