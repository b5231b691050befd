import { expect, test, vi } from 'vitest';
import { RealClock } from '#runtime/node/real-clock.node.js';
import { REAL_TIMERS } from '#runtime/node/real-timers.node.js';

const clock = new RealClock();

test('monotonic time never decreases, and wall time tracks the system clock', () => {
  const before = clock.monotonicMs();
  expect(clock.monotonicMs()).toBeGreaterThanOrEqual(before);
  expect(Math.abs(clock.wallMs() - Date.now())).toBeLessThan(60_000);
});

test('wall time ignores a mock of Date.now that returns nothing', () => {
  const nowMs = Date.now();
  using _ = vi.spyOn(Date, 'now').mockReturnValue(undefined as never);
  expect(Math.abs(clock.wallMs() - nowMs)).toBeLessThan(60_000);
});

test('without fakes, the timers are the public functions of Node.js', () => {
  expect(REAL_TIMERS).toMatchObject({ setTimeout, clearTimeout, setImmediate });
});

test('a timer never fires early by the monotonic clock', async () => {
  for (const delayMs of [0, 0.2, 1, 1.5, 3]) {
    const dueMs = clock.monotonicMs() + delayMs;
    await new Promise<void>((resolve) => clock.schedule(delayMs, resolve));
    expect(clock.monotonicMs()).toBeGreaterThanOrEqual(dueMs);
  }
});

test('a canceled timer does not fire, and cancel is idempotent', async () => {
  const ran: string[] = [];
  const cancelled = clock.schedule(1, () => ran.push('cancelled'));
  cancelled.cancel();
  cancelled.cancel();
  const last = await new Promise<string>((resolve) => {
    const timer = clock.schedule(5, () => {
      timer.cancel();
      resolve('kept');
    });
  });
  expect([...ran, last]).toEqual(['kept']);
});

test('a delay above the setTimeout maximum does not fire immediately', async () => {
  const ran: string[] = [];
  const timers = [2 ** 31, 2 ** 40, Number.POSITIVE_INFINITY].map((delayMs) =>
    clock.schedule(delayMs, () => ran.push('too early')),
  );
  await new Promise<void>((resolve) => clock.schedule(20, resolve));
  for (const timer of timers) timer.cancel();
  expect(ran).toEqual([]);
});

test("an end-of-turn callback runs after the current turn's promises", async () => {
  const order: string[] = [];
  await new Promise<void>((resolve) => {
    clock.atEndOfTurn(() => {
      order.push('end of turn');
      resolve();
    });
    void Promise.resolve().then(() => order.push('promise'));
    order.push('now');
  });
  expect(order).toEqual(['now', 'promise', 'end of turn']);
});

test('a timer re-arms if Node fires it early or the delay exceeds the maximum', () => {
  let nowMs = 1000.25;
  const waits: { readonly wake: () => void; readonly delayMs: number }[] = [];
  using _now = vi.spyOn(REAL_TIMERS, 'now').mockImplementation(() => nowMs);
  using _setTimeout = vi.spyOn(REAL_TIMERS, 'setTimeout').mockImplementation((wake, delayMs) => {
    waits.push({ wake, delayMs });
    return {} as NodeJS.Timeout;
  });
  let runs = 0;
  clock.schedule(2 ** 31 + 10, () => runs++);
  nowMs += 2 ** 31 - 1;
  waits[0]?.wake();
  nowMs += 10.5;
  waits[1]?.wake();
  expect(runs).toBe(0);
  nowMs += 0.5;
  waits[2]?.wake();
  expect(waits.map(({ delayMs }) => delayMs)).toEqual([2 ** 31 - 1, 11, 1]);
  expect(runs).toBe(1);
});
