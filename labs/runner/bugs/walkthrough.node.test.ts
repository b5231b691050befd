/** Solves case 1 as site/find-the-bug.md does, and compares the output with the page's transcripts. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copyWorkspace, loadLabs, projectRoot } from '../project.node.js';
import { Theme } from '../report/theme.js';
import { type BugContext, caseFilePath, loadCase, readCaseProgress } from './case-state.node.js';
import * as verbs from './commands.node.js';

const page = readFileSync(join(projectRoot, 'site', 'find-the-bug.md'), 'utf8');

/** The first fenced code block after a line. */
const fenceAfter = (line: string, language = 'text'): string | undefined =>
  new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``).exec(page.slice(page.indexOf(`\n${line}\n`)))?.[1];

test('the walkthrough of case 1 matches the actual output', async () => {
  const labs = await loadLabs();
  using workspace = copyWorkspace(labs);
  cpSync(join(projectRoot, 'solutions'), workspace.path('solutions'), { recursive: true });
  const desk: BugContext = { workspace, labs, theme: new Theme({ width: 80, hasColor: false, hasUnicode: true }) };
  const open = loadCase(desk, 1);
  const file = caseFilePath(desk, open);

  expect(verbs.showCase(desk, open)).toBe(fenceAfter('    npm run bug 1'));
  await expect(verbs.checkFix(desk, open)).rejects.toThrow('is unchanged');
  expect(() => verbs.showExplanation(desk, open)).toThrow('give-up');

  const ownTest = join(workspace.path('labs'), 'own-test.ts');
  writeFileSync(ownTest, fenceAfter('## A test instead of a run', 'ts') as string);
  expect(await verbs.checkLearnerTest(desk, open, ownTest)).toContain('Your test reproduces the bug');
  expect(readCaseProgress(desk, 1).shownBy).toBe('test');
  verbs.reset(desk, open);

  expect(await verbs.runSimulation(desk, open, null)).toBe(fenceAfter('    npm run bug 1 run'));
  expect(await verbs.guessInvariant(desk, open, null)).toBe(fenceAfter('    npm run bug 1 invariant'));
  expect(await verbs.guessInvariant(desk, open, 3)).toMatch(/No, this invariant holds:[\s\S]*Got +it is still open/);
  expect(await verbs.guessInvariant(desk, open, 1)).toBe(fenceAfter('    npm run bug 1 invariant 1'));
  expect(verbs.guessLine(desk, open, 2)).toContain('No, the bug is not on this line.');
  expect(verbs.guessLine(desk, open, 70)).toContain('No, the bug is not in remove.');
  expect(verbs.guessLine(desk, open, 48)).toContain('the bug is in update, further down.');
  expect(() => verbs.showExplanation(desk, open)).toThrow('give-up');
  expect(verbs.guessLine(desk, open, 58)).toBe(fenceAfter('    npm run bug 1 line 58'));

  expect(verbs.listCases(desk)).toMatch(/✓ {2}1 .* found/);

  writeFileSync(file, open.wrong.replace('bucketMs <= oldBucketMs', 'bucketMs === oldBucketMs'));
  expect(await verbs.checkFix(desk, open)).toContain("Fixed: all of the lab's checks pass.");
  expect(verbs.showExplanation(desk, open)).toContain('Apache ZooKeeper behaved this way up to version 3.4');
  expect(verbs.listCases(desk)).toMatch(/✓ {2}1 .* fixed/);
});
