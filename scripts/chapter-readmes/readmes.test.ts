import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import { loadLabs } from '../../labs/runner/project.node.js';
import { renderReadmes } from './readmes.node.js';

test.each([...renderReadmes(await loadLabs())])('chapters/%s is up to date', async (path, text) => {
  expect(text, 'each file at the top of a chapter needs a header comment').not.toContain('.ts) |  |');
  await expect(text).toMatchFileSnapshot(join(chaptersDirectory, path), 'update it: npm test -- readmes --update');
});
