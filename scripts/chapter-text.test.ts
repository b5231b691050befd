/** Finds mistakes in the chapters that the site's build does not detect. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chapterPages } from '#tests/harness/chapter-text.node.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import { definedUrls, referencedNames } from './apache-links/page-links.js';
import { parseUrl } from './apache-links/projects.js';

/** Returns the numbers of the lines outside fences that look like the start of an indented code block. */
function indentedCode(text: string): number[] {
  const found: number[] = [];
  let isInFence = false;
  let isAfterEmpty = true;
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*```/.test(line)) isInFence = !isInFence;
    else if (!isInFence && isAfterEmpty && /^( {4}|\t)\S/.test(line)) found.push(index + 1);
    isAfterEmpty = line.trim() === '';
  }
  return found;
}

test('detects indented code, but not inside fences', () => {
  expect(indentedCode('a\n\n    code\n\n```text\n\n    code\n```\n\n\tcode\n')).toEqual([3, 10]);
});

const pages = chapterPages().map((path) => ({ path, text: readFileSync(join(chaptersDirectory, path), 'utf8') }));
const lessons = pages.filter(({ path }) => path.endsWith('/index.mdx'));

test("finds the chapters' pages", () => {
  expect(lessons).toHaveLength(34);
  expect(pages.filter(({ path }) => path.endsWith('/deeper.mdx'))).toHaveLength(34);
});

// MDX has no indented code blocks and renders them as prose.
test.each(pages)('$path uses fenced code blocks', ({ text }) => {
  expect(indentedCode(text)).toEqual([]);
});

// Markdown renders an undefined reference as text in brackets.
test.each(pages)("$path defines its links to Apache's source, in the pinned releases", ({ text }) => {
  const pinned = [...definedUrls(text)].filter(([, url]) => parseUrl(url) !== null).map(([name]) => name);
  expect(pinned.sort(), 'run npm run apache-links with --write').toEqual(referencedNames(text));
});

test('the position of an option does not give away the answer to a prediction', () => {
  const answers = pages.flatMap(({ text }) => Array.from(text.matchAll(/answer=\{(\d)\}/g), ([, index]) => index));
  for (const position of ['0', '1', '2', '3']) {
    const share = answers.filter((answer) => answer === position).length / answers.length;
    expect(share, `too many questions have answer={${position}}; reorder some options`).toBeLessThan(1 / 3);
  }
});

test.each(lessons)('$path opens with its objectives, and has a summary of at most five points', ({ text }) => {
  expect(text, 'put a :::learn block right after the front matter').toMatch(/^---\n(.+\n)+?---\n\n:::learn\n/);
  const [, summary = ''] = /\n## Summary\n([\s\S]*?)\n## /.exec(text) ?? [];
  expect([3, 4, 5], 'the number of points under ## Summary').toContain(summary.match(/^- /gm)?.length);
});
