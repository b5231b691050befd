import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const project = join(import.meta.dirname, '..');
const MAX_LESSON_FILES = 12;

const chapterFolders = readdirSync(join(project, 'chapters'))
  .filter((name) => /^\d\d-/.test(name))
  .map((name) => `chapters/${name}`);

test(`the top of a chapter folder, and of labs/runner, has at most ${MAX_LESSON_FILES} source files`, () => {
  const crowded = [...chapterFolders, 'labs/runner'].filter((folder) => {
    const sources = readdirSync(join(project, folder)).filter((name) => /(?<!\.test)\.ts$/.test(name));
    return sources.length > MAX_LESSON_FILES;
  });
  expect(crowded, 'move support code into a subfolder').toEqual([]);
});

test('ARCHITECTURE.md links to files that exist and contain the linked names', () => {
  const page = readFileSync(join(project, 'ARCHITECTURE.md'), 'utf8');
  const links = [...page.matchAll(/\[`?([^`\]]+)`?\]\(([^)]+)\)/g)];
  expect(links.length).toBeGreaterThan(0);
  const broken = links.filter(([, label = '', path = '']) => {
    if (!existsSync(join(project, path))) return true;
    const words = new Set(readFileSync(join(project, path), 'utf8').match(/\w+/g));
    return !path.endsWith(label) && !label.split('.').every((name) => words.has(name));
  });
  expect(broken.map(([link]) => link)).toEqual([]);
});
