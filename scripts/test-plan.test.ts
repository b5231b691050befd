import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { exhaustiveTests, longTests } from './long-tests.js';
import { testParts, VITEST } from './test-parts.js';
import { selectPlan, stagesOf, type TestPlan } from './test-plan.js';

const namesOf = ({ parts }: TestPlan): string[] => parts.map(({ name }) => name);
const productParts = testParts.filter(({ runs }) => runs === undefined);
const argsOf = ({ parts }: TestPlan, part: string) => parts.find(({ name }) => name === part)?.args;

test('the quick plan lists everything that it omits, and the command that runs it', () => {
  const plan = selectPlan({});
  const missing = productParts.filter(({ name }) => !namesOf(plan).includes(name));
  expect(missing.map(({ name }) => name)).toEqual(['site', 'faults', 'operations', 'answers']);
  for (const { description } of missing) expect(plan.omitted?.descriptions).toContain(description);
  for (const [subject, globs] of Object.entries(longTests)) {
    expect(plan.omitted?.descriptions).toContain(`tests of ${subject}`);
    for (const glob of globs) {
      expect(argsOf(plan, VITEST)).toContain(`--exclude=${glob}`);
      expect(globSync(glob), glob).not.toEqual([]);
    }
  }
  expect(plan.omitted?.command).toBe('npm run test:all');
  const peers = 'tests with Apache ZooKeeper, other clients and a browser';
  expect(plan.omitted?.descriptions).toContain(peers);
  expect(selectPlan({ peersAreRequired: true }).omitted?.descriptions).not.toContain(peers);
});

test('test:all runs every part that tests the product, with no cache or retries', () => {
  const plan = selectPlan({ all: true });
  expect(namesOf(plan)).toEqual(productParts.map(({ name }) => name));
  expect(plan.includesPeerTests).toBe(true);
  expect(argsOf(plan, 'answers')).toEqual([
    'run',
    '--silent',
    'labs:verify',
    '--',
    '--no-cache',
    '--quick',
    '--sample',
  ]);
  expect(plan.parts.find(({ name }) => name === VITEST)).toMatchObject({
    args: ['run', ...[...exhaustiveTests, 'labs/runner/reference-checks.test.ts'].map((glob) => `--exclude=${glob}`)],
    env: { ZOOWALK_SERVERS: 'zoowalk' },
  });
  for (const glob of exhaustiveTests) expect(globSync(glob), glob).not.toEqual([]);
  expect(plan.omitted?.command).toBe('npm run test:exhaustive');
});

test('test:exhaustive omits nothing', () => {
  const plan = selectPlan({ exhaustive: true });
  expect(namesOf(plan)).toEqual([...productParts.map(({ name }) => name), 'bugs', 'browsers']);
  expect(argsOf(plan, 'answers')).toEqual(['run', '--silent', 'labs:verify', '--', '--no-cache']);
  expect(plan.parts.find(({ name }) => name === VITEST)).toEqual(testParts.find(({ name }) => name === VITEST));
  expect(plan).toMatchObject({ includesPeerTests: true, omitted: null });
});

test('--skip and --only split a plan in two without changing its parts', () => {
  const names = ['operations', 'answers'];
  const halves = [selectPlan({ all: true, skip: names }), selectPlan({ all: true, only: names })];
  expect(halves.flatMap(({ parts }) => parts)).toEqual(selectPlan({ all: true }).parts);
});

test('named parts run in full, and nothing else runs', () => {
  const plan = selectPlan({ filters: ['12-request', '02-watch'] });
  expect(namesOf(plan)).toEqual([VITEST]);
  expect(argsOf(plan, VITEST)).toEqual(['run', '12-request', '02-watch']);
  expect(plan.includesPeerTests).toBe(true);
  expect(namesOf(selectPlan({ exhaustive: true, only: ['apache'] }))).toEqual(['apache']);
  expect(argsOf(selectPlan({ only: ['answers'] }), 'answers')?.at(-1)).toBe('--');
});

test('the build ends before Vitest starts, Vitest before the site, and the other browsers run alone', () => {
  const stages = stagesOf(selectPlan({ only: ['browsers', 'site', 'faults', VITEST, 'build', 'style'] }).parts);
  expect(stages.map((stage) => stage.map(({ name }) => name))).toEqual([
    ['style', 'build'],
    [VITEST],
    ['site', 'faults'],
    ['browsers'],
  ]);
});
