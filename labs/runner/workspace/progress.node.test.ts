/** What the list says about a file after each kind of history. */
import { createHash } from 'node:crypto';
import { mkdirSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { type LabStatus, statusOf } from '../commands/list.node.js';
import type { GradeResult } from '../grading/result.js';
import { type Lab, Workspace } from '../project.node.js';
import { readProgress, recordResult, saveProgress, versionsOf } from './progress.node.js';

const lab: Lab = {
  number: '11',
  folder: '11-x',
  manifest: { title: 'X', goal: '', file: 'x.ts', effortMinutes: [1, 2], after: [], gaps: [], points: 33 },
  condition: 'lab-11',
  specifier: '#11-x/x.js',
};
const FAILED_CHECK = { id: 's1', gap: '11.1', layer: 'unit', failure: { seed: 7 } };
const PASS = { state: 'passed', points: 33, of: 33, checks: [], obstacle: null } as unknown as GradeResult;
const FAIL = { ...PASS, state: 'failed', points: 20, checks: [FAILED_CHECK] } as unknown as GradeResult;
const UNCAPPED = {
  ...FAIL,
  violated: ['one-leader'],
  checks: [{ ...FAILED_CHECK, failure: { violated: 'one-leader' } }],
} as unknown as GradeResult;
const PASSED: LabStatus = { state: 'passed', points: 33, outdated: null, isUnsafe: false };

let workspace: Workspace;

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
const edit = (text: string): void => write(workspace.learnerFile(lab), text);
const grade = (result: GradeResult): void => recordResult(workspace, lab, result, versionsOf(workspace, lab));
const status = (): LabStatus => statusOf(workspace, lab);

beforeEach(() => {
  workspace = new Workspace(testDirectory());
  write(workspace.starterFile(lab), 'starter');
  write(workspace.path('labs/runner/checks/checks.ts'), '');
  edit('right');
});

test('a file without a grade is not reported as having 0 points', () => {
  expect(status().outdated).toBe('not graded');
  saveProgress(workspace, lab, { hints: { '11.1': 1 } });
  grade({ ...PASS, state: 'partial run' });
  recordResult(workspace, lab, FAIL, null);
  expect(status().outdated).toBe('not graded');
});

test.each([
  ['step-6', 6],
  // A run with --all stored a gap on any step.
  ['33.2', 1],
])('the gap %s of an earlier release is step %i', (gap, step) => {
  write(workspace.path('labs/.progress/11-x.json'), JSON.stringify({ gap }));
  expect(readProgress(workspace, lab)).toMatchObject({ gap, step });
});

describe('after a pass', () => {
  beforeEach(() => {
    grade(PASS);
    expect(status()).toEqual(PASSED);
  });

  test('an edit suspends the pass, even if one check passes, until it is undone', () => {
    edit('wrong');
    grade({ ...PASS, state: 'partial run' });
    expect(status()).toMatchObject({ state: 'begun', outdated: 'file changed' });
    edit('right');
    expect(status()).toEqual(PASSED);
  });

  test('a failure replaces the grade, with the cap, and leaves the solution unlocked', () => {
    edit('wrong');
    grade(UNCAPPED);
    grade({ ...FAIL, state: 'partial run', points: 0 });
    expect(status()).toEqual({ state: 'begun', points: 16, outdated: null, isUnsafe: true });
    expect(readProgress(workspace, lab)).toMatchObject({ hasPassed: true, points: 33 });
  });

  test('one failing check of the same file ends the pass', () => {
    grade({ ...FAIL, state: 'partial run' });
    expect(status()).toMatchObject({ state: 'begun', outdated: 'partial run' });
  });

  test('the starter has no points, and a missing file is not begun', () => {
    edit('starter');
    expect(status()).toMatchObject({ state: 'begun', points: 0, outdated: null });
    renameSync(workspace.learnerFile(lab), workspace.path('moved'));
    expect(status()).toMatchObject({ state: 'not begun', points: 0 });
  });

  test.each(['labs/11-x/grade-calls.ts', 'labs/runner/checks/checks.ts'])('a change to %s is noticed', (path) => {
    write(workspace.path(path), 'stricter');
    expect(status()).toEqual({ ...PASSED, outdated: 'checks changed' });
  });
});

describe('progress that a release has stored', () => {
  const first = { points: 33, hasPassed: true, gap: null, hints: { '11.1': 2 } };
  const passedFile = createHash('sha256').update('right').digest('hex');
  const later = { ...first, passedFile, failedRun: { check: 's1', seed: 7 } };
  const store = (progress: object): void => write(workspace.path('labs/.progress/11-x.json'), JSON.stringify(progress));

  test.each([first, later])('keeps its pass and all else, also when it is saved again: %j', (stored) => {
    store(stored);
    saveProgress(workspace, lab, {});
    expect(readProgress(workspace, lab)).toMatchObject(stored);
    expect(status()).toEqual({ ...PASSED, outdated: 'checks changed' });
  });

  test.each([first, later])('does not vouch for a later edit: %j', (stored) => {
    store(stored);
    utimesSync(workspace.path('labs/.progress/11-x.json'), 1, 1);
    edit('wrong');
    expect(status()).toMatchObject({ state: 'begun', outdated: 'file changed' });
  });

  test('is no pass if its last run failed', () => {
    store({ ...first, gap: '11.1' });
    expect(status().state).toBe('begun');
    store({ ...first, gap: '11.1', hasPassed: false, points: 12 });
    expect(status()).toMatchObject({ state: 'begun', points: 12, outdated: 'checks changed' });
  });
});
