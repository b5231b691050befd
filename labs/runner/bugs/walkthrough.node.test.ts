/** The page of the site plays the first case: it shows what is printed. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allLabs, copyWorkspace, project } from '../project.node.js';
import { Paint } from '../report/theme.js';
import { type Desk, learnersPath, openCase, readFindings } from './case-state.node.js';
import * as verbs from './commands.node.js';

const page = readFileSync(join(project, 'site', 'find-the-bug.md'), 'utf8');

/** The first fence after a line. */
const fenceAfter = (line: string, language = 'text'): string | undefined =>
  new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``).exec(page.slice(page.indexOf(`\n${line}\n`)))?.[1];

test('case 1, as the page plays it, to its end', async () => {
  const labs = await allLabs();
  using workspace = copyWorkspace(labs);
  cpSync(join(project, 'solutions'), workspace.path('solutions'), { recursive: true });
  const desk: Desk = { workspace, labs, paint: new Paint({ width: 80, hasColor: false, hasUnicode: true }) };
  const open = openCase(desk, 1);
  const file = learnersPath(desk, open);

  expect(verbs.show(desk, open)).toBe(fenceAfter('    npm run bug 1'));
  await expect(verbs.mend(desk, open)).rejects.toThrow('is as it was');
  expect(() => verbs.story(desk, open)).toThrow('give-up');

  const ownTest = join(workspace.path('labs'), 'own-test.ts');
  writeFileSync(ownTest, fenceAfter('## A test instead of a run', 'ts') as string);
  expect(await verbs.ownTest(desk, open, ownTest)).toContain('Your test shows it');
  expect(readFindings(desk, 1).shownBy).toBe('test');
  verbs.reset(desk, open);

  expect(await verbs.run(desk, open, null)).toBe(fenceAfter('    npm run bug 1 run'));
  expect(await verbs.promise(desk, open, null)).toBe(fenceAfter('    npm run bug 1 promise'));
  expect(await verbs.promise(desk, open, 3)).toMatch(/No, this one is kept:[\s\S]*Got +it is still there/);
  expect(await verbs.promise(desk, open, 1)).toBe(fenceAfter('    npm run bug 1 promise 1'));
  expect(verbs.line(desk, open, 2)).toContain('No: what stands here is right.');
  expect(verbs.line(desk, open, 70)).toContain('No: all of remove is right.');
  expect(verbs.line(desk, open, 48)).toContain('it is in update, further down.');
  expect(() => verbs.story(desk, open)).toThrow('give-up');
  expect(verbs.line(desk, open, 56)).toBe(fenceAfter('    npm run bug 1 line 56'));

  expect(verbs.list(desk)).toMatch(/✓ {2}1 .* found/);

  writeFileSync(file, open.wrong.replace('bucketMs <= oldBucketMs', 'bucketMs === oldBucketMs'));
  expect(await verbs.mend(desk, open)).toContain('Mended: all checks of the lab pass.');
  expect(verbs.story(desk, open)).toContain('Apache ZooKeeper did it this way up to version 3.4');
  expect(verbs.list(desk)).toMatch(/✓ {2}1 .* mended/);
});
