/** Solves case 1 as site/find-the-bug.md does, and compares the output with the page's transcripts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { copyWorkspace, loadLabs, projectRoot } from '../project.node.js';
import { Theme } from '../report/theme.js';
import { type BugContext, caseFilePath, loadCase, readCaseProgress } from './case-state.node.js';
import * as commands from './commands.node.js';

const page = readFileSync(join(projectRoot, 'site', 'find-the-bug.md'), 'utf8');

/** The first fenced code block after a line. */
const fenceAfter = (line: string, language = 'text'): string | undefined =>
  new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``).exec(page.slice(page.indexOf(`\n${line}\n`)))?.[1];

test('the walkthrough of case 1 matches the actual output', async () => {
  const labs = await loadLabs();
  using workspace = copyWorkspace(labs);
  copyTree(join(projectRoot, 'solutions'), workspace.path('solutions'));
  const context: BugContext = { workspace, labs, theme: new Theme({ width: 80, hasColor: false, hasUnicode: true }) };
  const loadedCase = loadCase(context, 1);
  const file = caseFilePath(context, loadedCase);

  expect(commands.showCase(context, loadedCase)).toBe(fenceAfter('    npm run bug 1'));
  await expect(commands.checkFix(context, loadedCase)).rejects.toThrow('is unchanged');
  expect(() => commands.showExplanation(context, loadedCase)).toThrow('give-up');

  const learnerTest = join(workspace.path('labs'), 'own-test.ts');
  writeFileSync(learnerTest, fenceAfter('## Reproducing the bug with a test', 'ts') as string);
  expect(await commands.checkLearnerTest(context, loadedCase, learnerTest)).toContain('Your test reproduces the bug');
  expect(readCaseProgress(context, 1).shownBy).toBe('test');
  commands.reset(context, loadedCase);

  expect(await commands.runSimulation(context, loadedCase, null)).toBe(fenceAfter('    npm run bug 1 run'));
  expect(await commands.guessInvariant(context, loadedCase, null)).toBe(fenceAfter('    npm run bug 1 invariant'));
  expect(await commands.guessInvariant(context, loadedCase, 3)).toMatch(
    /No, this invariant holds:[\s\S]*Got +it is still open/,
  );
  expect(await commands.guessInvariant(context, loadedCase, 1)).toBe(fenceAfter('    npm run bug 1 invariant 1'));
  expect(commands.guessLine(context, loadedCase, 2)).toContain('No, the bug is not on this line.');
  expect(commands.guessLine(context, loadedCase, 36)).toContain('No, the bug is not in remove.');
  expect(commands.guessLine(context, loadedCase, 20)).toContain('the bug is in update, further down.');
  expect(() => commands.showExplanation(context, loadedCase)).toThrow('give-up');
  expect(commands.guessLine(context, loadedCase, 24)).toBe(fenceAfter('    npm run bug 1 line 24'));

  expect(commands.listCases(context)).toMatch(/✓ {2}1 .* found/);

  writeFileSync(file, loadedCase.wrong.replace('bucketMs <= oldBucketMs', 'bucketMs === oldBucketMs'));
  expect(await commands.checkFix(context, loadedCase)).toContain("Fixed: all of the lab's checks pass.");
  expect(commands.showExplanation(context, loadedCase)).toContain(
    'Apache ZooKeeper behaved this way up to version 3.4',
  );
  expect(commands.listCases(context)).toMatch(/✓ {2}1 .* fixed/);
});
