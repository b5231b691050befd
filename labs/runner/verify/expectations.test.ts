import { expect, test } from 'vitest';
import type { CheckResult, Failure, GradeResult } from '../grading/result.js';
import { NO_HARM_YET } from '../report/outline.js';
import { checkExpectation } from './expectations.js';

const failure = (summary: string): Failure => ({
  kind: 'wrong',
  summary,
  sent: [],
  subject: null,
  expected: '',
  got: '',
  place: null,
  seed: null,
  diagram: [],
  printed: '',
});

const check = (id: string, gap: string, state: CheckResult['state'], summary?: string): CheckResult => ({
  id,
  layer: id.startsWith('u') ? 'unit' : 'simulation',
  gap,
  name: id,
  invariant: '',
  points: 2,
  state,
  failure: summary === undefined ? null : failure(summary),
});

const result = (state: GradeResult['state'], checks: readonly CheckResult[], points = 0, of = 4): GradeResult => ({
  lab: '',
  points,
  of,
  state,
  layers: {
    types: 'passed',
    step: 'none',
    unit: 'passed',
    simulation: 'passed',
    comparison: 'not run',
    search: 'none',
    budget: 'none',
    corner: 'none',
    benchmark: 'passed',
  },
  checks,
  obstacle: null,
  ran: '',
  modules: [],
  seconds: 0,
});

test('a starter must fail only on unwritten gaps', () => {
  const unwritten = check('u1', '11.1', 'unwritten', 'gap 11.1 is not written yet');
  expect(checkExpectation({ kind: 'starter' }, result('expected start', [unwritten]))).toBeNull();
  expect(checkExpectation({ kind: 'starter' }, result('failed', [unwritten]))).toBe('the result is "failed"');
  expect(checkExpectation({ kind: 'starter' }, result('expected start', [check('u1', '11.1', 'passed')]))).toContain(
    'u1',
  );
});

test('each slow body must miss a budget of its own, and fail nothing else', () => {
  const cost = { unit: 'fsyncs', used: 9, reference: 1, limit: 2 };
  const missed = (id: string, gap: string): CheckResult => ({ ...check(id, gap, 'failed', 'too many'), cost });
  const problemOf = (...checks: CheckResult[]): string | null =>
    checkExpectation({ kind: 'slow', openGaps: ['07.2'] }, result('failed', checks));
  expect(problemOf(check('m1', '07.1', 'passed'), missed('m2', '07.2'))).toBeNull();
  expect(problemOf(missed('m1', '07.1'), missed('m2', '07.2'))).toBe('check m1 fails: too many');
  expect(problemOf(check('s1', '07.2', 'failed', 'a lost write'))).toBe('check s1 fails: a lost write');
  expect(problemOf(check('m2', '07.2', 'passed'))).toBe('the slow body of gap 07.2 meets all its budgets');
});

test('a partial answer must pass its written gaps and report the others as unwritten', () => {
  const expectation = { kind: 'on the way', upTo: '11.1' } as const;
  const good = [check('u1', '11.1', 'passed'), check('u2', '11.2', 'unwritten')];
  expect(checkExpectation(expectation, result('failed', good))).toBeNull();
  expect(checkExpectation(expectation, result('failed', [check('u1', '11.1', 'unwritten')]))).toContain(
    'needs a later gap',
  );
  expect(
    checkExpectation(expectation, result('failed', [check('u1', '11.1', 'passed'), check('u2', '11.2', 'passed')])),
  ).toContain('does not detect');
});

test('full marks require all points, and the total must match the manifest', () => {
  const checks = [check('u1', '11.1', 'passed'), check('s1', '11.1', 'passed')];
  expect(checkExpectation({ kind: 'full marks' }, result('passed', checks, 4))).toBeNull();
  expect(checkExpectation({ kind: 'full marks' }, result('passed', checks, 4, 5))).toBe(
    'the checks total 4 points, but lab.ts says 5',
  );
  expect(checkExpectation({ kind: 'full marks' }, result('failed', [check('u1', '11.1', 'failed', 'oh')]))).toBe(
    'check u1 fails: oh',
  );
});

test('a right answer may skip checks, but must pass those that run', () => {
  const problemWith = (...checks: CheckResult[]) => checkExpectation({ kind: 'no failure' }, result('failed', checks));
  const [passed, skipped] = [check('u1', '11.1', 'passed'), check('s1', '11.1', 'not run')];
  expect(problemWith(passed, skipped)).toBeNull();
  expect(problemWith(passed, check('s1', '11.1', 'failed', 'oh'))).toBe('check s1 fails: oh');
  expect(problemWith(skipped)).toBe('no check ran');
});

test('a wrong answer must fail the named check with the given message', () => {
  const expectation = { kind: 'caught', by: 's1', message: 'still there', gap: '11.1', violates: null } as const;
  const caught = [check('u1', '11.1', 'passed'), check('s1', '11.1', 'failed', 'it is still there')];
  expect(checkExpectation(expectation, result('failed', caught))).toBeNull();
  expect(checkExpectation({ ...expectation, by: 'u1' }, result('failed', caught))).toContain('caught by s1');
  expect(checkExpectation({ ...expectation, message: 'gone' }, result('failed', caught))).toContain(
    'instead of "gone"',
  );
  expect(checkExpectation(expectation, result('passed', [check('u1', '11.1', 'passed')], 4))).toContain(
    's1 does not catch it',
  );
});

