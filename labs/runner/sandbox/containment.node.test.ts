/** Tests how the grader contains and reports misbehaving files, in a copy of the project. */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { type GradeOptions, grade } from '../grading/grade.node.js';
import { firstFailure, type GradeResult } from '../grading/result.js';
import { checkTypes } from '../grading/types-layer.node.js';
import { copyWorkspace, findLab, type Lab, loadLabs, type Workspace } from '../project.node.js';
import { CheckRunner } from './check-runner.node.js';

// A busy machine may take minutes to use up a CPU limit.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

let lab: Lab;
let workspace: Workspace & Disposable;
let runner: CheckRunner;
/** Reports a hang sooner. */
let impatientRunner: CheckRunner;
let answer: string;

beforeAll(async () => {
  const labs = await loadLabs();
  lab = findLab(labs, '11');
  workspace = copyWorkspace(labs);
  runner = new CheckRunner(workspace, lab, []);
  impatientRunner = new CheckRunner(workspace, lab, [], {
    checkTypes: () => runner.checkTypes(),
    cpuLimitsMs: { load: 8000, check: 2000, run: 12_000 },
  });
  answer = readFileSync(workspace.referenceFile(lab), 'utf8');
});
afterAll(() => {
  runner.close();
  impatientRunner.close();
  workspace[Symbol.dispose]();
});

function gradeText(text: string, options: GradeOptions = {}): Promise<GradeResult> {
  writeFileSync(workspace.learnerFile(lab), text);
  return grade(workspace, lab, { runner, withBenchmark: false, ...options });
}

const gradeSlow = (text: string, only: readonly string[] | null = null) =>
  gradeText(text, { runner: impatientRunner, only });

/** The answer, with the first statement of `poll` replaced. */
function withPoll(code: string): string {
  const line = '    if (nowMs < this.nextBucketMs) return [];\n';
  expect(answer).toContain(line);
  return answer.replace(line, `    ${code}\n`);
}

const lineOf = (text: string, part: string): number => text.split('\n').findIndex((line) => line.includes(part)) + 1;

test('the answer passes, and the result names the file that ran', async () => {
  const result = await gradeText(answer);
  expect([result.state, result.ran]).toEqual(['passed', 'labs/11-session-buckets/expiry-queue.ts']);
  expect(result.modules).toContain(workspace.learnerFile(lab));
  expect(result.modules).not.toContain(workspace.referenceFile(lab));
});

test('a differential test may exceed the time limit of a single check', async () => {
  // Burns three seconds of CPU time in 100 ms slices, on a value that only the differential test uses.
  const slow = `
    if (timeoutMs === 999.75 && slowCalls++ < 30) {
      const cpuUsage = (() => {}).constructor('return process.cpuUsage')();
      const before = cpuUsage();
      for (let used = { user: 0, system: 0 }; used.user + used.system < 100_000; used = cpuUsage(before)) {}
    }
    const oldBucketMs`;
  const result = await gradeSlow(`${answer.replace('    const oldBucketMs', slow)}let slowCalls = 0;\n`, ['c1']);
  expect(firstFailure(result)?.failure?.summary).toBeUndefined();
  expect(result.layers.comparison).toBe('passed');
});

