import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { proves } from '#tests/harness/proves.js';

const INTERVAL_MS = 100;

/** Polls all due buckets. */
function pollAll<E>(queue: ExpiryQueue<E>, nowMs: number): E[] {
  const due: E[] = [];
  while (queue.waitMs(nowMs) === 0) due.push(...queue.poll(nowMs));
  return due;
}

/** Formats each bucket as `time: elements`. */
const buckets = (queue: ExpiryQueue<string>): string[] =>
  queue.entries().map(([timeMs, elements]) => `${timeMs}: ${[...elements].join(' ')}`);

describe("an element's bucket", () => {
  test('is still polled if the element is added at the instant the previous bucket was polled', () => {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 1000);
    queue.update('a', 0, 1000);
    expect(pollAll(queue, 1100)).toEqual(['a']);
    queue.update('b', 0, 1100);
    expect(pollAll(queue, 1199)).toEqual([]);
    expect(pollAll(queue, 1200)).toEqual(['b']);
  });
});

describe('updating an element', () => {
  test('moves it to a later or an earlier bucket', () => {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 0);
    queue.update('a', 150, 0);
    queue.update('b', 150, 0);
    queue.update('a', 950, 50);
    expect(buckets(queue)).toEqual(['200: b', '1100: a']);
    queue.update('a', 150, 99);
    queue.update('b', 1, 99);
    expect(buckets(queue)).toEqual(['200: b', '300: a']);
    expect(queue.size).toBe(2);
    expect(pollAll(queue, 250)).toEqual(['b']);
    expect(pollAll(queue, 300)).toEqual(['a']);
  });

  test('leaves no empty bucket behind', () => {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 0);
    for (let nowMs = 0; nowMs < 10_000; nowMs += 90) queue.update('a', 500, nowMs);
    expect(buckets(queue)).toHaveLength(1);
  });
});

describe('removing an element', () => {
  test('deletes its bucket if that becomes empty', () => {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 0);
    queue.update('a', 50, 0);
    queue.remove('a');
    expect(buckets(queue)).toEqual([]);
  });
});

describe('polling', () => {
  test('returns one whole bucket at a time, in insertion order', () => {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 0);
    for (const name of ['a', 'b', 'c']) queue.update(name, 50, 0);
    queue.update('d', 150, 0);
    expect(queue.poll(99)).toEqual([]);
    expect(queue.poll(350)).toEqual(['a', 'b', 'c']);
    expect(queue.poll(350)).toEqual(['d']);
    expect(queue.poll(350)).toEqual([]);
    expect(queue.poll(350)).toEqual([]);
  });

  test('finds every bucket after a large clock jump', () => {
    const queue = new ExpiryQueue<number>(INTERVAL_MS, 0);
    for (let i = 0; i < 1000; i++) queue.update(i, 10 * i, 0);
    expect(pollAll(queue, 1_000_000)).toEqual(Array.from({ length: 1000 }, (_, i) => i));
    expect(queue.waitMs(1_000_000)).toBe(100);
  });

  test('reflects updates and removals made while the previous bucket is being handled', () => {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 0);
    queue.update('a', 50, 0);
    queue.update('b', 150, 0);
    queue.update('c', 150, 0);
    for (const element of queue.poll(200)) {
      queue.update(element, 300, 200);
      queue.remove('b');
    }
    expect(queue.poll(200)).toEqual(['c']);
    expect(buckets(queue)).toEqual(['600: a']);
  });
});

describe('expireDue', () => {
  function queueOf(...names: string[]): ExpiryQueue<string> {
    const queue = new ExpiryQueue<string>(INTERVAL_MS, 0);
    for (const [i, name] of names.entries()) queue.update(name, 60 * i, 0);
    return queue;
  }
  /** Returns the reported elements, in order. */
  function expire(queue: ExpiryQueue<string>, nowMs: number, expired: (name: string) => void = () => {}): string[] {
    const reported: string[] = [];
    queue.expireDue(nowMs, (name) => {
      reported.push(name);
      expired(name);
    });
    return reported;
  }

  test('reports each due element once, earliest first, and no others', () => {
    const queue = queueOf('a', 'b', 'c', 'd', 'e');
    expect(expire(queue, 99)).toEqual([]);
    expect(expire(queue, 250)).toEqual(['a', 'b', 'c', 'd']);
    expect([expire(queue, 250), queue.size]).toEqual([[], 1]);
  });

  test('lets update renew elements of later buckets and re-add reported ones', () => {
    const queue = queueOf('a', 'b', 'c');
    const reported = expire(queue, 300, (name) => {
      if (name === 'a') expect([queue.update('a', 500, 300), queue.update('c', 500, 300)]).toEqual([true, true]);
    });
    expect(reported).toEqual(['a', 'b']);
    expect(buckets(queue)).toEqual(['900: a c']);
  });

  test('does not report elements that are removed before their turn', () => {
    const queue = queueOf('a', 'b', 'c');
    expect(expire(queue, 300, () => ['b', 'c'].map((name) => queue.remove(name)))).toEqual(['a']);
    expect(queue.update('b', 50, 300)).toBe(true);
    expect(expire(queue, 400)).toEqual(['b']);
  });
});

type Action =
  | { readonly kind: 'update'; readonly element: number; readonly timeoutMs: number }
  | { readonly kind: 'remove'; readonly element: number }
  | { readonly kind: 'wait'; readonly forMs: number; readonly polls: boolean };

const element = fc.nat(5);
const action: fc.Arbitrary<Action> = fc.oneof(
  fc.record({ kind: fc.constant('update' as const), element, timeoutMs: fc.nat(1000) }),
  fc.record({ kind: fc.constant('remove' as const), element }),
  fc.record({ kind: fc.constant('wait' as const), forMs: fc.nat(700), polls: fc.boolean() }),
);

test('for any sequence of operations, an element expires exactly at the end of the interval that contains its deadline', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 250 }), fc.nat(1000), fc.array(action), (intervalMs, startMs, actions) => {
      const queue = new ExpiryQueue<number>(intervalMs, startMs);
      const deadlinesMs = new Map<number, number>();
      let nowMs = startMs;
      const isDue = (deadlineMs: number): boolean => nowMs >= (Math.floor(deadlineMs / intervalMs) + 1) * intervalMs;
      const poll = (): void => {
        const due = [...deadlinesMs].filter(([, deadlineMs]) => isDue(deadlineMs)).map(([dueElement]) => dueElement);
        expect(pollAll(queue, nowMs).sort()).toEqual(due.sort());
        for (const dueElement of due) deadlinesMs.delete(dueElement);
      };
      for (const step of actions) {
        if (step.kind === 'update') {
          poll();
          queue.update(step.element, step.timeoutMs, nowMs);
          deadlinesMs.set(step.element, nowMs + step.timeoutMs);
        } else if (step.kind === 'remove') {
          queue.remove(step.element);
          deadlinesMs.delete(step.element);
        } else {
          nowMs += step.forMs;
          if (step.polls) poll();
        }
        expect(queue.size).toBe(deadlinesMs.size);
      }
      nowMs += 3000;
      poll();
      expect([queue.size, queue.entries()]).toEqual([0, []]);
    }),
  );
  proves('SE-03');
});
