import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { packRecording, type Recording, unpackRecording } from './recording.js';

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(fc.string(), fc.integer(), fc.bigInt(), fc.boolean(), fc.constant(null)),
    fc.array(tie('value')),
    fc.dictionary(fc.constantFrom('a', 'bigint', 'fields'), tie('value'), { noNullPrototype: true }),
  ),
}));

test('unpacking restores any plain data, with its bigints', async () => {
  await fc.assert(
    fc.property(value, (steps) => {
      const recording = { hasClock: true, steps } as unknown as Recording;
      expect(unpackRecording(packRecording(recording))).toEqual(recording);
    }),
  );
});

test('a state that does not change is stored once', () => {
  const steps = Array.from({ length: 100 }, (_, tick) => ({ tick, state: { servers: ['x'.repeat(1000)] } }));
  expect(packRecording({ steps } as unknown as Recording).length).toBeLessThan(6000);
});
