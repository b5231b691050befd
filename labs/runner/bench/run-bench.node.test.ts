import { readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { buildServer } from '../finale/build-server.node.js';
import { copyWorkspace, findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { Contender } from './contender.node.js';
import { functionsOf } from './profile-report.js';
import { runBench } from './run-bench.node.js';
import { learnerUrlSuffix, runProfile } from './run-profile.node.js';
import { LAB_WORKLOADS, type LabWorkload } from './workloads.node.js';

const labs = await loadLabs();
const workspace = copyWorkspace(labs);
const build = await buildServer(projectWorkspace, []);
afterAll(() => {
  for (const each of [workspace, build]) each[Symbol.dispose]();
});

/** Benchmarks the reference solution with one change. */
function benchWith(number: string, change: (reference: string) => string) {
  const lab = findLab(labs, number);
  writeFileSync(workspace.learnerFile(lab), change(readText(workspace.referenceFile(lab))));
  const options = { withApache: false, rounds: 1, seconds: 0.5, onProgress: () => {} };
  return runBench(workspace, lab, LAB_WORKLOADS[number] as LabWorkload, options);
}

test('every lab has a workload, except those about other protocols', () => {
  expect(labs.map(({ number }) => number).filter((number) => !(number in LAB_WORKLOADS))).toEqual(['28', '30']);
});

const distinct = new Map(Object.values(LAB_WORKLOADS).map((workload) => [workload.summary, workload]));
// The workloads of `npm run bench` have their own tests.
const own = [...distinct].filter(([summary]) => !/100 B|10 children|open a session/.test(summary));

test.each(own)('%s', async (_, workload) => {
  await using contender = await Contender.plan(build, build, workload.deployment, 'reference');
  await contender.start();
  expect((await workload.run(contender, 100)).opsPerSecond).toBeGreaterThan(0);
});

test('each round measures new processes, including the starter if it runs', async () => {
  const lab = findLab(labs, '07');
  writeFileSync(workspace.learnerFile(lab), readText(workspace.referenceFile(lab)));
  const workload: LabWorkload = {
    summary: 'the process ID in place of a speed',
    deployment: { voters: 1 },
    run: async ({ pids: [pid = 0] }) => ({ opsPerSecond: pid, p50Us: 1, p99Us: 1 }),
  };
  const { columns } = await runBench(workspace, lab, workload, {
    withApache: false,
    rounds: 2,
    seconds: 1,
    onProgress: () => {},
  });
  expect(columns.map(({ name }) => name)).toEqual(['yours', 'starter', 'reference']);
  expect(new Set(columns.flatMap(({ rounds }) => rounds.map(({ opsPerSecond }) => opsPerSecond))).size).toBe(6);
});

test.each([
  ['07', 'process(request: R): void {'],
  ['22', 'async next('],
])("a profile of lab %s has the learner's function at its line in the source", async (number, marker) => {
  const lab = findLab(labs, number);
  const hot = 'function burnTime(): void { for (const endMs = Date.now() + 5; Date.now() < endMs; ); }';
  const reference = readText(workspace.referenceFile(lab));
  const bodyStart = reference.indexOf('\n', reference.indexOf(marker));
  writeFileSync(
    workspace.learnerFile(lab),
    `\n\n${hot}\n${reference.slice(0, bodyStart)}burnTime();${reference.slice(bodyStart)}`,
  );
  const profile = await runProfile(workspace, lab, LAB_WORKLOADS[number] as LabWorkload, 0.3);
  expect(functionsOf(profile)).toContainEqual(
    expect.objectContaining({ name: 'burnTime', line: 3, url: expect.stringContaining(learnerUrlSuffix(lab)) }),
  );
});

test("the capstone's reference is its solution in the learner's host, which the production server lacks", async () => {
  const lab = findLab(labs, '33');
  writeFileSync(workspace.learnerFile(lab), "throw new Error('from my file');\n");
  using hosted = await buildServer(workspace, [lab], 'reference');
  const codeOf = ({ program }: typeof build): string => {
    const dir = dirname(program.at(-1) as string);
    return readdirSync(dir)
      .map((name) => (name.endsWith('.js') ? readText(join(dir, name)) : ''))
      .join();
  };
  const hasCapstone = (each: typeof build): boolean => codeOf(each).includes('function createFollower(');
  expect([hasCapstone(hosted), hasCapstone(build), codeOf(hosted).includes('from my file')]).toEqual([
    true,
    false,
    false,
  ]);
});

test.each([
  ['06', 'a server'],
  ['21', 'a client'],
])("lab %s runs the learner's file in %s, and reports its failure", async (number) => {
  const failing = benchWith(
    number,
    (reference) => `${reference}\nif (process.pid > 0) throw new Error('from my file');\n`,
  );
  await expect(failing).rejects.toThrow(/The benchmark failed \(yours, [\s\S]*from my file/);
});
