/** The page of the site plays the first case: it shows what is printed. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copyWorkspace, loadLabs, projectRoot } from '../project.node.js';
import { Theme } from '../report/theme.js';
import { type BugContext, caseFilePath, loadCase, readCaseProgress } from './case-state.node.js';
import * as verbs from './commands.node.js';

const page = readFileSync(join(projectRoot, 'site', 'find-the-bug.md'), 'utf8');

/** The first fence after a line. */
const fenceAfter = (line: string, language = 'text'): string | undefined =>
  new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``).exec(page.slice(page.indexOf(`\n${line}\n`)))?.[1];

test('case 1, as the page plays it, to its end', async () => {
  const labs = await loadLabs();
  using workspace = copyWorkspace(labs);
  cpSync(join(projectRoot, 'solutions'), workspace.path('solutions'), { recursive: true });
  const desk: BugContext = { workspace, labs, theme: new Theme({ width: 80, hasColor: false, hasUnicode: true }) };
  const open = loadCase(desk, 1);
  const file = caseFilePath(desk, open);

  expect(verbs.showCase(desk, open)).toBe(fenceAfter('    npm run bug 1'));
  await expect(verbs.checkFix(desk, open)).rejects.toThrow('is as it was');
  expect(() => verbs.showExplanation(desk, open)).toThrow('give-up');

  const ownTest = join(workspace.path('labs'), 'own-test.ts');
  writeFileSync(ownTest, fenceAfter('## A test instead of a run', 'ts') as string);
  expect(await verbs.checkLearnerTest(desk, open, ownTest)).toContain('Your test shows it');
  expect(readCaseProgress(desk, 1).shownBy).toBe('test');
  verbs.reset(desk, open);

  expect(await verbs.runSimulation(desk, open, null)).toBe(fenceAfter('    npm run bug 1 run'));
  expect(await verbs.guessInvariant(desk, open, null)).toBe(fenceAfter('    npm run bug 1 promise'));
  expect(await verbs.guessInvariant(desk, open, 3)).toMatch(/No, this one is kept:[\s\S]*Got +it is still open/);
  expect(await verbs.guessInvariant(desk, open, 1)).toBe(fenceAfter('    npm run bug 1 promise 1'));
  expect(verbs.guessLine(desk, open, 2)).toContain('No: what stands here is right.');
  expect(verbs.guessLine(desk, open, 70)).toContain('No: all of remove is right.');
  expect(verbs.guessLine(desk, open, 48)).toContain('it is in update, further down.');
  expect(() => verbs.showExplanation(desk, open)).toThrow('give-up');
  expect(verbs.guessLine(desk, open, 58)).toBe(fenceAfter('    npm run bug 1 line 58'));

  expect(verbs.listCases(desk)).toMatch(/✓ {2}1 .* found/);

  writeFileSync(file, open.wrong.replace('bucketMs <= oldBucketMs', 'bucketMs === oldBucketMs'));
  expect(await verbs.checkFix(desk, open)).toContain('Mended: all checks of the lab pass.');
  expect(verbs.showExplanation(desk, open)).toContain('Apache ZooKeeper did it this way up to version 3.4');
  expect(verbs.listCases(desk)).toMatch(/✓ {2}1 .* mended/);
});
