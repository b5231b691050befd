import { describe, expect, test } from 'vitest';
import { createMessageChannelScheduler, createObserverScheduler, queueMacrotask } from '#simulator/world/macrotask.js';

const channel = new MessageChannel();

describe.each([
  ["this platform's scheduler", queueMacrotask],
  ['the PerformanceObserver scheduler', createObserverScheduler()],
  ['the MessageChannel scheduler', createMessageChannelScheduler(channel)],
] as const)('%s', (_name, schedule) => {
  test('runs callbacks in order, each after all pending microtasks', async () => {
    const order: string[] = [];
    await new Promise<void>((resolve) => {
      schedule(() => {
        order.push('first');
        void Promise.resolve()
          .then(() => {})
          .then(() => order.push('promise of first'));
      });
      schedule(() => order.push('second'));
      schedule(resolve);
      void Promise.resolve()
        .then(() => {})
        .then(() => order.push('promise'));
      order.push('now');
    });
    expect(order).toEqual(['now', 'promise', 'first', 'promise of first', 'second']);
  });
});

test('the MessageChannel can be closed', () => {
  expect(() => channel.port1.close()).not.toThrow();
});
