import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { repositoryRoot } from '../repository.node.js';
import { updateResultTables } from './readme-tables.js';
import { sampleLoad, sampleRun } from './sample-runs.js';
import { readCurrentResults, saveResults } from './store.node.js';

test('the tables of README.md match the saved results (`npx vitest run bench/saved --update` rewrites them)', async () => {
  const benchDir = join(repositoryRoot, 'bench');
  const readme = join(benchDir, 'README.md');
  const updated = updateResultTables(readFileSync(readme, 'utf8'), readCurrentResults(benchDir));
  await expect(updated).toMatchFileSnapshot(readme);
});

test('saving keeps earlier files, and replaces only the matching table of README.md', () => {
  const dir = mkdtempSync(join(tmpdir(), 'zoowalk-bench-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const readme = join(dir, 'README.md');
  writeFileSync(readme, 'Before\n<!-- results: ensemble -->\nstale\n<!-- end of results -->\nAfter');
  saveResults(dir, sampleRun(1, { loads: [sampleLoad('set 10:16')] }, { members: 3 }), 'set');
  saveResults(dir, sampleRun(1, { loads: [sampleLoad('set 1:1')] }), 'set');

  expect(readdirSync(join(dir, 'results')).sort()).toEqual(['2026-01-01-set-2.json', '2026-01-01-set.json']);
  expect(readFileSync(readme, 'utf8').split(/\n+/)).toEqual([
    'Before',
    '<!-- results: ensemble -->',
    expect.stringMatching(/^Measured on January 1, 2026, on 2 cores .* 3\.8\.0 .* 9,500 fsyncs .* 3 rounds of 3 s/),
    '| Workload and load | Zoowalk | Apache | Ratio | Zoowalk, p99 | Apache, p99 | Ratio, p99 |',
    '| --- | --- | --- | --- | --- | --- | --- |',
    '| `set 10:16`, 3 servers | 2,000 ops/s | 1,000 ops/s | 2.00 | 500 ms | 1,000 ms | 0.50 |',
    '<!-- end of results -->',
    'After',
  ]);
});
