import { describe, expect, test } from 'vitest';
import { thrownBy } from '#tests/harness/thrown-by.js';
import { Attempt, Mismatch } from './attempt.js';

class Queue {
  private readonly names: string[] = [];

  add(name: string): number {
    return this.names.push(name);
  }
  each(run: (name: string) => void): number {
    for (const name of [...this.names]) run(name);
    return this.names.length;
  }
}

test('only calls made from a callback are indented', () => {
  const recorded: string[] = [];
  const attempt = new Attempt((call) => recorded.push(call));
  const queue = attempt.construct('queue', Queue);
  queue.add('a');
  queue.each(function addOne(name) {
    attempt.record('a callback runs');
    queue.add(`${name}${name}`);
  });
  queue.add('c');
  expect(attempt.trace().sent).toEqual([
    'queue = new Queue()',
    "queue.add('a')",
    'queue.each(addOne)',
    '  a callback runs',
    "  queue.add('aa')",
    "queue.add('c')",
  ]);
  expect(recorded).toEqual(attempt.trace().sent);
});

test('a mismatch names the last call that returned', () => {
  const attempt = new Attempt();
  const queue = attempt.construct('queue', Queue);
  const messageOf = (run: () => void): string => {
    try {
      run();
    } catch (error) {
      if (error instanceof Mismatch) return error.message;
    }
    return 'nothing';
  };
  queue.add('a');
  const inside: string[] = [];
  const count = queue.each(function check() {
    inside.push(messageOf(() => attempt.equal(queue.add('b'), 7)));
  });
  expect(inside).toEqual(["queue.add('b'): expected 7, got 2"]);
  expect(messageOf(() => attempt.equal(count, 7))).toBe('queue.each(check): expected 7, got 2');
  expect(messageOf(() => attempt.equal(count, 7, 'the count'))).toBe('the count: expected 7, got 2');
});

test('a call that throws ends its indentation', () => {
  const attempt = new Attempt();
  const fail = attempt.function('fail', (): void => {
    throw new Error('no');
  });
  attempt.throws(fail, Error);
  attempt.record('what comes next');
  expect(attempt.trace().sent).toEqual(['fail()', 'what comes next']);
});

describe('the mark of a failure', () => {
  const ON_CALL = '^^^ the check fails on this call';
  const AT_END = '(the check fails here)';

  /** The lines of the trace from the second call on. */
  function traceOf(check: (attempt: Attempt, queue: Queue) => void): string[] {
    const attempt = new Attempt();
    const queue = attempt.construct('queue', Queue);
    queue.add('a');
    attempt.log.markFailure(thrownBy(Mismatch, () => check(attempt, queue)).callTick);
    return attempt.trace().sent.slice(2).join('\n').split('\n');
  }

  test('is below the call whose result is wrong, not below a call nested in it', () => {
    const trace = traceOf((attempt, queue) => {
      const count = queue.each(() => queue.add('b'));
      attempt.equal(count, 7);
    });
    expect(trace).toEqual(['queue.each(() => …)', ON_CALL, "  queue.add('b')"]);
  });

  test('is below a nested call whose result is wrong', () => {
    const trace = traceOf((attempt, queue) => queue.each(() => attempt.equal(queue.add('b'), 7)));
    expect(trace).toEqual(['queue.each(() => …)', "  queue.add('b')", `  ${ON_CALL}`]);
  });

  test('names no call if the value has a subject, or if something happened since the call', () => {
    expect(traceOf((attempt, queue) => attempt.equal(queue.add('b'), 7, 'it'))).toEqual(["queue.add('b')", AT_END]);
    const trace = traceOf((attempt, queue) => {
      const count = queue.add('b');
      attempt.record('time passes');
      attempt.equal(count, 7);
    });
    expect(trace).toEqual(["queue.add('b')", 'time passes', AT_END]);
  });

  test('is not left out of a long trace', () => {
    const trace = traceOf((attempt, queue) => {
      for (let i = 0; i < 20; i++) queue.add('b');
      const count = queue.each(() => attempt.record('a callback runs'));
      attempt.equal(count, 7);
    });
    expect(trace.at(-1)).toBe(AT_END);
  });
});
