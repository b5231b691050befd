/** The part `wine` of the exhaustive run: follows a learner on Windows from `npm ci` through two labs to `npm test`. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { exitOnInterrupt } from '#tests/processes/exit-on-interrupt.node.js';
import type { GradeRow } from '../../labs/runner/classroom/grades.js';
import { findLab, type Lab, loadLabs, readText, Workspace } from '../../labs/runner/project.node.js';
import { readWrongAnswers } from '../../labs/runner/verify/known-answers.node.js';
import { replayFile } from '../../labs/runner/workspace/progress.node.js';
import { describeMissingPrograms, Laptop, type RunningCommand } from './laptop.node.js';

const missing = describeMissingPrograms();
if (missing !== null) {
  console.error(missing);
  process.exit(1);
}

const prefix = mkdtempSync(join(tmpdir(), 'zoowalk-wine-'));
const laptop = new Laptop(prefix);
const clone = new Workspace(laptop.project);
exitOnInterrupt();
process.once('exit', (code) => {
  laptop.shutDown();
  if (code === 0) removeTree(prefix);
  else console.error(`The Wine prefix, with the clone and each command's output, is in ${prefix}.`);
});

console.log('Cloning the last commit into a new Wine prefix');
laptop.setUp();
await run('npm ci', 0, /added \d+ packages/);
await run('npm start -- --help', 0, /Usage: zoowalk server/);
const labs = await loadLabs();
for (const lab of [findLab(labs, '0'), findLab(labs, '15')]) {
  await solve(lab);
  await investigateFailure(lab);
}
await gradeClass(findLab(labs, '0'), findLab(labs, '15'));
const summary = await run('npm test', 0, /^style +1 passed[\s\S]*^\d{4,} passed, 0 failed.*/m);
console.log(summary);

async function solve(lab: Lab): Promise<void> {
  const { points } = lab.manifest;
  const fullMarks = new RegExp(`${points} of ${points} points`);
  await run(labCommand(lab), 1, /as expected for the starter[\s\S]*Created labs\//);
  const watch = start(`${labCommand(lab)} watch`);
  await watch.until(/Watching\./);
  save(clone.learnerFile(lab), readText(clone.referenceFile(lab)));
  assert.match((await watch.until(/Watching\.[\s\S]*Watching\./))[0], fullMarks);
  laptop.shutDown();
  await run(labCommand(lab), 0, fullMarks);
}

async function investigateFailure(lab: Lab): Promise<void> {
  const wrong = readWrongAnswers(clone, lab).find(({ caughtBy }) => caughtBy.startsWith('s'));
  assert(wrong);
  const check = wrong.caughtBy;
  save(clone.learnerFile(lab), wrong.text);
  await run(`${labCommand(lab)} -- --check ${check}`, 1, new RegExp(`✗ ${check} [\\s\\S]*the check fails here`));

  await run(`${labCommand(lab)} view`, 0, /Player +labs\S+replay\.html/);
  assert.match(readFileSync(replayFile(clone, lab, 'html'), 'utf8'), /<script id="run".*"recording":/);

  const debug = start(`${labCommand(lab)} debug -- --port 0`);
  const [, address = ''] = await debug.until(/ws:\/\/(127\.0\.0\.1:\d+)\/[\s\S]*Waiting for a debugger/);
  const client = spawnManaged(process.execPath, ['inspect', address], { stdio: ['pipe', 'ignore', 'inherit'] });
  await debug.until(/Paused in /);
  // The run continues when the debugger disconnects.
  client.kill();
  await debug.until(new RegExp(`Check ${check} fails`));
  assert.equal(await debug.exitCode(), 1);
}

async function gradeClass(first: Lab, second: Lab): Promise<void> {
  const submit = (student: string, lab: Lab, text: string): void => {
    mkdirSync(clone.path('..', 'class', student), { recursive: true });
    save(clone.path('..', 'class', student, lab.manifest.file), text);
  };
  for (const lab of [first, second]) submit('Zoë', lab, readText(clone.referenceFile(lab)));
  submit('ada', second, readText(clone.starterFile(second)));
  submit('bob', first, `while (Number(1) > 0) {}\n${readText(clone.referenceFile(first))}`);
  await run('npm run lab -- class ..\\class', 0, /Wrote .*grades\.csv/);
  const rows = JSON.parse(readText(clone.path('..', 'class', 'grades.json'))) as GradeRow[];
  const rowsOf = (name: string): GradeRow[] =>
    rows.filter(({ student, state }) => student === name && state !== 'missing');
  assert.deepEqual(
    rowsOf('Zoë').map(({ points }) => points),
    [first.manifest.points, second.manifest.points],
  );
  assert.equal(rowsOf('ada')[0]?.why, 'unwritten');
  assert.match(rowsOf('bob')[0]?.message ?? '', /hangs while loading/);
}

function labCommand(lab: Lab): string {
  return `npm run lab ${Number(lab.number)}`;
}

/** As Notepad does. */
function save(path: string, text: string): void {
  writeFileSync(path, text.replaceAll('\n', '\r\n'));
}

function start(command: string): RunningCommand {
  console.log(`> ${command}`);
  return laptop.start(command);
}

/** @returns the output that matches */
async function run(command: string, exitCode: number, expected: RegExp): Promise<string> {
  const running = start(command);
  assert.equal(await running.exitCode(), exitCode, running.output());
  return (await running.until(expected))[0];
}
