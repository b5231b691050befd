import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { InvariantViolation } from '#00-introduction/invariant.js';
import { RequestOrder } from '#12-request-processors/request-order.js';

interface Item {
  readonly name: string;
  readonly awaitsCommit: boolean;
}
const read = (name: string): Item => ({ name, awaitsCommit: false });
const write = (name: string): Item => ({ name, awaitsCommit: true });

/** Completes a write and returns the names of the reads that it releases. */
function complete(order: RequestOrder<Item>, done: Item): string[] {
  const answered: string[] = [];
  order.onWriteCompleted(done, (item) => answered.push(item.name));
  return answered;
}

describe('RequestOrder', () => {
  test('a completed write releases the reads behind it, up to the next write', () => {
    const order = new RequestOrder<Item>();
    const [first, second] = [write('w1'), write('w2')];
    for (const item of [first, read('r1'), read('r2'), second, read('r3')]) order.add(item);
    expect(order.length).toBe(5);
    expect(complete(order, first)).toEqual(['r1', 'r2']);
    expect([order.length, order.isIdle]).toEqual([2, false]);
    expect(complete(order, second)).toEqual(['r3']);
    expect([order.length, order.isIdle]).toEqual([0, true]);
  });

  test('completing a write out of order violates an invariant', () => {
    const order = new RequestOrder<Item>();
    const [first, second] = [write('w1'), write('w2')];
    order.add(first);
    order.add(second);
    expect(() => complete(order, second)).toThrow(InvariantViolation);
    complete(order, first);
    expect(() => complete(order, first)).toThrow('writes-complete-in-order');
    complete(order, second);
    expect(() => complete(order, second)).toThrow(InvariantViolation);
  });

  test('a request added from the callback is queued behind the remaining ones', () => {
    const order = new RequestOrder<Item>();
    const [first, second] = [write('w1'), write('w2')];
    for (const item of [first, read('r1'), read('r2')]) order.add(item);
    const answered: string[] = [];
    order.onWriteCompleted(first, (item) => {
      answered.push(item.name);
      if (item.name === 'r1') order.add(second);
    });
    expect(answered).toEqual(['r1', 'r2']);
    expect(complete(order, second)).toEqual([]);
  });

  test('requests complete in arrival order, however many are outstanding', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom('read', 'write', 'complete')),
        fc.integer({ min: 1, max: 700 }),
        (kinds, times) => {
          const order = new RequestOrder<Item>();
          const arrived: string[] = [];
          const completed: string[] = [];
          const writes: Item[] = [];
          const finish = (): void => {
            const next = writes.shift();
            if (!next) return;
            completed.push(next.name);
            completed.push(...complete(order, next));
          };
          for (let i = 0; i < times; i++) {
            for (const kind of kinds) {
              if (kind === 'complete') finish();
              else {
                const item = (kind === 'read' ? read : write)(`${arrived.length}`);
                arrived.push(item.name);
                if (kind === 'write') writes.push(item);
                if (kind === 'read' && order.isIdle) completed.push(item.name);
                else order.add(item);
              }
            }
          }
          while (writes.length > 0) finish();
          expect(completed).toEqual(arrived);
          expect(order.isIdle).toBe(true);
        },
      ),
    );
  });
});
