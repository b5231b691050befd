/** What git and the linter make of a learner's files. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { commandLine } from '../../../scripts/programs.node.js';
import { ensureDir, findLab, loadLabs, projectWorkspace, readText, Workspace } from '../project.node.js';
import { displayPath, ensureLearnerFile, hasNewStarter, reset, update } from './learner-file.node.js';
import { hashOf, saveProgress } from './progress.node.js';
import { isStarterEdited, STARTER_HASHES } from './starter.node.js';

const labs = await loadLabs();
const workspace = new Workspace(mkdtempSync(join(tmpdir(), 'zoowalk-git-')));
afterAll(() => rmSync(workspace.root, { recursive: true, force: true }));

const git = (...args: string[]): string => execFileSync('git', args, { cwd: workspace.root, stdio: 'pipe' }).toString();

function write(name: string, text: string): void {
  ensureDir(dirname(workspace.path(name)));
  writeFileSync(workspace.path(name), text);
}

for (const name of ['.gitignore', 'biome.json', 'scripts']) copyTree(projectWorkspace.path(name), workspace.path(name));
git('init');

test("git add -A stages the learner's file of every lab, but no backups, progress or secret seeds", () => {
  for (const lab of labs) write(displayPath(workspace, workspace.starterFile(lab)), '');
  git('add', '-A');
  const template = git('write-tree').trim();
  for (const lab of labs) {
    ensureLearnerFile(workspace, lab);
    reset(workspace, lab);
    saveProgress(workspace, lab, { points: 1 });
  }
  write('labs/bugs/3/expiry-queue.ts', '');
  write('autograder/gradescope-lab-11.zip', '');
  git('add', '-A');
  expect(git('diff', '--cached', '--name-only', template).trim().split('\n')).toEqual(
    labs.map((lab) => displayPath(workspace, workspace.learnerFile(lab))),
  );
});

test("Biome checks a lab's own files, but not the learner's", async () => {
  const checked = ['labs/11-x/grade-calls.ts', 'labs/11-x/lab.ts', 'labs/runner/a.ts', 'labs/runner/b/c.ts'];
  for (const name of [...checked, 'labs/11-x/mine.ts', 'labs/11-x/starter/mine.ts']) write(name, 'debugger;\n');
  const { stderr } = await runProgram(...commandLine('biome', ['lint', '--colors=off', 'labs']), {
    cwd: workspace.root,
  });
  expect([...new Set(stderr.replaceAll('\\', '/').match(/^labs\/\S+?\.ts/gm))].sort()).toEqual(checked);
});

const lab = findLab(labs, '17');
const STARTER = 'one\ntwo\nthree\nfour\nfive\n';
const ANSWER = STARTER.replace('two', 'mine');

/** A new clone of a repository in which the learner committed their answer, and then pulled a release. */
function cloneAfterRelease(before: { starter: string; hashes: string | null }, released: string): Workspace {
  const root = mkdtempSync(join(tmpdir(), 'zoowalk-clones-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const first = new Workspace(join(root, 'first'));
  const gitInFirst = (...args: string[]): string => git('-C', first.root, ...args);
  const commit = (starter: string, hashes: string | null): void => {
    writeFileSync(first.starterFile(lab), starter);
    if (hashes !== null) writeFileSync(first.path(STARTER_HASHES), hashes);
    gitInFirst('add', '-A');
    gitInFirst('commit', '-m', 'Work');
  };
  for (const path of [first.starterFile(lab), first.path(STARTER_HASHES)]) ensureDir(dirname(path));
  gitInFirst('init');
  writeFileSync(first.learnerFile(lab), ANSWER);
  commit(before.starter, before.hashes);
  commit(released, hashOf(released));
  gitInFirst('clone', '.', '../second');
  return new Workspace(join(root, 'second'));
}

test.each([
  ['a release without hashes', null],
  ['a release with hashes', hashOf(STARTER)],
])('a second clone merges a new starter into a file from %s', (_, hashes) => {
  const clone = cloneAfterRelease({ starter: STARTER, hashes }, STARTER.replace('five', 'new'));
  ensureLearnerFile(clone, lab);
  expect([hasNewStarter(clone, lab), isStarterEdited(clone, lab)]).toEqual([true, false]);
  expect(update(clone, lab)).toMatchObject({ kind: 'merged', conflicts: 0 });
  expect(readText(clone.learnerFile(lab))).toBe(ANSWER.replace('five', 'new'));
  expect(hasNewStarter(clone, lab)).toBe(false);
});

test('a second clone does not undo work that was also committed in the starter', () => {
  const clone = cloneAfterRelease({ starter: ANSWER, hashes: hashOf(STARTER) }, STARTER);
  update(clone, lab);
  expect(readText(clone.learnerFile(lab))).toBe(ANSWER);
});

test('an untracked file does not take its base from a removed one', () => {
  const clone = cloneAfterRelease({ starter: STARTER, hashes: null }, STARTER.replace('five', 'new'));
  git('-C', clone.root, 'rm', '--cached', clone.learnerFile(lab));
  expect(hasNewStarter(clone, lab)).toBe(false);
});
