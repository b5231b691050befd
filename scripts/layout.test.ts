import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { chapterText } from '#tests/harness/chapter-text.node.js';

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

test("the top of a chapter folder has only the source files that the chapter's text lists or links", () => {
  const unnamed = globSync('chapters/[0-9]*/!(*.test).ts', { cwd: project }).filter((path) => {
    const text = chapterText(path.split('/')[1] as string).source;
    const named = Array.from(
      text.matchAll(/(?:\bfile=|\]\()([\w.-]+\.ts)\b/g),
      ([, name]) => `${dirname(path)}/${name}`,
    );
    return !named.includes(path);
  });
  expect(unnamed, 'walk through the file in index.mdx, or move it into a subfolder that is named for its job').toEqual(
    [],
  );
});

test('a test in chapters/ is beside its subject, and starts no process', () => {
  const strays = globSync('chapters/**/*.test.ts', { cwd: project }).filter((path) => {
    const subjects = ['.ts', '.node.ts'].map((extension) => path.replace(/(\.node)?\.test\.ts$/, extension));
    const startsProcess = /'(#tests\/(processes\/|peers\/|harness\/describe-server)|node:child_process)/;
    return (
      !subjects.some((subject) => existsSync(join(project, subject))) ||
      startsProcess.test(readFileSync(join(project, path), 'utf8'))
    );
  });
  expect(strays, 'move it to the same path below tests/').toEqual([]);
});

test('the links of the manuals and the READMEs lead to files that exist', () => {
  const pages = globSync(['*.md', '{chapters,simulator,tests,labs/runner}/**/README.md'], { cwd: project });
  const broken = pages
    .flatMap((page) =>
      Array.from(readFileSync(join(project, page), 'utf8').matchAll(/\]\(([^#:)]+)[#)]/g), ([, path = '']) =>
        join(dirname(page), path),
      ),
    )
    .filter((path) => !existsSync(join(project, path)));
  expect(broken).toEqual([]);
});

test('the source files that ARCHITECTURE.md links contain the linked names', () => {
  const page = readFileSync(join(project, 'ARCHITECTURE.md'), 'utf8');
  const links = [...page.matchAll(/\[`?([^`\]]+)`?\]\(([^)]+\.ts)\)/g)];
  expect(links.length).toBeGreaterThan(0);
  const broken = links.filter(([, label = '', path = '']) => {
    const words = new Set(readFileSync(join(project, path), 'utf8').match(/\w+/g));
    return !path.endsWith(label) && !label.split('.').every((name) => words.has(name));
  });
  expect(broken.map(([link]) => link)).toEqual([]);
});
