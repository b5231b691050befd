/** Runs the whole benchmark of a lab on a file that is identical to the reference, while other programs compete with it. */
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { isLevel, ratioOf, verdictOf } from '../../../bench/report/statistics.js';
import { copyWorkspace, findLab, loadLabs, readText } from '../project.node.js';
import { runBench } from './run-bench.node.js';
import { LAB_WORKLOADS, type LabWorkload } from './workloads.node.js';

/** Works and rests for up to two seconds each, like a build in another window. */
const BURSTS = `(function burst() {
  for (const endMs = Date.now() + 2000 * Math.random(); Date.now() < endMs; );
  setTimeout(burst, 2000 * Math.random());
})();`;

const labs = await loadLabs();
const lab = findLab(labs, '06');
const workspace = copyWorkspace(labs);
const runs: { yours: number[]; reference: number[] }[] = [];
let background: InteractiveProcess[] = [];

beforeAll(() => {
  writeFileSync(workspace.learnerFile(lab), readText(workspace.referenceFile(lab)));
  background = Array.from({ length: availableParallelism() }, () => spawnInteractive(process.execPath, ['-e', BURSTS]));
});

afterAll(async () => {
  for (const each of background) await each[Symbol.asyncDispose]();
  workspace[Symbol.dispose]();
});

// Each run has its own hook, because together they can exceed the time limit for one.
for (let run = 0; run < 10; run++) {
  beforeAll(async () => {
    const options = { withApache: false, rounds: 6, seconds: 0.5, onProgress: () => {} };
    const { columns } = await runBench(workspace, lab, LAB_WORKLOADS[lab.number] as LabWorkload, options);
    const [yours = [], reference = []] = columns.map(({ rounds }) => rounds.map(({ opsPerSecond }) => opsPerSecond));
    runs.push({ yours, reference });
  });
}

// A 99% interval misses at least once in ten runs with a probability of 10%, but twice with only 0.4%.
test('identical files are level in at least nine of ten runs', () => {
  const level = runs.filter(({ yours, reference }) => isLevel(verdictOf(ratioOf(yours, reference))));
  expect(level.length, JSON.stringify(runs)).toBeGreaterThanOrEqual(9);
});

test('the rounds of all runs together show no bias, which the noise of one run could hide', () => {
  const ratio = ratioOf(
    runs.flatMap(({ yours }) => yours),
    runs.flatMap(({ reference }) => reference),
  );
  expect(isLevel(verdictOf(ratio)), JSON.stringify(ratio)).toBe(true);
});
