/** MDX has no indented code blocks and renders them as prose, which the site's build does not detect. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chaptersDirectory } from '#testing/harness/facts.node.js';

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

const texts = readdirSync(chaptersDirectory)
  .map((chapter) => `${chapter}/index.mdx`)
  .filter((path) => existsSync(join(chaptersDirectory, path)));

test("finds the chapters' pages", () => {
  expect(texts).not.toEqual([]);
});

test.each(texts)('%s uses fenced code blocks', (path) => {
  expect(indentedCode(readFileSync(join(chaptersDirectory, path), 'utf8'))).toEqual([]);
});
