/** Tests early results and cancellation, in a copy of the project. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createReportContext } from '../commands/report-printer.node.js';
import { copyWorkspace, findLab, type Lab, loadLabs, type Workspace } from '../project.node.js';
import { formatReport } from '../report/report.js';
import { Theme } from '../report/theme.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import { grade } from './grade.node.js';
import type { CheckResult, GradeResult } from './result.js';

let lab: Lab;
let workspace: Workspace & Disposable;
let runner: CheckRunner;
let answer: string;

beforeAll(async () => {
  const labs = await loadLabs();
  lab = findLab(labs, '11');
  workspace = copyWorkspace(labs);
  runner = new CheckRunner(workspace, lab, []);
  answer = readFileSync(workspace.referenceFile(lab), 'utf8');
});
afterAll(() => {
  runner.close();
  workspace[Symbol.dispose]();
});

const HANG = '    while (this.intervalMs > 0) {}\n    if (nowMs < this.nextBucketMs) return [];\n';
const hanging = (): string => answer.replace('    if (nowMs < this.nextBucketMs) return [];\n', HANG);

test('unit results are reported before the simulation starts', async () => {
  writeFileSync(workspace.learnerFile(lab), answer);
  const earlyResults: GradeResult[] = [];
  const result = await grade(workspace, lab, {
    runner,
    slowChecks: ['s1'],
    withBenchmark: false,
    onEarlyResult: (earlyResult) => earlyResults.push(earlyResult),
  });
  expect(result.checks.find(({ id }) => id === 's1')?.state).toBe('passed');
  expect(earlyResults.map(({ layers }) => [layers.unit, layers.simulation])).toEqual([['passed', 'not run']]);
});

test('aborting stops a hanging run and does not affect the next run', async () => {
  writeFileSync(workspace.learnerFile(lab), hanging());
  const saved = new AbortController();
  const onCheck = ({ id }: CheckResult): void => {
    if (id === 'u8') saved.abort(new Error('saved again'));
  };
  const run = grade(workspace, lab, { runner, withBenchmark: false, onCheck, signal: saved.signal });
  await expect(run).rejects.toThrow('saved again');
  writeFileSync(workspace.learnerFile(lab), answer);
  expect((await grade(workspace, lab, { runner, slowChecks: [] })).layers.unit).toBe('passed');
});

test('a corner case runs last, blocks nothing, and is reported with its own hint', async () => {
  const first = findLab(await loadLabs(), '01');
  const reference = readFileSync(workspace.referenceFile(first), 'utf8');
  writeFileSync(workspace.learnerFile(first), reference.replace('numChildren) | 0', 'numChildren)'));
  const order: string[] = [];
  const result = await grade(workspace, first, { seeds: [1], onCheck: ({ id }) => order.push(id) });
  expect(order.filter((id) => !id.startsWith('b')).slice(-5)).toEqual(['s3', 'c1', 'u14', 'u15', 'c2']);
  expect(result.layers).toMatchObject({ unit: 'passed', simulation: 'passed', comparison: 'passed', corner: 'failed' });
  expect(result.layers.benchmark).not.toBe('not run');
  const checks = result.checks.filter(({ layer }) => layer !== 'benchmark');
  const theme = new Theme({ width: 200, hasColor: false, hasUnicode: true });
  const report = formatReport({ ...result, checks }, createReportContext(first, { checks }), theme);
  expect(report).toMatch(/── u14 .*Hint .*`\| 0`/s);
});

test('a corner case waits for the other checks', async () => {
  writeFileSync(workspace.learnerFile(lab), answer.replace('    if (nowMs < this.nextBucketMs) return [];\n', ''));
  const options = { runner, slowChecks: ['s7'], withBenchmark: false };
  expect((await grade(workspace, lab, options)).layers).toMatchObject({ unit: 'failed', corner: 'not run' });
});

test('a lab without a benchmark reports the layer as none', async () => {
  const only = ['u1'];
  expect((await grade(workspace, lab, { runner, only })).layers.benchmark).toBe('not run');
  rmSync(workspace.labFile(lab, 'grade.bench.ts'));
  expect((await grade(workspace, lab, { runner, only })).layers.benchmark).toBe('none');
});

test("a unit check's report marks the call that failed", async () => {
  const slip = 'bucketAfter(timeMs: number): number {\n    if (timeMs === 2000) return timeMs;';
  writeFileSync(workspace.learnerFile(lab), answer.replace(/bucketAfter\(\w+: number\): number \{/, slip));
  const result = await grade(workspace, lab, { runner, only: ['u2'] });
  const theme = new Theme({ width: 80, hasColor: false, hasUnicode: true });
  expect(formatReport(result, createReportContext(lab, result), theme)).toMatch(
    /queue\.bucketAfter\(2000\)\n +\^\^\^ the check fails on this call\n/,
  );
});
