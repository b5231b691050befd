/** Reads and writes the runs in `bench/results/`. Only the run of `npm run bench page` is published. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { BenchResults, PageRun } from '../results.js';
import { updateGeneratedBlocks } from './generated-blocks.js';

/** Paths are relative to the repository, which the functions below take as `root`. */
export const PAGE_RUN = 'bench/results/page.json';
export const GENERATED_PAGES: readonly string[] = ['bench/README.md', 'README.md', 'chapters/33-outlook/index.mdx'];

export const readPageRun = (root: string): PageRun => JSON.parse(readFileSync(join(root, PAGE_RUN), 'utf8')) as PageRun;

export function savePageRun(root: string, run: PageRun): void {
  writeJson(join(root, PAGE_RUN), run);
  for (const page of GENERATED_PAGES) {
    const path = join(root, page);
    writeFileSync(path, updateGeneratedBlocks(readFileSync(path, 'utf8'), run));
  }
}

/** @returns the path of the new file, which never replaces an existing one */
export function saveResults(root: string, results: BenchResults, name: string): string {
  const base = join(root, dirname(PAGE_RUN), `${results.startedAt.slice(0, 10)}-${name}`);
  let path = `${base}.json`;
  for (let i = 2; existsSync(path); i++) path = `${base}-${i}.json`;
  writeJson(path, results);
  return path;
}

function writeJson(path: string, value: PageRun | BenchResults): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(value, null, 2)}\n`);
}