describe('code that hangs', () => {
  test('in a gap', async () => {
    const text = withPoll("console.log('here');\n    while (this.intervalMs > 0) {}");
    const failed = firstFailure(await gradeSlow(text));
    expect([failed?.id, failed?.failure?.kind]).toEqual(['u9', 'hang']);
    expect(failed?.failure?.sent.slice(-2)).toEqual(['queue.poll(999)', '  prints: here']);
    expect(failed?.failure?.place?.line).toBe(lineOf(text, 'while (this.intervalMs > 0)'));
    expect(failed?.failure?.printed).toBe('here\n');
  });

  test('in the differential test, is not accused of loading the reference', async () => {
    const text = answer.replace('    const oldBucketMs', '    while (timeoutMs === 999.75) {}\n    const oldBucketMs');
    const { obstacle, checks } = await gradeSlow(text, ['c1']);
    expect(obstacle).toBeNull();
    const failed = checks.find(({ state }) => state === 'failed');
    expect([failed?.id, failed?.failure?.kind]).toEqual(['c1', 'hang']);
  });

  test('while loading', async () => {
    const text = `${answer}while (Number(1) > 0) {}\n`;
    const { obstacle } = await gradeSlow(text);
    expect(obstacle?.summary).toBe(
      'Your file hangs while loading: it never returns: your code loops or waits ' +
        `forever (line ${lineOf(text, 'while (Number(1) > 0)')})`,
    );
  });
});

// Each of these spins until its time limit.
if (isExhaustive) {
  describe('further code that hangs', () => {
    test('in a loop that calls other functions, is located at the loop', async () => {
      const text = answer.replace('while (this.waitMs(nowMs) === 0)', 'while (this.waitMs(nowMs) >= 0)');
      const failed = firstFailure(await gradeSlow(text));
      expect([failed?.id, failed?.failure?.kind]).toEqual(['u11', 'hang']);
      expect(failed?.failure?.place?.line).toBe(lineOf(text, 'while (this.waitMs(nowMs) >= 0)'));
    });

    test('in a simulated run, is reported with the diagram and the seed', async () => {
      const text = answer.replace(
        '    const oldBucketMs',
        '    while (timeoutMs === 20_000 && nowMs > 0) {}\n    const oldBucketMs',
      );
      const failed = firstFailure(await gradeSlow(text, ['s2']));
      expect([failed?.id, failed?.failure?.kind, failed?.failure?.seed]).toEqual(['s2', 'hang', 2001]);
      expect(failed?.failure?.place?.line).toBe(lineOf(text, 'while (timeoutMs === 20_000'));
      expect(failed?.failure?.diagram[0]).toMatchObject({ from: 'alice', to: 'server' });
    });

    test('while printing endlessly', async () => {
      const failed = firstFailure(await gradeSlow(withPoll("while (this.intervalMs > 0) console.log('flood');")));
      expect([failed?.id, failed?.failure?.kind]).toEqual(['u9', 'hang']);
    });
  });
}

test.each([
  ['on the heap', 'all.push(new Array(10_000).fill(all.length))'],
  ['off the heap', 'all.push(new Uint8Array(50_000_000).fill(1))'],
])('excessive memory use is reported: %s', async (_, code) => {
  const failed = firstFailure(
    await gradeText(withPoll(`const all: unknown[] = []; while (this.intervalMs > 0) ${code};`)),
  );
  expect([failed?.id, failed?.failure?.kind]).toEqual(['u9', 'memory']);
});

test('console output is shown with the check, up to a limit', async () => {
  const some = firstFailure(await gradeText(withPoll("console.log('poll at', nowMs);")));
  expect(some?.failure?.printed).toContain('poll at 999\n');
  const much = firstFailure(await gradeText(withPoll("for (let i = 0; i < 1e5; i++) console.log('flood');")));
  expect(much?.failure?.printed.length).toBeLessThan(5000);
  expect(much?.failure?.printed).toContain('more characters were printed');
});

test('an error is reported with its location', async () => {
  const text = withPoll("if (this.intervalMs > 0) throw new TypeError('oh no');");
  const failed = firstFailure(await gradeText(text));
  expect(failed?.failure?.got).toBe('TypeError: oh no');
  expect(failed?.failure?.place?.line).toBe(lineOf(text, 'oh no'));
});

test('a use of process is refused, with its line', async () => {
  const text = withPoll('if (this.intervalMs > 0) process.exit(0);');
  const { state, obstacle } = await gradeText(text);
  expect([state, obstacle?.summary]).toEqual(['refused', 'Your file reaches outside the lab: process']);
  expect(obstacle?.details[0]).toContain(`expiry-queue.ts:${lineOf(text, 'process.exit')}:`);
});

