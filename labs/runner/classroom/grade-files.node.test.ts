import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isWindows } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { GradeFiles } from './grade-files.node.js';

const NAMES = ['grades-excel.csv', 'grades.csv', 'grades.json'];

test('a run rewrites its own files, and moves those of every earlier run aside', () => {
  const dir = testDirectory();
  for (const correction of ['first', 'second', 'third']) {
    const files = new GradeFiles(dir);
    expect([files.write([]), files.write([])]).toEqual([null, null]);
    writeFileSync(join(dir, 'grades-excel.csv'), correction);
  }
  expect(readdirSync(dir).sort()).toEqual(['grades-before-1', 'grades-before-2', ...NAMES]);
  expect(readdirSync(join(dir, 'grades-before-1')).sort()).toEqual(NAMES);
  const corrections = [1, 2].map((number) =>
    readFileSync(join(dir, `grades-before-${number}/grades-excel.csv`), 'utf8'),
  );
  expect(corrections).toEqual(['first', 'second']);
});

test('a correction that is made during the run is kept', () => {
  const dir = testDirectory();
  const files = new GradeFiles(dir);
  files.write([]);
  writeFileSync(join(dir, 'grades.csv'), 'corrected');
  files.write([]);
  expect(files.earlierDirs).toEqual([join(dir, 'grades-before-1')]);
  expect(readFileSync(join(dir, 'grades-before-1/grades.csv'), 'utf8')).toBe('corrected');
});

test.skipIf(isWindows)("a link in a student's clone does not redirect the grades", () => {
  const dir = testDirectory();
  mkdirSync(join(dir, 'clone'));
  symlinkSync(join(dir, 'new.txt'), join(dir, 'clone/grades.csv'));
  new GradeFiles(join(dir, 'clone')).write([]);
  expect(readdirSync(dir)).toEqual(['clone']);
});

test('a directory that cannot be written is reported', () => {
  const file = join(testDirectory(), 'file');
  writeFileSync(file, '');
  expect(new GradeFiles(file).write([])?.message).toMatch(/^Cannot write grades.csv: .*--out\.$/s);
});
