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

/** The server works for so long, and writes what came of it. */
function work(pace: SnapshotThrottle, ms: number): Promise<void> {
  nowMs += ms;
  const { sliceElapsedMs } = pace;
  // The disk takes its time, in which the server does other things.
  nowMs += 500;
  return pace.pauseAfterSlice(sliceElapsedMs);
}

test('after its work, a snapshot leaves the others nine times as long', async () => {
  const pace = new SnapshotThrottle(clock);
  const first = work(pace, 2);
  expect(rests.map(({ delayMs }) => delayMs)).toEqual([18]);
  nowMs += 18;
  rests[0]?.end();
  await first;
  void work(pace, 1);
  expect(rests.map(({ delayMs }) => delayMs)).toEqual([18, 9]);
});

test('on a machine that is very busy it comes to an end, too', () => {
  void work(new SnapshotThrottle(clock), 1000);
  expect(rests.map(({ delayMs }) => delayMs)).toEqual([50]);
});

test('once somebody waits for it there is no more rest', async () => {
  const pace = new SnapshotThrottle(clock);
  const resting = work(pace, 2);
  pace.disable();
  await resting;
  await work(pace, 2);
  expect(rests).toHaveLength(1);
});
