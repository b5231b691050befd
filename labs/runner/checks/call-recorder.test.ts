import { expect, test } from 'vitest';
import { type CallListener, recordCalls, recordFunctionCalls } from './call-recorder.js';

class Counter {
  #count = 0;
  list = [1];

  add(by: number, _note?: string): number {
    this.#count += by;
    return this.#count;
  }
  get count(): number {
    return this.#count;
  }
}

const recordInto =
  (calls: string[]): CallListener =>
  (call) => {
    calls.push(call);
    return () => calls.push(`end of ${call}`);
  };

test('method calls and getters are recorded and forwarded', () => {
  const calls: string[] = [];
  const counter = recordCalls('counter', new Counter(), recordInto(calls));
  expect(counter.add(2, 'a')).toBe(2);
  expect(counter.add(3)).toBe(5);
  expect(counter.count).toBe(5);
  expect(counter.list).toEqual([1]);
  expect(calls.filter((note) => !note.startsWith('end'))).toEqual([
    "counter.add(2, 'a')",
    'counter.add(3)',
    'counter.count',
  ]);
});

test('a call that throws is still recorded', () => {
  const calls: string[] = [];
  const fail = recordFunctionCalls(
    'fail',
    (_: bigint, _run: () => void): void => {
      throw new Error('no');
    },
    recordInto(calls),
  );
  expect(() => fail(5n, function onEnd() {})).toThrow('no');
  expect(calls).toEqual(['fail(5n, onEnd)', 'end of fail(5n, onEnd)']);
});
