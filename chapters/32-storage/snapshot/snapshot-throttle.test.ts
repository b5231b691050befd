import { beforeEach, expect, test } from 'vitest';
import type { Clock } from '#00-introduction/world.js';
import { SnapshotThrottle } from '#32-storage/snapshot/snapshot-throttle.js';

let nowMs: number;
let pauses: { readonly delayMs: number; readonly end: () => void }[];

const clock: Clock = {
  monotonicMs: () => nowMs,
  wallMs: () => nowMs,
  schedule(delayMs, end) {
    pauses.push({ delayMs, end });
    return { cancel() {} };
  },
  atEndOfTurn() {},
};

beforeEach(() => {
  nowMs = 1000;
  pauses = [];
});

/** Simulates a slice that takes `ms` to serialize and is then written. */
function writeSlice(throttle: SnapshotThrottle, ms: number): Promise<void> {
  nowMs += ms;
  const { sliceElapsedMs } = throttle;
  // The disk write does not count, because the server does other work meanwhile.
  nowMs += 500;
  return throttle.pauseAfterSlice(sliceElapsedMs);
}

test('the pause is nine times as long as the slice', async () => {
  const throttle = new SnapshotThrottle(clock);
  const first = writeSlice(throttle, 2);
  expect(pauses.map(({ delayMs }) => delayMs)).toEqual([18]);
  nowMs += 18;
  pauses[0]?.end();
  await first;
  void writeSlice(throttle, 1);
  expect(pauses.map(({ delayMs }) => delayMs)).toEqual([18, 9]);
});

test('the pause is capped at 50 ms', () => {
  void writeSlice(new SnapshotThrottle(clock), 1000);
  expect(pauses.map(({ delayMs }) => delayMs)).toEqual([50]);
});

test('disable ends the current pause and prevents further ones', async () => {
  const throttle = new SnapshotThrottle(clock);
  const paused = writeSlice(throttle, 2);
  throttle.disable();
  await paused;
  await writeSlice(throttle, 2);
  expect(pauses).toHaveLength(1);
});

test('a snapshot does not pause while it is behind', () => {
  const throttle = new SnapshotThrottle(clock, (writtenBytes) => writtenBytes < 300);
  const pauseCounts = [1, 2, 3].map(() => {
    void throttle.pauseAfterSlice(1, 100);
    return pauses.length;
  });
  expect(pauseCounts).toEqual([0, 0, 1]);
});
