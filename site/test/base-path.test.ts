/** Checks the URLs in every built file, including the pages that no browser test opens. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TEST_BASE_URL, testBuildDirectory } from '../../scripts/site/test-build.node.js';

/** The minifier omits quotes where it can. Markup in a listing does not match, because its `<` is escaped. */
const HTML_URL = /<[a-z][^<>]*?\s(?:href|src|srcset|action|poster)=["']?([^\s"'>]+)/g;
const CSS_URL = /url\(["']?([^\s"')]+)/g;
/** A URL with a scheme, or a fragment of the same document. */
const NOT_A_PATH = /^([a-z]+:|#|%23)/;

function localUrls(extension: string, pattern: RegExp): { readonly file: string; readonly url: string }[] {
  return readdirSync(testBuildDirectory, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(extension))
    .flatMap((file) => {
      const matches = readFileSync(join(testBuildDirectory, file), 'utf8').matchAll(pattern);
      return Array.from(matches, ([, url = '']) => ({ file, url }));
    })
    .filter(({ url }) => !NOT_A_PATH.test(url));
}

test.each([
  ['.html', HTML_URL],
  ['.css', CSS_URL],
])('every local URL in a %s file begins with the base path', (extension, pattern) => {
  const urls = localUrls(extension, pattern);
  expect(urls.length).toBeGreaterThan(0);
  expect(urls.filter(({ url }) => !url.startsWith(TEST_BASE_URL))).toEqual([]);
});
