import { expect, test } from 'vitest';
import { Attempt, Mismatch } from './attempt.js';
import { fingerprintOf, Search, type SearchSpec } from './search.js';
import { countSituations, reach } from './situations.js';

interface Counter {
  value: number;
  readonly attempt: Attempt;
}

/** Starts at 1, and must never reach `forbidden`. */
const counterSpec = (forbidden: number, change = {}): SearchSpec<Counter, 'add 1' | 'double'> => ({
  setup: (attempt) => ({ value: 1, attempt }),
  enabledSteps: () => ['add 1', 'double'],
  apply: (counter, step) => {
    reach('a step');
    counter.attempt.record(step);
    counter.value = step === 'double' ? counter.value * 2 : counter.value + 1;
    counter.attempt.assert(counter.value !== forbidden, `not ${forbidden}`, `${counter.value}`);
  },
  fingerprint: ({ value }) => `${value}`,
  maxSteps: 6,
  maxStates: 1000,
  ...change,
});

test.each([
  ['replay', {}],
  ['cloning', { clone: (counter: Counter) => ({ ...counter }) }],
])('a search by %s finds a shortest counterexample', async (_, change) => {
  const attempt = new Attempt();
  await expect(new Search(counterSpec(12, change)).run(attempt)).rejects.toBeInstanceOf(Mismatch);
  expect(attempt.trace().sent).toEqual(['add 1', 'add 1', 'double', 'double']);
});

test('a search expands each state once, and does not count the steps that it replays', async () => {
  const search = new Search(counterSpec(0, { maxSteps: 3 }));
  const { result, reached } = await countSituations(['a step', 'never'], () => search.run(new Attempt()));
  // The values are 1; 2; 3 and 4; then 6, 5 and 8.
  expect(result).toEqual({ states: 7, steps: 3, isComplete: true });
  expect(reached).toEqual({ 'a step': 8, never: 0 });
});

test('a search that runs out of states reports the depth that it completed', async () => {
  const summary = await new Search(counterSpec(0, { maxStates: 4 })).run(new Attempt());
  expect(summary).toEqual({ states: 4, steps: 2, isComplete: false });
});

test('a fingerprint sees nested state, but not insertion order, cycles or ignored objects', () => {
  const harness = { calls: 1 };
  const state = (ids: number[], zxid: bigint) => {
    const value = { acks: new Set(ids), log: [{ zxid }], harness, self: {} };
    return Object.assign(value, { self: value });
  };
  const before = fingerprintOf(state([1, 2], 5n), [harness]);
  harness.calls++;
  expect(fingerprintOf(state([2, 1], 5n), [harness])).toBe(before);
  expect(fingerprintOf(state([1, 2], 6n), [harness])).not.toBe(before);
  expect(fingerprintOf(state([1], 5n), [harness])).not.toBe(before);
});
