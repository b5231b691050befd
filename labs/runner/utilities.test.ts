import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { median } from '#runtime/median.js';
import { formatGrowth, logLogSlope } from './checks/bench-checks.js';
import { formatCsvLine } from './classroom/csv.js';
import { readSeeds } from './classroom/seeds.node.js';
import { normalizeArgs } from './commands/program.node.js';
import type { Lab } from './project.node.js';
import { formatValue } from './report/format-value.js';

const lab = (number: string, folder: string, file: string): Lab => ({
  number,
  folder,
  manifest: { title: folder, goal: '', file, effortMinutes: [1, 2], after: [], gaps: [], points: 1 },
  condition: `lab-${number}`,
  specifier: `#${folder}/x.js`,
});
const LABS = [lab('04', '04-serialization', 'archive.ts'), lab('11', '11-session-buckets', 'expiry-queue.ts')];

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'zoowalk-parts-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function file(name: string, text = ''): string {
  const path = join(folder, name);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, text);
  return path;
}

describe('normalizeArgs', () => {
  test.each([
    [[], ['list']],
    [['--json'], ['list', '--json']],
    [['11'], ['run', '11']],
    [['4'], ['run', '4']],
    [
      ['11', '--check', 'u1'],
      ['run', '11', '--check', 'u1'],
    ],
    [
      ['11', 'hint', '11.2'],
      ['hint', '11', '11.2'],
    ],
    [
      ['hint', '11'],
      ['hint', '11'],
    ],
    [
      ['session-buckets', 'watch'],
      ['watch', 'session-buckets'],
    ],
    [
      ['class', 'DIR', '--lab', '11'],
      ['class', 'DIR', '--lab', '11'],
    ],
    [['--help'], ['--help']],
    [['doctor'], ['doctor']],
  ])('%j means %j', (args, expected) => {
    expect(normalizeArgs(args, LABS, null)).toEqual(expected);
  });

  test('the lab defaults to the one whose directory is current', () => {
    expect(normalizeArgs([], LABS, LABS[1] as Lab)).toEqual(['run', '11']);
    expect(normalizeArgs(['doctor'], LABS, LABS[1] as Lab)).toEqual(['doctor']);
  });

  test('an unknown lab number is reported with the available labs', () => {
    expect(() => normalizeArgs(['77'], LABS, null)).toThrow(
      'There is no lab "77". Available labs: 04 (04-serialization), 11',
    );
  });
});

test.each([
  ['a;=1+1;.ts', `"a;'=1+1;.ts"`],
  ['a;+1;-1;@A1', `"a;'+1;'-1;'@A1"`],
  ['a\t=1', `"a\t'=1"`],
  ['a\r\n=1\r=2', `"a\r\n'=1\r'=2"`],
  ['a;"=1"', `"a;'""=1"""`],
  ['a.ts (0 of 4); =1', `"a.ts (0 of 4);' =1"`],
  [' =1', "' =1"],
  ['\t=1', `"'\t'=1"`],
])('no part of the CSV value %j is a formula, wherever a spreadsheet splits it', (value, cell) => {
  expect(formatCsvLine([value])).toBe(`${cell}\r\n`);
});

test.each(['it is open; a = 1', 'expected 0; -1 is not a version', 'a,=1', 'a;b\tc'])(
  'the CSV value %j is only quoted',
  (value) => {
    expect(formatCsvLine([value, -1])).toBe(`"${value}",-1\r\n`);
  },
);

test('CSV values are quoted, and formulas are escaped', () => {
  expect(formatCsvLine(['a', 1, 'b,"c"', 'two\nlines', '=1+1'])).toBe(`a,1,"b,""c""","two\nlines",'=1+1\r\n`);
});

test('formatValue escapes invisible and right-to-left characters', () => {
  expect(formatValue('w1 é € 💰')).toBe("'w1 é € 💰'");
  expect(formatValue('\u07ff\u0800')).toBe("'\\u07ff\\u0800'");
  expect(formatValue('a\u0301\u05d0\u200b\ufeff\u{10800}\ue000')).toBe(
    "'a\\u0301\\u05d0\\u200b\\ufeff\\u{10800}\\ue000'",
  );
  expect(formatValue({ name: '\u0000\ud83d\n' })).toBe("{ name: '\\x00\\ud83d\\n' }");
  expect(formatValue(['a'.repeat(40), 'b'.repeat(40)])).toBe(`[\n  '${'a'.repeat(40)}',\n  '${'b'.repeat(40)}'\n]`);
});

test('seeds may be separated by spaces, commas or newlines', () => {
  expect(readSeeds(file('seeds', ' 1 2\n3,4\n'))).toEqual([1, 2, 3, 4]);
  expect(() => readSeeds(file('wrong', '1 x'))).toThrow('"x" is not a seed');
  expect(() => readSeeds(file('none', '\n'))).toThrow('contains no seeds');
  expect(() => readSeeds(join(folder, 'missing'))).toThrow('Cannot read the seeds file');
});

test('the log-log slope of a power law is its exponent', () => {
  const sizes = [100, 400, 1600];
  expect(
    logLogSlope(
      sizes,
      sizes.map((size) => 3 * size),
    ),
  ).toBeCloseTo(1);
  expect(
    logLogSlope(
      sizes,
      sizes.map((size) => size ** 2 / 7),
    ),
  ).toBeCloseTo(2);
  expect(logLogSlope(sizes, [5, 5, 5])).toBeCloseTo(0);
});

test('growth is reported as a factor, not as an exponent', () => {
  expect(formatGrowth('sessions', 16, 1.13, 1.5)).toBe('16x the sessions took 23x the time (linear: 16x, limit: 64x)');
});

test('median handles odd and even counts', () => {
  expect([median([3, 1, 2]), median([4, 1, 2, 3])]).toEqual([2, 2.5]);
});