test('an unhandled rejection fails the run', async () => {
  const result = await gradeText(
    withPoll(
      "if (nowMs === 999) for (const _ of [1, 2]) void Promise.reject(new Error('left over'));\n    if (nowMs < this.nextBucketMs) return [];",
    ),
  );
  expect(result.state).toBe('failed');
  expect(result.obstacle?.details).toEqual(['Error: left over']);
});

describe('a file that cannot be loaded', () => {
  test('because it throws', async () => {
    const { obstacle, points } = await gradeText(`${answer}throw new Error('boom');\n`);
    expect([obstacle?.title, points]).toEqual(['Your file cannot be loaded', 0]);
    expect(obstacle?.details[0]).toMatch(/^Error: boom \(line \d+\)$/);
  });

  test('because an export is missing', async () => {
    const { obstacle } = await gradeText('export const nothing = 1;\n');
    expect(obstacle?.title).toContain('is missing exports');
    expect(obstacle?.details.join(' ')).toContain('ExpiryQueue');
  });

  test('because of a syntax error', async () => {
    const { obstacle } = await gradeText(`${answer}}}`);
    expect(obstacle?.title).toBe('Your file does not compile');
    expect(obstacle?.details[0]).toMatch(/^labs\/11-session-buckets\/expiry-queue\.ts:\d+:1$/);
  });

  test('because of a type error, which is shown with a code frame', async () => {
    const text = answer.replace('    return this.bucketOf.size;', '    return this.bucketOf.count;');
    const line = text.split('\n').findIndex((each) => each.includes('.count;')) + 1;
    const { obstacle } = await gradeText(text);
    expect(obstacle?.details.slice(1, 4)).toEqual([
      `  ${String(line - 1).padStart(4)} |   get size(): number {`,
      `  ${String(line).padStart(4)} |     return this.bucketOf.count;`,
      '       |                          ^^^^^',
    ]);
  });
});

test('an export that the chapters use must keep its interface', async () => {
  const { obstacle } = await gradeText(answer.replaceAll('waitMs(', 'waitFor('));
  expect(obstacle?.title).toContain('do not match how they are used');
  expect(obstacle?.details[0]).toContain('session-tracker.ts');
});

test('an export that only the checks use is required too', async () => {
  const quorums = findLab(await loadLabs(), '14');
  const whole = readFileSync(workspace.referenceFile(quorums), 'utf8');
  const check = (text: string): string | undefined => {
    writeFileSync(workspace.learnerFile(quorums), text);
    return checkTypes(workspace, quorums, [])?.summary;
  };
  expect(check(whole)).toBeUndefined();
  expect(check(whole.replace('export function hasGroupQuorum', 'function hasGroupQuorum'))).toContain('hasGroupQuorum');
});

test.each([
  ['by a relative path', "export { ExpiryQueue } from '../../../chapters/11-session-buckets/expiry-queue.js';"],
  ['by a dynamic import', `${'const other = '}import('../../../chapters/11-session-buckets/expiry-queue.js');\n`],
  ['a Node.js module', "import 'node:fs';"],
  ['a Node-only project file', "import '#runtime/node/real-world.node.js';"],
  ['a package', "import 'vitest';"],
])('importing the reference or platform code is rejected: %s', async (_, code) => {
  const result = await gradeText(`${code}\n${code.startsWith('export') ? '' : answer}`);
  expect([result.state, result.points]).toEqual(['refused', 0]);
});

test('importing another chapter is allowed', async () => {
  const result = await gradeText(
    `import { invariant } from '#00-introduction/invariant.js';\ninvariant('it-loads', true);\n${answer}`,
    { only: ['u1'] },
  );
  expect([result.obstacle, result.layers.unit]).toEqual([null, 'passed']);
});
