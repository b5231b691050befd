import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { allLabs, labNamed } from '../labs/runner/project.node.js';
import { longTests, testParts, VITEST } from './test-parts.js';
import { planOfNamed, quickPlan, type TestPlan, wholePlan } from './test-plan.js';

const namesOf = ({ parts }: TestPlan): string[] => parts.map(({ name }) => name);
const argsOf = ({ parts }: TestPlan, part: string) => parts.find(({ name }) => name === part)?.args;
const labs = await allLabs();

test('the quick run says all that it leaves out, and the command that runs it', () => {
  const plan = quickPlan(false);
  const missing = testParts.filter(({ name }) => !namesOf(plan).includes(name));
  expect(missing.map(({ name }) => name)).toEqual(['faults', 'answers', 'site']);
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

test('the whole run has every part, and says which labs it does not prove', () => {
  const [four, five, six] = ['04', '05', '06'].map((number) => labNamed(labs, number)) as [never, never, never];
  const plan = wholePlan({ proved: [four, five], left: [six] });
  expect(namesOf(plan)).toEqual(testParts.map(({ name }) => name));
  expect(plan.isBesidePeers).toBe(true);
  expect(argsOf(plan, 'answers')?.slice(-3)).toEqual(['--', '04', '05']);
  expect(argsOf(plan, VITEST)).toEqual(['run', '--retry=1']);
  expect(plan.leftOut?.command).toBe('npm run labs:verify -- 06');
  expect(wholePlan({ proved: labs, left: [] }).leftOut).toBeNull();
});

test('what is named runs whole, and nothing else does', () => {
  const plan = planOfNamed([VITEST], ['12-request', '02-watch']);
  expect(namesOf(plan)).toEqual([VITEST]);
  expect(argsOf(plan, VITEST)).toEqual(['run', '--retry=1', '12-request', '02-watch']);
  expect(plan.isBesidePeers).toBe(true);
  expect(argsOf(planOfNamed(['answers'], []), 'answers')?.at(-1)).toBe('--');
});
