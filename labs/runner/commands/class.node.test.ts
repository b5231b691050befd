/** Grades downloads through the command line, in a copy of the project. Lab 0 is the fastest to grade. */
import { readFileSync, writeFileSync } from 'node:fs';
import { zipSync } from 'fflate';
import { afterAll, expect, test, vi } from 'vitest';
import { HANG_TIMEOUT_MS, type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { copyWorkspace, ensureDir, findLab, loadLabs, NotGradedError, readText } from '../project.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import { gradeClass } from './class.node.js';

const labs = await loadLabs();
const lab = findLab(labs, '0');
const workspace = copyWorkspace(labs);
afterAll(() => workspace[Symbol.dispose]());

const answer = readFileSync(workspace.referenceFile(lab));
const broken = Buffer.from(`${answer}}`);
const { points } = lab.manifest;

const runLab = (...args: string[]): Promise<RunResult> =>
  runProgram(process.execPath, ['--import', 'tsx', 'labs/runner/main.node.ts', ...args], {
    cwd: workspace.root,
    timeoutMs: 4 * HANG_TIMEOUT_MS,
  });

test('the best file of a download counts, and every output names the other', async () => {
  const student = '=Jürgen_7_assignsubmission_file_';
  const [best, other] = [`${student}/payout-worker (1).ts`, `${student}/payout-worker.ts`];
  writeFileSync(workspace.path('all.zip'), zipSync({ [best]: answer, [other]: broken }));
  const { stdout } = await runLab('class', workspace.path('all.zip'));
  expect(stdout.replaceAll(/\s+/g, ' ')).toContain(`passed graded ${best} passed over ${other} (0 of ${points})`);

  expect(JSON.parse(readText(workspace.path('all-grades/grades.json')))).toMatchObject([
    { student, points, studentId: '7', file: best, passedOver: [{ file: other, reason: `0 of ${points}` }] },
  ]);
  const csv = readFileSync(workspace.path('all-grades/grades.csv'), 'utf8');
  expect(csv).toMatch(/^student,/);
  expect(csv).toContain(`,'=Jürgen,7,,'${best},'${other} (0 of ${points})\r\n`);
  expect(readFileSync(workspace.path('all-grades/grades-excel.csv'), 'utf8')).toBe(`\ufeff${csv}`);
});

test('Gradescope reports on the best file, even if another was graded after it', async () => {
  ensureDir(workspace.path('submission'));
  writeFileSync(workspace.path('submission/lab.zip'), zipSync({ 'a.ts': Buffer.from(`${broken}}`) }));
  writeFileSync(workspace.path('submission/payout-worker.ts'), broken);
  await runLab('gradescope', '0', 'submission', 'results.json');
  const { output } = JSON.parse(readText(workspace.path('results.json'))) as { output: string };
  expect(output).toMatch(/^graded payout-worker.ts\npassed over lab.zip\/a.ts \(0 of \d+\)\n/);
  expect(readFileSync(workspace.learnerFile(lab))).toEqual(broken);
});

test('a submission on which the grader gives up has no points, and the next one is graded', async () => {
  ensureDir(workspace.path('class'));
  writeFileSync(workspace.path('class/ada.ts'), answer);
  writeFileSync(workspace.path('class/bob.ts'), broken);
  vi.spyOn(console, 'log').mockReturnValue();
  vi.spyOn(CheckRunner.prototype, 'checkTypes')
    .mockRejectedValueOnce(new NotGradedError('it was suspended'))
    .mockResolvedValueOnce({ layer: 'types', why: 'types', title: '', details: [], summary: '' });
  await gradeClass(labs, workspace.path('class'), { lab });
  const { exitCode } = process;
  process.exitCode = 0;
  const [, ada, bob] = readText(workspace.path('class/grades.csv')).split('\n');
  expect(ada).toContain(
    `ada,${lab.folder},,${points},not graded,not graded,,The file was not graded: it was suspended.`,
  );
  expect(bob).toContain(`bob,${lab.folder},0,${points},failed,types`);
  expect(exitCode).toBe(1);
});
