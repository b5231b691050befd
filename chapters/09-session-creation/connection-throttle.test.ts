import { beforeEach, describe, expect, test } from 'vitest';
import type { Clock, Random } from '#00-introduction/world.js';
import { ConnectionThrottle, type ConnectionThrottleSettings } from '#09-session-creation/connection-throttle.js';
import { proves } from '#tests/harness/proves.js';

let nowMs: number;
/** The next value from the random source: 0 to 1. */
let nextRandom: number;
const clock = { monotonicMs: () => nowMs } as Clock;
const random: Random = { integer: (below) => Math.floor(nextRandom * below) };

beforeEach(() => {
  nowMs = 5000;
  nextRandom = 0.5;
});

function throttleWith(settings: Partial<ConnectionThrottleSettings>): ConnectionThrottle {
  return new ConnectionThrottle(
    { clock, random },
    {
      connectionThrottleTokens: 0,
      connectionThrottleFillTimeMs: 1,
      connectionThrottleFillCount: 1,
      connectionThrottleFreezeTimeMs: -1,
      connectionThrottleDropIncrease: 0.02,
      connectionThrottleDropDecrease: 0.002,
      connectionThrottleDecreaseRatio: 0,
      connectionThrottleWeightEnabled: false,
      connectionThrottleGlobalSessionWeight: 3,
      connectionThrottleRenewSessionWeight: 2,
      connectionThrottleLocalSessionWeight: 1,
      ...settings,
    },
  );
}

/** Sends `count` connect requests and returns how many are admitted. */
function countAdmitted(throttle: ConnectionThrottle, count: number, isNew = true, isLocal = false): number {
  let admitted = 0;
  for (let i = 0; i < count; i++) if (throttle.checkLimit(isNew, isLocal)) admitted++;
  return admitted;
}

test('a capacity of 0 disables the throttle', () => {
  expect(countAdmitted(throttleWith({}), 10_000)).toBe(10_000);
});

describe('a bucket of 10 tokens', () => {
  test('admits 10 clients, then admits at the refill rate', () => {
    const throttle = throttleWith({
      connectionThrottleTokens: 10,
      connectionThrottleFillTimeMs: 100,
      connectionThrottleFillCount: 2,
    });
    expect([countAdmitted(throttle, 15), throttle.deficit]).toEqual([10, 10]);
    nowMs += 100;
    expect(countAdmitted(throttle, 5)).toBe(0);
    nowMs += 50;
    expect(countAdmitted(throttle, 5)).toBe(3);
    nowMs += 200;
    expect(countAdmitted(throttle, 5)).toBe(4);
    nowMs += 10_000;
    expect(countAdmitted(throttle, 15)).toBe(10);
    proves('CT-01');
  });

  test('charges more for a new session than for a resumed one if weights are enabled', () => {
    const weighted = { connectionThrottleTokens: 10, connectionThrottleWeightEnabled: true };
    expect(countAdmitted(throttleWith(weighted), 100)).toBe(10);
    expect(countAdmitted(throttleWith(weighted), 100, false)).toBe(15);
    expect(countAdmitted(throttleWith(weighted), 100, true, true)).toBe(30);
    const tokens = { ...weighted, connectionThrottleFillTimeMs: 10 };
    const throttle = throttleWith(tokens);
    expect(countAdmitted(throttle, 100)).toBe(10);
    nowMs += 20;
    // Two refill intervals of 1 token each, scaled by the global weight of 3, add 6 tokens.
    expect([countAdmitted(throttle, 100, false), throttle.deficit]).toEqual([3, 30]);
    proves('CT-01');
  });

  test('never charges less than the local session weight', () => {
    const throttle = throttleWith({
      connectionThrottleTokens: 10,
      connectionThrottleWeightEnabled: true,
      connectionThrottleLocalSessionWeight: 5,
    });
    expect(countAdmitted(throttle, 4, false)).toBe(4);
    expect(throttle.deficit).toBe(20);
  });
});

describe('random drops', () => {
  const settings = {
    connectionThrottleTokens: 4,
    connectionThrottleFillTimeMs: 1000,
    connectionThrottleFreezeTimeMs: 10,
    connectionThrottleDropIncrease: 0.3,
    connectionThrottleDropDecrease: 0.1,
  };

  test('become more likely while the bucket is empty, at most once per freeze time', () => {
    const throttle = throttleWith(settings);
    countAdmitted(throttle, 4);
    for (const probability of [0.3, 0.6, 0.9, 1, 1]) {
      nowMs += 11;
      countAdmitted(throttle, 3);
      expect(throttle.dropProbability).toBeCloseTo(probability);
    }
    proves('CT-01');
  });

  test('become less likely while the bucket is full enough', () => {
    const throttle = throttleWith({ ...settings, connectionThrottleDecreaseRatio: 0.5 });
    countAdmitted(throttle, 4);
    nowMs += 11;
    countAdmitted(throttle, 1);
    expect(throttle.dropProbability).toBeCloseTo(0.3);
    for (const probability of [0.2, 0.1, 0, 0]) {
      nowMs += 3000;
      countAdmitted(throttle, 1);
      expect(throttle.dropProbability).toBeCloseTo(probability);
    }
  });

  test('reject a client even when tokens are available', () => {
    const throttle = throttleWith(settings);
    countAdmitted(throttle, 4);
    nowMs += 11;
    countAdmitted(throttle, 1);
    nowMs += 3000;
    nextRandom = 0.29;
    expect([throttle.checkLimit(true), throttle.deficit]).toEqual([false, 1]);
    nextRandom = 0.31;
    expect([throttle.checkLimit(true), throttle.deficit]).toEqual([true, 2]);
  });
});
