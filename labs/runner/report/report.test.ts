import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { type CheckResult, type Failure, firstFailure, type GradeResult } from '../grading/result.js';
import { formatReport, formatReportHead, formatTypesReport, type ReportContext } from './report.js';
import { Theme } from './theme.js';

const plain = new Theme({ width: 80, hasColor: false, hasUnicode: true });

const CONTEXT: ReportContext = {
  title: 'Session buckets',
  number: '11',
  path: 'labs/11-session-buckets/expiry-queue.ts',
  source: 'one\ntwo\nthree\nfour\nfive\n',
  gapTitles: new Map([['11.2', 'A sign of life']]),
  place: { step: 1, gap: '11.2' },
  hints: { shown: 1, total: 3 },
};

const FAILURE: Failure = {
  kind: 'wrong',
  summary: 'queue.entries(): expected [], got [ 1 ]',
  sent: ['queue = new ExpiryQueue(1000, 0)', 'queue.entries()'],
  subject: null,
  expected: '[]',
  got: '[ 1 ]',
  place: null,
  seed: null,
  diagram: [],
  printed: '',
};

function check(id: string, change: Partial<CheckResult> = {}): CheckResult {
  const layer = id.startsWith('u') ? 'unit' : id.startsWith('s') ? 'simulation' : 'benchmark';
  return {
    id,
    layer,
    gap: '11.2',
    name: `check ${id}`,
    invariant: 'Nothing is lost.',
    points: 1,
    state: 'passed',
    failure: null,
    ...change,
  };
}

function result(change: Partial<GradeResult>): GradeResult {
  return {
    lab: '11-session-buckets',
    points: 1,
    of: 4,
    state: 'failed',
    layers: {
      types: 'passed',
      step: 'none',
      unit: 'failed',
      simulation: 'not run',
      comparison: 'not run',
      search: 'none',
      budget: 'none',
      benchmark: 'not run',
      corner: 'none',
    },
    checks: [],
    obstacle: null,
    ran: CONTEXT.path,
    modules: [],
    seconds: 1,
    ...change,
  };
}

const FAILED = result({
  checks: [check('u1'), check('u2', { state: 'failed', failure: FAILURE }), check('s1', { state: 'not run' })],
});

