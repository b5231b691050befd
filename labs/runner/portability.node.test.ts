/** The labs on a learner's laptop: a home directory with a space and non-ASCII letters, and files saved on Windows. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { HANG_TIMEOUT_MS, type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import type { GradeResult } from './grading/result.js';
import { copyWorkspace, findLab, loadLabs, readText } from './project.node.js';

const home = mkdtempSync(join(tmpdir(), 'zoowalk Jürgen 测试 '));
for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, home);
const labs = await loadLabs();
const workspace = copyWorkspace(labs);
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

const runLab = (...args: string[]): Promise<RunResult> =>
  runProgram(process.execPath, ['--import', 'tsx', 'labs/runner/main.node.ts', ...args], {
    cwd: workspace.root,
    timeoutMs: 4 * HANG_TIMEOUT_MS,
  });

const withCrlf = (text: string): string => text.replaceAll('\n', '\r\n');
const withBom = (text: string): string => `\ufeff${withCrlf(text)}`;

test('the answer to lab 5 passes with a BOM and CRLF, in a checkout with CRLF', async () => {
  const lab = findLab(labs, '5');
  for (const directory of ['zookeeper', 'records'].map((name) => workspace.path('chapters/05-jute', name))) {
    for (const path of readdirSync(directory).map((name) => join(directory, name))) {
      writeFileSync(path, (path.endsWith('.jute') ? withBom : withCrlf)(readText(path)));
    }
  }
  writeFileSync(workspace.learnerFile(lab), withBom(readText(workspace.referenceFile(lab))));
  const { stdout } = await runLab('5', '--json');
  expect((JSON.parse(stdout) as GradeResult).state, stdout).toBe('passed');
});

test("an exception is reported with its line in the learner's file", async () => {
  const lab = findLab(labs, '0');
  const starter = readText(workspace.starterFile(lab));
  const lines = starter.replace(/throw new Error\(.*\);/g, "throw new RangeError('oops');").split('\n');
  writeFileSync(workspace.learnerFile(lab), withBom(lines.join('\n')));
  const { stdout, exitCode } = await runLab('0');
  const [, line] = /payout-worker\.ts:(\d+)/.exec(stdout) ?? [];
  expect(lines[Number(line) - 1], stdout).toContain('oops');
  expect(exitCode).toBe(1);
});

test('a submission in UTF-16 gets full marks', async () => {
  const lab = findLab(labs, '0');
  const submissions = join(home, 'class');
  mkdirSync(submissions);
  writeFileSync(join(submissions, 'Jürgen.ts'), withBom(readText(workspace.referenceFile(lab))), 'utf16le');
  const { stdout } = await runLab('class', submissions, '--lab', '0');
  expect(stdout).toMatch(new RegExp(`Jürgen.* ${lab.manifest.points} of ${lab.manifest.points}`));
});
