/** Limits the size of the file that a reader's first search downloads. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { SEARCH_INDEX_FILE } from '../src/search/index-format.js';

test('the search index is smaller than 3 MB before compression', () => {
  expect(statSync(join(testBuildDirectory, SEARCH_INDEX_FILE)).size).toBeLessThan(3_000_000);
});