test('a missed target shows its timeline, which a narrow terminal cuts off', () => {
  const timeline = { caption: '24 ms', lanes: [{ name: 'disk', levels: '048'.repeat(20), note: 'busy 50%' }] };
  const missed = result({ checks: [check('m1', { layer: 'budget', state: 'failed', failure: FAILURE, timeline })] });
  expect(formatReport(missed, CONTEXT, plain)).toMatch(/\n {2}disk +(·▄█){20}\n +busy 50%\n/);
  const narrow = new Theme({ width: 46, hasColor: false, hasUnicode: false });
  expect(formatReport(missed, CONTEXT, narrow)).toMatch(/\n {2}disk +(\.-#){10}\n +busy 50%\n/);
});

test('the checked value is named if it is not the result of the last call', () => {
  const failure = { ...FAILURE, subject: 'the data of /n0' };
  const failed = result({ checks: [check('u2', { state: 'failed', failure })] });
  expect(formatReport(failed, CONTEXT, plain)).toContain(`
  Checked       the data of /n0
  Expected      []
  Got           [ 1 ]
`);
  expect(formatReport(FAILED, CONTEXT, plain)).not.toContain('Checked');
});

test('the first failure is reported with everything needed to fix it', () => {
  expect(formatReport(FAILED, CONTEXT, plain)).toBe(`
Lab 11  Session buckets

  ✗ unit checks       1 of 2 points
      ✓ u1  11.2  check u1                                                  1/1
      ✗ u2  11.2  check u2                                                  0/1
  ✓ types
  · simulated server  not run yet
  · benchmark         not run yet

  1 of 4 points

── u2  gap 11.2 ────────────────────────────────────────────────────────────────

  Check         check u2
  Invariant     Nothing is lost.

  Calls         queue = new ExpiryQueue(1000, 0)
                queue.entries()

  Expected      []
  Got           [ 1 ]

  Reproduce     npm run lab 11 -- --check u2
  Debug it      npm run lab 11 debug
  Next hint     npm run lab 11 hint   (hint 2 of 3 for gap 11.2)
`);
});

test('after a pass, serve is suggested only for server-side labs', () => {
  const layers = {
    ...FAILED.layers,
    unit: 'passed',
    simulation: 'passed',
    search: 'none',
    budget: 'none',
    benchmark: 'none',
    corner: 'none',
  } as const;
  const passed = result({ state: 'passed', checks: [check('u1'), check('s1')], layers });
  expect(formatReport(passed, CONTEXT, plain)).toContain('npm run lab 11 serve ');
  const ofClient = formatReport(passed, { ...CONTEXT, isClientSide: true, hasDemo: true }, plain);
  expect(ofClient).toContain('npm run lab 11 picture ');
  expect(ofClient).not.toContain('lab 11 serve');
  expect(ofClient).not.toContain('not run yet');
  expect(formatReport(passed, { ...CONTEXT, isClientSide: true }, plain)).not.toContain('lab 11 picture');
});

describe('an incremental report', () => {
  const passed = [check('u1'), check('s1')];
  const layers = {
    step: 'none',
    unit: 'passed',
    simulation: 'not run',
    comparison: 'not run',
    search: 'none',
    budget: 'none',
    benchmark: 'not run',
    corner: 'none',
  } as const;

  test('starts with a prefix of the full report, with or without the type check', () => {
    const done = { ...layers, types: 'passed', simulation: 'passed' } as const;
    const whole = formatReport(result({ checks: passed, layers: done }), CONTEXT, plain);
    for (const types of ['not run', 'passed'] as const) {
      const beginning = formatReportHead(result({ checks: passed, layers: { ...layers, types } }), CONTEXT, plain);
      expect(beginning).toContain('✓ unit checks       1 of 1 points\n');
      expect(whole.startsWith(beginning)).toBe(true);
    }
  });

  test("appends the type check's result after a failure", () => {
    expect(formatTypesReport(FAILED, CONTEXT, plain)).toBe('\n  ✓ types\n');
    const obstacle = {
      layer: 'types',
      why: 'types',
      title: 'It does not fit',
      details: ['here'],
      summary: '',
    } as const;
    const wrong = result({ ...FAILED, obstacle, layers: { ...layers, types: 'failed' } });
    expect(formatTypesReport(wrong, CONTEXT, plain)).toMatch(/^\n {2}✗ types\n\n── It does not fit ─+\n\n {2}here\n$/);
  });
});

test('a simulated run is shown as a diagram with its seed', () => {
  const diagram = [{ atMs: 1, kind: 'packet', from: 'alice', to: 'server', text: 'ping', isLost: false }] as const;
  const failure = { ...FAILURE, seed: 2001, diagram };
  const text = formatReport(result({ checks: [check('s1', { state: 'failed', failure })] }), CONTEXT, plain);
  expect(text).toContain('The run with seed 2001');
  expect(text).toContain('│─ ping ─');
  expect(text).toContain('npm run lab 11 -- --check s1 --seed 2001');
  expect(text).not.toContain('Calls');
});

describe('a long run', () => {
  const diagram = Array.from({ length: 1000 }, (_, index) => {
    const text = index === 500 ? 'create /n0' : `request ${index}`;
    return { atMs: index, kind: 'packet', from: 'alice', to: 'server', text, isLost: false } as const;
  });
  const failure = { ...FAILURE, seed: 2001, diagram, subject: 'the data of /n0' };
  const failed = result({ checks: [check('s1', { state: 'failed', failure })] });
  const linesOf = (text: string): number => text.split('\n').filter((line) => line.includes('│─')).length;

  test('is shortened, but keeps the entries that the failure names', () => {
    const text = formatReport(failed, CONTEXT, plain);
    expect(linesOf(text)).toBe(17);
    expect(text).toContain('create /n0');
  });

  test('is longer with --check, and complete with --whole', () => {
    const replay = { ...failed, state: 'partial run' } as const;
    const text = formatReport(replay, CONTEXT, plain);
    expect(linesOf(text)).toBe(200);
    expect(text).toContain('Showing 200 of 1,000 steps. Add --whole to see them all.');
    const whole = formatReport(replay, { ...CONTEXT, showsFullRun: true }, plain);
    expect(linesOf(whole)).toBe(1000);
    expect(whole).not.toContain('--whole');
  });
});

test("a teacher's seeds are hidden", () => {
  const failure = {
    ...FAILURE,
    seed: 2001,
    diagram: [{ atMs: 1, kind: 'note', from: '', to: '', text: 'a note', isLost: false } as const],
  };
  const text = formatReport(
    result({ checks: [check('s1', { state: 'failed', failure, isSecretSeed: true })] }),
    CONTEXT,
    plain,
  );
  expect(text).not.toContain('2001');
});

test('an error is shown with a source excerpt and the console output', () => {
  const failure = {
    ...FAILURE,
    kind: 'error',
    expected: null,
    got: 'TypeError: x',
    place: { line: 3, column: 1 },
    sent: ['poll(1)', '  prints: hello'],
  } as const;
  const text = formatReport(result({ checks: [check('u1', { state: 'failed', failure })] }), CONTEXT, plain);
  expect(text).toContain('labs/11-session-buckets/expiry-queue.ts:3\n');
  expect(text).toContain('>    3 | three');
  expect(text).toMatch(/poll\(1\)\n +prints: hello/);
});

test('an untouched starter points to the first gap instead of a failure', () => {
  const failure = {
    ...FAILURE,
    kind: 'unwritten',
    unwritten: { id: '11.2', symbol: 'ExpiryQueue.update' },
  } as const;
  const text = formatReport(
    result({ points: 0, state: 'expected start', checks: [check('u1', { state: 'unwritten', failure })] }),
    CONTEXT,
    plain,
  );
  expect(text).toContain('0 of 4 points, as expected for the starter');
  expect(text).toMatch(/Start with {4}Gap 11\.2 \(A sign of life\): ExpiryQueue\.update is not written\s+yet\./);
  expect(text).not.toContain('Invariant');
});

test('a blocking error is shown instead of the checks', () => {
  const obstacle = {
    layer: 'types',
    why: 'types',
    title: 'Your file does not compile',
    details: ['a.ts:1:2', '  1 | x'],
    summary: '',
  } as const;
  const layers = {
    types: 'failed',
    step: 'none',
    unit: 'not run',
    simulation: 'not run',
    comparison: 'not run',
    search: 'none',
    budget: 'none',
    benchmark: 'not run',
    corner: 'none',
  } as const;
  const text = formatReport(result({ points: 0, obstacle, layers }), CONTEXT, plain);
  expect(text).toContain('✗ types');
  expect(text).toContain('── Your file does not compile ──');
  expect(text).toContain('    1 | x');
});

test('a layer that the lab does not have is omitted', () => {
  const layers = { ...FAILED.layers, search: 'none', budget: 'none', benchmark: 'none' } as const;
  expect(formatReport({ ...FAILED, layers }, CONTEXT, plain)).not.toContain('benchmark');
});

test('a pass names the file that was graded', () => {
  const layers = {
    types: 'passed',
    step: 'none',
    unit: 'passed',
    simulation: 'passed',
    comparison: 'not run',
    search: 'none',
    budget: 'none',
    benchmark: 'passed',
    corner: 'none',
  } as const;
  const text = formatReport(
    result({ points: 4, state: 'passed', layers, checks: [check('u1'), check('b1', { measured: 'as fast' })] }),
    CONTEXT,
    plain,
  );
  expect(text).toContain('4 of 4 points. Graded file: labs/11-session-buckets/expiry-queue.ts.');
  expect(text).toContain('as fast');
  expect(text).not.toContain('check u1');
});

describe('in every terminal', () => {
  test('color does not change the text', () => {
    const colored = formatReport(FAILED, CONTEXT, new Theme({ width: 80, hasColor: true, hasUnicode: true }));
    expect(colored).toContain('\x1b[');
    expect(stripVTControlCharacters(colored)).toBe(formatReport(FAILED, CONTEXT, plain));
  });

  test('the ASCII theme prints only ASCII', () => {
    expect(formatReport(FAILED, CONTEXT, new Theme({ width: 80, hasColor: false, hasUnicode: false }))).toMatch(
      /^[\x20-\x7e\n]*$/,
    );
  });

  test('a source line keeps its indentation, and the carets stay aligned', () => {
    const details = ['a.ts:1:80', `     1 |     ${'x'.repeat(100)}`, `       |     ${' '.repeat(20)}^^^`];
    const obstacle = { layer: 'types', why: 'types', title: 'no', details, summary: '' } as const;
    const lines = formatReport(result({ obstacle }), CONTEXT, plain).split('\n');
    expect(lines).toContain(`       1 |     ${'x'.repeat(64)}…`);
    expect(lines).toContain(`         |     ${' '.repeat(20)}^^^`);
  });

  test.each([60, 80, 100])('no line is longer than %d columns', (width) => {
    const long = 'a long text '.repeat(30);
    const failure = { ...FAILURE, expected: long, got: 'x'.repeat(200), sent: [long] };
    const failed = result({ checks: [check('u1', { name: long, invariant: long, state: 'failed', failure })] });
    for (const line of formatReport(failed, CONTEXT, new Theme({ width, hasColor: false, hasUnicode: true })).split(
      '\n',
    )) {
      expect(line.length, line).toBeLessThanOrEqual(width);
    }
  });
});

test('a failed corner case is reported only if no other check has failed', () => {
  const { failure } = firstFailure(FAILED) as CheckResult;
  const corner = check('u1', { layer: 'corner', state: 'failed', failure });
  expect(firstFailure({ checks: [corner, check('s1', { state: 'failed', failure })] })?.id).toBe('s1');
  expect(firstFailure({ checks: [corner, check('s1')] })?.id).toBe('u1');
});
