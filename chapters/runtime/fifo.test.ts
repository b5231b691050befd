import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Fifo } from '#runtime/fifo.js';

test('returns items in order for any interleaving of pushes and shifts', async () => {
  // A positive step is a number of pushes, and a negative one a number of shifts. Large steps trigger compaction.
  const step = fc.oneof(fc.integer({ min: -10, max: 10 }), fc.integer({ min: -3000, max: 3000 }));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const fifo = new Fifo<number>();
      const model: number[] = [];
      let next = 0;
      for (const count of steps) {
        for (let i = 0; i < count; i++) {
          fifo.push(next);
          model.push(next++);
        }
        for (let i = 0; i > count; i--) {
          if (fifo.peek() !== model[0] || fifo.shift() !== model.shift()) throw new Error('items are out of order');
        }
        expect(fifo.length).toBe(model.length);
        expect(fifo.toArray()).toEqual(model);
        expect(fifo.last()).toBe(model.at(-1));
      }
    }),
  );
});
