import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createStarter } from '../generate/gaps.js';
import { ensureDir, findLab, loadLabs, projectWorkspace, readText, Workspace } from '../project.node.js';
import { hasNewStarter, isStarter, update } from '../workspace/learner-file.node.js';
import { mergeBaseFile } from '../workspace/progress.node.js';
import { migrateCaseFile, migrateLearnerFile } from './learner-files.node.js';
import { countErrors } from './project-compiler.node.js';
import { readReleasedAnswers } from './released-answers.node.js';
import { fileNamesOf } from './releases.node.js';

const labs = await loadLabs();
const lab = findLab(labs, '23');
const releasedName = fileNamesOf(lab).at(-1) as string;
const answer = readReleasedAnswers(lab)[0]?.text as string;
const releasedStarter = createStarter(releasedName, answer);

let workspace: Workspace;

function write(path: string, contents: string | Buffer): void {
  ensureDir(dirname(path));
  writeFileSync(path, contents);
}

beforeEach(() => {
  workspace = new Workspace(mkdtempSync(join(tmpdir(), 'zoowalk-migration-')));
  write(workspace.starterFile(lab), readText(projectWorkspace.starterFile(lab)));
  write(mergeBaseFile(workspace, lab, releasedName), releasedStarter);
});
afterEach(() => rmSync(workspace.root, { recursive: true }));

test('an untouched released starter becomes the current one', async () => {
  write(workspace.labFile(lab, releasedName), releasedStarter);
  await migrateLearnerFile(workspace, lab);
  expect([isStarter(workspace, lab), hasNewStarter(workspace, lab)]).toEqual([true, false]);
  expect(existsSync(workspace.labFile(lab, releasedName))).toBe(false);
});

test('a file is migrated once, and `update` then merges without conflicts', async () => {
  write(workspace.starterFile(lab), `// A new comment.\n${readText(workspace.starterFile(lab))}`);
  write(workspace.labFile(lab, releasedName), answer);
  expect(await migrateLearnerFile(workspace, lab)).not.toBeNull();
  expect(await migrateLearnerFile(workspace, lab)).toBeNull();
  expect(update(workspace, lab)).toMatchObject({ kind: 'merged', conflicts: 0 });
  expect(countErrors(readText(workspace.learnerFile(lab)))).toBe(0);
});

test.each([
  ['e9dccb3', 'learner-chain.ts'],
  ['2a7d9085', 'learner-commit-processor.ts'],
])('a file that was renamed twice is found under its name in %s, with its merge base', async (release, name) => {
  const follower = findLab(labs, '18');
  const text = readReleasedAnswers(follower).find((each) => each.release === release)?.text as string;
  write(workspace.labFile(follower, name), text);
  write(mergeBaseFile(workspace, follower, name), createStarter(name, text));
  await migrateLearnerFile(workspace, follower);
  for (const path of [workspace.learnerFile(follower), mergeBaseFile(workspace, follower)]) {
    expect(readText(path)).toContain('export class LearnerRequestChain ');
  }
});

test('a file under the current name wins over one under the released name', async () => {
  write(workspace.labFile(lab, releasedName), answer);
  write(workspace.learnerFile(lab), readText(workspace.starterFile(lab)));
  expect(await migrateLearnerFile(workspace, lab)).toBeNull();
  expect(readText(workspace.labFile(lab, releasedName))).toBe(answer);
});

test.each([
  ['is encoded as UTF-16', Buffer.from(`\ufeff${answer}`, 'utf16le')],
  ['overflows the stack of the compiler', Buffer.from(`${answer}${'('.repeat(100_000)}`)],
])('a file that %s is only renamed', async (_, bytes) => {
  write(workspace.labFile(lab, releasedName), bytes);
  await migrateLearnerFile(workspace, lab);
  expect(readFileSync(workspace.learnerFile(lab)).equals(bytes)).toBe(true);
});

test('the file of a bug case is migrated, and its original is kept', async () => {
  const inCase = (name: string): string => workspace.path('labs', 'bugs', '1', name);
  write(inCase(releasedName), answer);
  await migrateCaseFile(workspace, lab, inCase(lab.manifest.file));
  expect(countErrors(readText(inCase(lab.manifest.file)))).toBe(0);
  expect(readText(inCase(`${releasedName}.before-1`))).toBe(answer);
});
