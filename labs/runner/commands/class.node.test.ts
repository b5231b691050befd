/** Grades downloads through the command line, in a copy of the project. Lab 0 is the fastest to grade. */
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { zipSync } from 'fflate';
import { afterAll, expect, test, vi } from 'vitest';
import { isWindows } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { HANG_TIMEOUT_MS, type RunResult, runProgram, spawnManaged } from '#tests/processes/child-process.node.js';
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
  expect(output).not.toContain('}}');
  expect(existsSync(workspace.learnerFile(lab))).toBe(false);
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

test.skipIf(isWindows)('Ctrl-C keeps the finished rows, with a harmless message, and leaves no directory', async () => {
  const [dir, temp] = [testDirectory(), testDirectory()];
  writeFileSync(`${dir}/ada.ts`, `${answer}throw new Error('\\0\\x1b[2J' + 'state '.repeat(40_000));`);
  writeFileSync(`${dir}/bob.ts`, `${answer}for (;;) {}`);
  const child = spawnManaged(process.execPath, ['--import', 'tsx', 'labs/runner/main.node.ts', 'class', dir], {
    cwd: workspace.root,
    env: { ...process.env, TMPDIR: temp },
  });
  const [line] = await once(createInterface(child.stdout as Readable), 'line');
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([130, null]);
  expect(line).toMatch(/^ +1\/2 {2}ada [ -~]+…$/);
  const [, ada, bob] = readText(`${dir}/grades.csv`).split('\n');
  expect(ada).toMatch(
    /^ada,[\w-]+,0,\d+,failed,error,,Your file cannot be loaded: Error: \?\?\[2Jstate [a-z ]{400,500}…,/,
  );
  expect(bob).toContain(`bob,${lab.folder},,${points},not graded,not graded,,the run ended before this row`);
  expect(readdirSync(temp).filter((name) => name.startsWith('zoowalk-'))).toEqual([]);
});

test('Gradescope has a results file even if the grader fails', async () => {
  const { exitCode } = await runLab('gradescope', '0', 'nothing', 'crashed.json', '--seeds', 'missing.txt');
  const { score, output } = JSON.parse(readText(workspace.path('crashed.json')));
  expect([exitCode, score, output]).toEqual([2, 0, expect.stringContaining('not a grade')]);
});
