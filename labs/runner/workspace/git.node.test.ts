/** What git and the linter make of a learner's files. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { commandLine } from '../../../scripts/programs.node.js';
import { ensureDir, loadLabs, projectWorkspace, Workspace } from '../project.node.js';
import { displayPath, ensureLearnerFile, reset } from './learner-file.node.js';
import { saveProgress } from './progress.node.js';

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
