import { describe, expect, test } from 'vitest';
import type { DiagramEntry } from '../grading/result.js';
import { selectEntries } from './diagram-selection.js';

const packet = (from: string, text: string): DiagramEntry => {
  return { atMs: 1, kind: 'packet', from, to: 'server', text, isLost: false };
};
const note = (text: string): DiagramEntry => ({ atMs: 1, kind: 'note', from: '', to: '', text, isLost: false });

const LIMITS = { first: 1, last: 2, relevant: 3 };
const pings = (count: number): DiagramEntry[] => Array.from({ length: count }, () => packet('bob', 'ping'));

test('a short run is shown in full', () => {
  expect(selectEntries(pings(6), null, LIMITS)).toEqual([0, 1, 2, 3, 4, 5]);
});

test('without relevant entries, the start and the end are shown', () => {
  expect(selectEntries(pings(20), null, LIMITS)).toEqual([0, 15, 16, 17, 18, 19]);
  expect(selectEntries(pings(20), 'it is wrong', LIMITS)).toEqual([0, 15, 16, 17, 18, 19]);
});

describe('entries that the failure names are shown from anywhere in the run', () => {
  test('a path, but not a longer path with the same prefix', () => {
    const run = [...pings(4), packet('bob', 'create /n1'), packet('bob', 'create /n10'), ...pings(14)];
    expect(selectEntries(run, 'the data of /n1', LIMITS)).toEqual([0, 4, 16, 17, 18, 19]);
  });

  test('any entry of a named client', () => {
    const run = [...pings(4), packet('alice', 'ping'), ...pings(3), packet('alice', 'ping'), ...pings(11)];
    expect(selectEntries(run, 'the session of alice expires', LIMITS)).toEqual([0, 4, 8, 17, 18, 19]);
  });

  test("the latest matches, and the check's notes", () => {
    const run = [...pings(1), ...Array.from({ length: 9 }, () => packet('bob', 'getData /a')), note('bob dies')];
    expect(selectEntries([...run, ...pings(9)], '/a', LIMITS)).toEqual([0, 8, 9, 10, 18, 19]);
  });
});

test('a single entry between two selected ones is not hidden', () => {
  const run = [...pings(5), packet('bob', 'create /a'), ...pings(1), packet('bob', 'delete /a'), ...pings(12)];
  expect(selectEntries(run, '/a', LIMITS)).toEqual([0, 5, 6, 7, 17, 18, 19]);
});
