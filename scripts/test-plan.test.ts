import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { longTests } from './long-tests.js';
import { testParts, VITEST } from './test-parts.js';
import { selectPlan, stagesOf, type TestPlan } from './test-plan.js';

const namesOf = ({ parts }: TestPlan): string[] => parts.map(({ name }) => name);
const wholeParts = testParts.filter(({ isPiece }) => !isPiece);
const argsOf = ({ parts }: TestPlan, part: string) => parts.find(({ name }) => name === part)?.args;

test('the quick plan lists everything that it omits, and the command that runs it', () => {
  const plan = selectPlan({});
  const missing = wholeParts.filter(({ name }) => !namesOf(plan).includes(name));
  expect(missing.map(({ name }) => name)).toEqual(['site', 'faults', 'operations', 'answers', 'bugs']);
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

test.each([
  [{ all: true }, ['--no-cache', '--quick', '--sample'], 'zoowalk', 'npm run test:exhaustive'],
  [{ exhaustive: true }, ['--no-cache'], undefined, undefined],
])('%o runs every part and every lab, with no cache or retries', (options, flags, servers, nextCommand) => {
  const plan = selectPlan(options);
  expect(namesOf(plan)).toEqual(wholeParts.map(({ name }) => name));
  expect(plan.includesPeerTests).toBe(true);
  expect(argsOf(plan, 'answers')).toEqual(['run', '--silent', 'labs:verify', '--', ...flags]);
  expect(argsOf(plan, VITEST)).toEqual(['run']);
  expect(plan.parts.find(({ name }) => name === VITEST)?.env?.ZOOWALK_SERVERS).toBe(servers);
  expect(plan.omitted?.command).toBe(nextCommand);
});

test('--skip and --only split a plan in two without changing its parts', () => {
  const names = ['answers', 'bugs'];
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

test('--skip-portable leaves out one Vitest project', () => {
  expect(argsOf(selectPlan({ all: true, skipPortable: true }), VITEST)).toEqual(['run', '--project=!shared']);
});

test('the build ends before Vitest starts, and Vitest before the site', () => {
  const stages = stagesOf(selectPlan({ only: ['site', 'faults', VITEST, 'build', 'style'] }).parts);
  expect(stages.map((stage) => stage.map(({ name }) => name))).toEqual([
    ['style', 'build'],
    [VITEST],
    ['site', 'faults'],
  ]);
});
