import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { repositoryRoot } from '../repository.node.js';
import { updateGeneratedBlocks } from './generated-blocks.js';
import { formatHeadlines, formatSlowerOperations } from './headlines.js';
import { measurementsOf } from './measurements.js';
import { sectionOf } from './readme-tables.js';
import { sampleRun } from './sample-runs.js';
import { GENERATED_PAGES, readPageRun, saveResults } from './store.node.js';

const run = readPageRun(repositoryRoot);
const read = (page: string): string => readFileSync(join(repositoryRoot, page), 'utf8');

test.each(GENERATED_PAGES)('%s is current (`npx vitest run bench/saved/store --update` rewrites it)', async (page) => {
  await expect(updateGeneratedBlocks(read(page), run)).toMatchFileSnapshot(join(repositoryRoot, page));
});

test('README.md has the blocks for the headline figures and for every slower operation', () => {
  const readme = updateGeneratedBlocks(read('README.md'), run);
  expect(readme).toContain(formatHeadlines(run));
  expect(readme).toContain(formatSlowerOperations(measurementsOf(run)));
});

test('every measurement has a table in bench/README.md, under the heading that links lead to', () => {
  const sections = read('bench/README.md').split('\n### ');
  for (const anchor of measurementsOf(run).map(sectionOf)) {
    const heading = sections.find((text) => text.includes(`<!-- results: ${anchor} -->`))?.split('\n')[0];
    expect(heading?.toLowerCase().replaceAll(' ', '-')).toBe(anchor);
  }
});

test('saving any other run adds a file and replaces none', () => {
  const root = mkdtempSync(join(tmpdir(), 'zoowalk-bench-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  saveResults(root, sampleRun({}), 'set');
  saveResults(root, sampleRun({}), 'set');
  expect(readdirSync(join(root, 'bench/results')).sort()).toEqual(['2026-01-01-set-2.json', '2026-01-01-set.json']);
});