test('a wrong answer must violate exactly the invariant that its header names', () => {
  const expectation = { kind: 'caught', by: 's1', message: '', gap: '11.1' } as const;
  const stalls = check('s1', '11.1', 'failed', 'no leader');
  const unsafe: CheckResult = { ...stalls, failure: { ...failure('two leaders'), violated: 'one-leader' } };
  const problemWith = (violates: string | null, failed: CheckResult): string | null =>
    checkExpectation({ ...expectation, violates }, result('failed', [failed]));
  expect(problemWith('one-leader', unsafe)).toBeNull();
  expect(problemWith('one-leader', stalls)).toBe('s1 catches it, but not as a violation of one-leader');
  expect(problemWith(null, unsafe)).toContain('put "Violates: one-leader" in its header');
});

test('the report must point to the faulty gap, unless it is marked as a guess', () => {
  const expectation = { kind: 'caught', by: 's1', message: 'still there', gap: '11.2', violates: null } as const;
  const guess = [check('s1', '11.1', 'failed', 'it is still there')];
  expect(checkExpectation(expectation, result('failed', guess))).toBeNull();
  const known = (gap: string) => [
    ...guess,
    { ...check('c1', gap, 'failed', 'expected 1, got 2'), layer: 'comparison' as const },
  ];
  expect(checkExpectation(expectation, result('failed', known('11.2')))).toBeNull();
  expect(checkExpectation(expectation, result('failed', known('11.3')))).toContain('points to gap 11.3');
});

test('a file that does not compile never meets an expectation', () => {
  const obstacle = { layer: 'types', why: 'types', title: 'no', details: ['way'], summary: '' } as const;
  expect(checkExpectation({ kind: 'starter' }, { ...result('failed', []), obstacle })).toBe('no: way');
});

test.each<[Partial<CheckResult>, string | null]>([
  [{ reached: { 'a tie': 3 }, cost: { unit: 'fsyncs', used: 2, reference: 2, limit: 3 } }, null],
  [{ reached: { 'a tie': 3, 'a clock jump': 0 } }, 's1 never reaches: a clock jump. Make its generator produce them'],
  [{ layer: 'comparison' }, 's1 lists no situations. List them in its options, and count them with reach()'],
  [
    { cost: { unit: 'fsyncs', used: 1, reference: 2, limit: 3 } },
    's1 says that the reference costs 2, not 1. Update `reference` in grade.test.ts',
  ],
  [{ isTruncated: true }, 's1 reaches maxStates before maxSteps. Raise maxStates, or search a smaller system'],
])('the checks must describe the reference correctly: %j', (change, problem) => {
  const passed = result('passed', [{ ...check('s1', '11.1', 'passed'), ...change }], 2, 2);
  expect(checkExpectation({ kind: 'reference' }, passed)).toBe(problem);
});

test('a wrong answer must be caught with the public seeds', () => {
  const failed = result('failed', [{ ...check('s1', '11.1', 'failed', 'lost'), isSecretSeed: true }]);
  expect(checkExpectation({ kind: 'caught', by: 's1', message: 'lost', gap: '11.1', violates: null }, failed)).toBe(
    "s1 catches it only with a teacher's seeds. Make the public runs reach the bug",
  );
});

test("a step's answer must pass its own step, and do harm in the next", () => {
  const step = (id: string, subject?: string): CheckResult => ({
    ...check(id, 'step', subject === undefined ? 'passed' : 'failed'),
    layer: 'step',
    failure: subject === undefined ? null : { ...failure('lost'), subject },
  });
  const verify = (...checks: CheckResult[]) => checkExpectation({ kind: 'step', number: 1 }, result('failed', checks));
  expect(verify(step('t1'), step('t2', 'durable-ack'))).toBeNull();
  expect(verify(step('t1'), step('t2'))).toBe('it passes the next step too');
  expect(verify(step('t1', 'progress'))).toMatch(/^it passes 0 steps/);
  expect(verify(check('u1', '33.1', 'failed', 'no step has run'))).toMatch(/^it passes 0 steps/);
  expect(verify(step('t1'), step('t2'), step('t3', 'progress'))).toMatch(/^it passes 2 steps/);
  expect(verify(step('t1'), step('t2', NO_HARM_YET))).toMatch(/finds no run/);
});

test.each([
  ['2', ['passed', 'failed'], null],
  ['1', ['passed', 'failed'], 'it gets as far as step 2, but its header says "Step: 1"'],
  ['2', ['failed', 'not run'], 'it gets as far as step 1, but its header says "Step: 2"'],
  ['2', ['passed', 'passed'], 'it gets as far as step 3, but its header says "Step: 2"'],
  ['3', ['passed', 'passed'], null],
  ['none', ['passed', 'passed'], null],
  ['none', ['passed', 'failed'], 'it gets as far as step 2, but its header says "Step: none"'],
] as const)('a wrong answer with "Step: %s", whose steps are %j', (step, states, problem) => {
  const checks = states.map((state, index): CheckResult => ({ ...check(`t${index + 1}`, '', state), layer: 'step' }));
  expect(checkExpectation({ kind: 'stopped', step }, result('failed', checks))).toBe(problem);
});
