import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PathSet } from '#01-data-model/memory/path-set.js';

const LONG = 'x'.repeat(16_383);
const BYTES_BY_PATH = new Map([
  ['/a', 2],
  ['/é', 2],
  ['/東', 4],
  [LONG, 24_574.5],
  [`${LONG}a`, 24_576],
  [`${LONG}b`, 24_576],
]);

test.each([0, 511])(
  'with %i other paths, behaves like a Set and adds up the memory of counted paths',
  async (count) => {
    const others = Array.from({ length: count }, (_, i) => `/${i}`);
    const steps = fc.tuple(fc.constantFrom('add', 'delete', 'countBytes'), fc.constantFrom(...BYTES_BY_PATH.keys()));
    await fc.assert(
      fc.property(fc.array(steps), (changes) => {
        const [paths, model, counted] = [new PathSet(others), new Set(others), new Set<string>()];
        for (const [kind, path] of changes) {
          if (kind === 'add') expect(paths.add(path).size).toBe(model.add(path).size);
          else if (kind === 'delete') expect(paths.delete(path)).toBe(model.delete(path));
          else paths.countBytes(path);
          if (!model.has(path)) counted.delete(path);
          else if (kind === 'countBytes') counted.add(path);
        }
        expect([...paths.entries()]).toEqual([...model.entries()]);
        for (const path of BYTES_BY_PATH.keys()) expect(paths.has(path)).toBe(model.has(path));
        expect(paths.sizeBytes).toBe([...counted].reduce((sum, path) => sum + (BYTES_BY_PATH.get(path) as number), 0));
        paths.clear();
        expect([paths.size, paths.sizeBytes]).toEqual([0, 0]);
      }),
    );
  },
);
