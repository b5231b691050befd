/** Tests the files that a reader's first search downloads. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { readData } from '../generate/output.js';
import { API_INDEX, SEARCH_INDEX_FILE } from '../src/search/index-format.js';

const bookIndex = readFileSync(join(testBuildDirectory, SEARCH_INDEX_FILE), 'utf8');

test('the search index is smaller than 3 MB before compression', () => {
  expect(Buffer.byteLength(bookIndex + JSON.stringify(readData(testBuildDirectory, API_INDEX)))).toBeLessThan(
    3_000_000,
  );
});

test.each([
  ['a listing', 'this.outstanding.push(proposal)'],
  ["a chapter's list of files", 'LearnerCnxAcceptor'],
])('the index has the text of %s', (_, text) => expect(bookIndex.includes(text)).toBe(true));
