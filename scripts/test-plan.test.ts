import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { longTests, testParts, VITEST } from './test-parts.js';
import { fullPlan, planForParts, quickPlan, stagesOf, type TestPlan } from './test-plan.js';

const namesOf = ({ parts }: TestPlan): string[] => parts.map(({ name }) => name);
const argsOf = ({ parts }: TestPlan, part: string) => parts.find(({ name }) => name === part)?.args;

test('the quick plan lists everything that it omits, and the command that runs it', () => {
  const plan = quickPlan(false);
  const missing = testParts.filter(({ name }) => !namesOf(plan).includes(name));
  expect(missing.map(({ name }) => name)).toEqual(['site', 'faults', 'answers', 'bugs']);
  for (const { description } of missing) expect(plan.omitted?.descriptions).toContain(description);
  for (const [subject, paths] of Object.entries(longTests)) {
    expect(plan.omitted?.descriptions).toContain(`tests of ${subject}`);
    for (const path of paths) {
      expect(argsOf(plan, VITEST)).toContain(`--exclude=${path}`);
      expect(existsSync(path)).toBe(true);
    }
  }
  expect(plan.omitted?.command).toBe('npm run test:all');
  const peers = 'tests with Apache ZooKeeper, other clients and a browser';
  expect(plan.omitted?.descriptions).toContain(peers);
  expect(quickPlan(true).omitted?.descriptions).not.toContain(peers);
});

test('the full plan has every part and every lab, and uses no cache or retries', () => {
  const plan = fullPlan();
  expect(namesOf(plan)).toEqual(testParts.map(({ name }) => name));
  expect(plan.includesPeerTests).toBe(true);
  expect(argsOf(plan, 'answers')?.slice(-2)).toEqual(['--', '--no-cache']);
  expect(argsOf(plan, VITEST)).toEqual(['run']);
  expect(plan.omitted).toBeNull();
});

test('named parts run in full, and nothing else runs', () => {
  const plan = planForParts([VITEST], ['12-request', '02-watch']);
  expect(namesOf(plan)).toEqual([VITEST]);
  expect(argsOf(plan, VITEST)).toEqual(['run', '12-request', '02-watch']);
  expect(plan.includesPeerTests).toBe(true);
  expect(argsOf(planForParts(['answers'], []), 'answers')?.at(-1)).toBe('--');
});

test('the build ends before Vitest starts, and Vitest before the site', () => {
  const stages = stagesOf(planForParts(['site', 'faults', VITEST, 'build', 'style'], []).parts);
  expect(stages.map((stage) => stage.map(({ name }) => name))).toEqual([
    ['style', 'build'],
    [VITEST],
    ['site', 'faults'],
  ]);
});
