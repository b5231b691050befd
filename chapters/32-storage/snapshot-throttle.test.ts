import { beforeEach, expect, test } from 'vitest';
import type { Clock } from '#00-introduction/world.js';
import { SnapshotThrottle } from '#32-storage/snapshot-throttle.js';

let nowMs: number;
let rests: { readonly delayMs: number; readonly end: () => void }[];

const clock: Clock = {
  monotonicMs: () => nowMs,
  wallMs: () => nowMs,
  schedule(delayMs, end) {
    rests.push({ delayMs, end });
    return { cancel() {} };
  },
  atEndOfTurn() {},
};

beforeEach(() => {
  nowMs = 1000;
  rests = [];
});

/** Simulates a slice that takes `ms` to serialize and is then written. */
function work(pace: SnapshotThrottle, ms: number): Promise<void> {
  nowMs += ms;
  const { sliceElapsedMs } = pace;
  // The disk write does not count, because the server does other work meanwhile.
  nowMs += 500;
  return pace.pauseAfterSlice(sliceElapsedMs);
}

test('the pause is nine times as long as the slice', async () => {
  const pace = new SnapshotThrottle(clock);
  const first = work(pace, 2);
  expect(rests.map(({ delayMs }) => delayMs)).toEqual([18]);
  nowMs += 18;
  rests[0]?.end();
  await first;
  void work(pace, 1);
  expect(rests.map(({ delayMs }) => delayMs)).toEqual([18, 9]);
});

test('the pause is capped at 50 ms', () => {
  void work(new SnapshotThrottle(clock), 1000);
  expect(rests.map(({ delayMs }) => delayMs)).toEqual([50]);
});

test('disable ends the current pause and prevents further ones', async () => {
  const pace = new SnapshotThrottle(clock);
  const resting = work(pace, 2);
  pace.disable();
  await resting;
  await work(pace, 2);
  expect(rests).toHaveLength(1);
});
