/** Reads and writes the saved results in `bench/results/`, and keeps the tables of README.md current. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BenchResults } from '../results.js';
import { currentResults, type Measurement } from './current-results.js';
import { updateResultTables } from './readme-tables.js';

/** @param benchDir the directory that contains `results/` */
export function readCurrentResults(benchDir: string): Measurement[] {
  const dir = join(benchDir, 'results');
  const names = existsSync(dir) ? readdirSync(dir).filter((name) => name.endsWith('.json')) : [];
  return currentResults(names.map((name) => JSON.parse(readFileSync(join(dir, name), 'utf8')) as BenchResults));
}

/** @returns the path of the new file, which never replaces an existing one */
export function saveResults(benchDir: string, results: BenchResults, name: string): string {
  const dir = join(benchDir, 'results');
  mkdirSync(dir, { recursive: true });
  const base = join(dir, `${results.startedAt.slice(0, 10)}-${name}`);
  let path = `${base}.json`;
  for (let i = 2; existsSync(path); i++) path = `${base}-${i}.json`;
  writeFileSync(path, `${JSON.stringify(results, null, 2)}\n`);
  const readme = join(benchDir, 'README.md');
  writeFileSync(readme, updateResultTables(readFileSync(readme, 'utf8'), readCurrentResults(benchDir)));
  return path;
}
