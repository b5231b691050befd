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

test.each([
  ['api/18-follower/learner-chain', 'api/18-follower/learner-request-chain'],
  ['api/18-follower/learner-commit-processor', 'api/18-follower/learner-request-chain'],
  [
    'source/chapters/12-request-processors/server-state.ts',
    'source/chapters/12-request-processors/operations/replica-state.ts',
  ],
  [
    'source/chapters/simulator/cluster/server/server-fault-run.ts',
    'source/simulator/cluster/ensemble/ensemble-fault-run.ts',
  ],
  ['api/21-distributed-lock/support/state-node', 'api/21-distributed-lock/support/container-warning'],
  ['source/chapters/simulator/world/timeline.ts', 'source/simulator/world/timeline.ts'],
  ['source/chapters/17-leader/scenarios/quorum-write.ts', 'source/simulator/scenarios/17-leader/quorum-write.ts'],
  ['source/chapters/32-storage/crash-points.test.ts', 'source/tests/chapters/32-storage/crash-points.test.ts'],
])('the released page %s redirects within the base path', (from, to) => {
  expect(readFileSync(join(testBuildDirectory, from, 'index.html'), 'utf8')).toContain(`url=${TEST_BASE_URL}${to}/"`);
});
