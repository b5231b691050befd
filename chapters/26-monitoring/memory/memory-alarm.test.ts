import { expect, test } from 'vitest';
import { MemoryAlarm } from '#26-monitoring/memory/memory-alarm.js';

const MIB = 0x10_0000;

function newAlarm(containerBytes: number | null = null) {
  const lines: string[] = [];
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const at = (level: string) => (message: string) => void lines.push(`${level} ${message}`);
  const log = { info: at('INFO'), warn: at('WARN'), error: at('ERROR') };
  return { lines, clock, alarm: new MemoryAlarm(clock, log, { heapBytes: 100 * MIB, containerBytes }) };
}

test('a filling heap causes a warning and then an error, and both name the setting', () => {
  const { lines, alarm } = newAlarm(300 * MIB);
  for (let live = 1; live < 100; live++) alarm.checkHeap(live * MIB);
  expect(lines).toEqual([
    expect.stringMatching(/^WARN the heap is at 70% \(70 of 100 MiB\).*NODE_OPTIONS=--max-old-space-size=200/),
    expect.stringMatching(/^ERROR the heap is at 85%.*--max-old-space-size=200.*memory limit \(now 300 MiB\)/),
  ]);
});

test('an ensemble member is warned as soon as a second tree would not fit', () => {
  const { lines, alarm } = newAlarm();
  for (let live = 1; live < 100; live++) alarm.checkRoomForSecondTree(live * MIB);
  expect(lines).toEqual([
    expect.stringMatching(/^WARN the heap is at 46%.*second copy of the tree.*old-space-size=200/),
  ]);
});

test('a warning is repeated every ten minutes', () => {
  const { lines, clock, alarm } = newAlarm();
  for (; clock.nowMs < 25 * 60_000; clock.nowMs += 1000) alarm.checkHeap(75 * MIB);
  expect(lines).toHaveLength(3);
});

test("the resident size is compared with the container's limit", () => {
  const { lines, alarm } = newAlarm(1000 * MIB);
  for (const resident of [840, 860, 900]) alarm.checkResidentSize(resident * MIB);
  expect(lines).toEqual([expect.stringMatching(/^WARN the process uses 86% \(860 of 1000 MiB\) of its container's/)]);
});
