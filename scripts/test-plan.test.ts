import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { longTests, testParts, VITEST } from './test-parts.js';
import { planOfNamed, quickPlan, stagesOf, type TestPlan, wholePlan } from './test-plan.js';

const namesOf = ({ parts }: TestPlan): string[] => parts.map(({ name }) => name);
const argsOf = ({ parts }: TestPlan, part: string) => parts.find(({ name }) => name === part)?.args;

test('the quick run says all that it leaves out, and the command that runs it', () => {
  const plan = quickPlan(false);
  const missing = testParts.filter(({ name }) => !namesOf(plan).includes(name));
  expect(missing.map(({ name }) => name)).toEqual(['site', 'faults', 'answers', 'bugs']);
  for (const { proves } of missing) expect(plan.leftOut?.what).toContain(proves);
  for (const [subject, paths] of Object.entries(longTests)) {
    expect(plan.leftOut?.what).toContain(`tests of ${subject}`);
    for (const path of paths) {
      expect(argsOf(plan, VITEST)).toContain(`--exclude=${path}`);
      expect(existsSync(path)).toBe(true);
    }
  }
  expect(plan.leftOut?.command).toBe('npm run test:all');
  const peers = 'tests beside Apache ZooKeeper, other clients and a browser';
  expect(plan.leftOut?.what).toContain(peers);
  expect(quickPlan(true).leftOut?.what).not.toContain(peers);
});

test('the whole run has every part and every lab, and uses no cache or retries', () => {
  const plan = wholePlan();
  expect(namesOf(plan)).toEqual(testParts.map(({ name }) => name));
  expect(plan.isBesidePeers).toBe(true);
  expect(argsOf(plan, 'answers')?.slice(-2)).toEqual(['--', '--no-cache']);
  expect(argsOf(plan, VITEST)).toEqual(['run']);
  expect(plan.leftOut).toBeNull();
});

test('what is named runs whole, and nothing else does', () => {
  const plan = planOfNamed([VITEST], ['12-request', '02-watch']);
  expect(namesOf(plan)).toEqual([VITEST]);
  expect(argsOf(plan, VITEST)).toEqual(['run', '12-request', '02-watch']);
  expect(plan.isBesidePeers).toBe(true);
  expect(argsOf(planOfNamed(['answers'], []), 'answers')?.at(-1)).toBe('--');
});

test('the build ends before Vitest starts, and Vitest before the site', () => {
  const stages = stagesOf(planOfNamed(['site', 'faults', VITEST, 'build', 'style'], []).parts);
  expect(stages.map((stage) => stage.map(({ name }) => name))).toEqual([
    ['style', 'build'],
    [VITEST],
    ['site', 'faults'],
  ]);
});
