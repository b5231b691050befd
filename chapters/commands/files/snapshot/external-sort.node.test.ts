import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ExternalSort } from '#commands/files/snapshot/external-sort.node.js';

test('matches a stable in-memory sort for any keys and run size, and can be iterated twice', async () => {
  const unit = fc.constantFrom('a', 'b', '\n', '"', '\0', 'é', '😀', '\ud800', '€'.repeat(3000));
  const keys = fc.array(fc.string({ unit, maxLength: 4 }), { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.property(keys, fc.constantFrom(1, 40, 20_000, 1e9), (all, runCharacters) => {
      using sort = new ExternalSort<number>(runCharacters);
      for (const [i, key] of all.entries()) sort.add(key, i);
      const expected = all.map((key, i) => [key, i] as const).sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
      expect([...sort]).toEqual(expected);
      expect([...sort]).toEqual(expected);
    }),
  );
});

test('suggests setting TMPDIR if the temporary file cannot be created', () => {
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, '/nowhere/at-all');
  onTestFinished(() => void vi.unstubAllEnvs());
  using sort = new ExternalSort<number>(1);
  expect(() => sort.add('a', 1)).toThrow(/temporary file in \/nowhere\/at-all .* TMPDIR/);
});
