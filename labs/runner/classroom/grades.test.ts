import { expect, test } from 'vitest';
import { formatCsv, formatSummary, type GradeRow } from './grades.js';
import { NO_SIMILARITY } from './similarity.js';

const check = (id: string, state: GradeRow['checks'][number]['state']): GradeRow['checks'][number] => {
  return { id, gap: '11.1', name: `check ${id}`, points: 2, state };
};

const row = (student: string, change: Partial<GradeRow> = {}): GradeRow => ({
  student,
  lab: '11-session-buckets',
  points: 0,
  of: 4,
  state: 'failed',
  why: 'wrong',
  failed: '',
  message: '',
  violated: [],
  seconds: 1.5,
  seeds: null,
  step: null,
  grader: 'zoowalk 1.0.0',
  checks: [],
  ...NO_SIMILARITY,
  studentName: null,
  studentId: null,
  late: null,
  file: null,
  passedOver: [],
  ...change,
});

test('a check that did not run has an empty cell, and a failed check has 0', () => {
  const checks = [check('u1', 'passed'), check('s1', 'failed'), check('b1', 'not run')];
  const rows = [
    row('alice', { points: 2, checks, referenceSimilarity: 35, closestStudent: 'eve', closestSimilarity: 0, step: 3 }),
    row('bob', { lab: '', state: 'missing', why: 'missing' }),
  ];
  expect(formatCsv(rows).split('\r\n')).toEqual([
    'student,lab,points,of,state,why,failed,message,seconds,seeds,grader,u1,s1,b1,referenceSimilarity,closestStudent,closestSimilarity,violated,studentName,studentId,late,file,passedOver,step',
    'alice,11-session-buckets,2,4,failed,wrong,,,1.5,,zoowalk 1.0.0,2,0,,35,eve,0,,,,,,,3',
    'bob,,0,4,missing,missing,,,1.5,,zoowalk 1.0.0,,,,,,,,,,,,,',
    '',
  ]);
});

test('the summary lists the most frequent failures', () => {
  const rows = [
    row('alice', { checks: [check('u1', 'failed'), check('s1', 'failed')] }),
    row('bob', { why: 'hang', checks: [check('u1', 'passed'), check('s1', 'failed'), check('b1', 'not run')] }),
    row('carol', { state: 'passed', why: '', checks: [check('u1', 'passed')] }),
    row('dave', { state: 'passed', why: '' }),
  ];
  expect(formatSummary(rows)).toEqual([
    '4 rows: 2 passed, 1 failed (wrong), 1 failed (hang).',
    '',
    'Most frequent failures:',
    '     2 times  s1  lab 11  check s1',
    '     1 time   u1  lab 11  check u1',
  ]);
  expect(formatSummary([row('dave', { state: 'passed', why: '' })])).toEqual(['1 row: 1 passed.']);
});

test('a column and the summary name the violated invariants', () => {
  const rows = [row('alice', { violated: ['one-leader', 'replicas-agree'] }), row('bob')];
  expect(formatCsv(rows)).toMatch(/^alice,.*,one-leader replicas-agree(,|\r)/m);
  expect(formatSummary(rows).slice(2)).toEqual([
    'Unsafe answers, and the invariants that they violate:',
    '  alice, lab 11: one-leader, replicas-agree',
  ]);
});

test('the summary names the answers that are at least 80% like another', () => {
  const rows = [
    row('alice', { referenceSimilarity: 100, closestStudent: 'bob', closestSimilarity: 80 }),
    row('carol', { referenceSimilarity: 79, closestStudent: 'bob', closestSimilarity: 40 }),
  ];
  expect(formatSummary(rows).slice(2)).toEqual([
    'Similar answers, which are not proof of copying:',
    '  alice, lab 11: 100% like the reference, 80% like bob',
  ]);
});
