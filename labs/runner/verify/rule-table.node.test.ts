/** Tests the table in lab 7's solution notes against the wrong answers, whose headers `labs:verify` proves. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { readWrongAnswers } from './known-answers.node.js';

test("each of lab 7's rules names wrong answers that its check catches", async () => {
  const lab = findLab(await loadLabs(), '07');
  const catchers = new Map(readWrongAnswers(projectWorkspace, lab).map(({ name, caughtBy }) => [name, caughtBy]));
  const page = readText(join(projectWorkspace.solutionDir(lab), 'README.md'));
  const [, table = ''] = /^\| Rule \| Check \| Wrong answer \|\n.*\n((?:\|.*\n)+)/m.exec(page) ?? [];
  expect(table).not.toBe('');
  for (const row of table.trimEnd().split('\n')) {
    const [, , check, names = ''] = row.split('|').map((cell) => cell.trim());
    for (const name of names.replaceAll('`', '').split(', ')) expect(catchers.get(name), row).toBe(check);
  }
});
