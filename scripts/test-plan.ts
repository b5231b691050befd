/** What a call of `npm test` or `npm run test:all` runs, and what it leaves to another one. */
import { ANSWERS, longTests, type TestPart, testParts, VITEST } from './test-parts.js';

export interface TestPlan {
  readonly parts: readonly TestPart[];
  /** Whether the tests beside programs of others run. */
  readonly includesPeerTests: boolean;
  /** What does not run though nobody has chosen, and the command that runs it. */
  readonly omitted: { readonly descriptions: readonly string[]; readonly command: string } | null;
}

/**
 * What is named runs whole.
 * @param filters parts of the paths of test files; none for all of them
 */
export function planForParts(names: readonly string[], filters: readonly string[]): TestPlan {
  const parts = testParts
    .filter(({ name }) => names.includes(name))
    .map((part) => (part.name === VITEST ? { ...part, args: [...part.args, ...filters] } : part));
  return { parts, includesPeerTests: true, omitted: null };
}

/** Answers within minutes, unless the tests beside programs of others are wanted. */
export function quickPlan(includesPeerTests: boolean): TestPlan {
  const descriptions = [
    ...(includesPeerTests ? [] : ['tests beside Apache ZooKeeper, other clients and a browser']),
    ...Object.keys(longTests).map((subject) => `tests of ${subject}`),
    ...testParts.filter(({ isLong }) => isLong).map(({ description }) => description),
  ];
  const excludeFlags = Object.values(longTests).flatMap((paths) => paths.map((path) => `--exclude=${path}`));
  return {
    parts: testParts
      .filter(({ isLong }) => !isLong)
      .map((part) => (part.name === VITEST ? { ...part, args: [...part.args, ...excludeFlags] } : part)),
    includesPeerTests,
    omitted: { descriptions, command: 'npm run test:all' },
  };
}

/** The same checks on every run: nothing depends on the date, the git history or a cache. */
export function fullPlan(): TestPlan {
  return {
    parts: testParts.map((part) => (part.name === ANSWERS ? { ...part, args: [...part.args, '--no-cache'] } : part)),
    includesPeerTests: true,
    omitted: null,
  };
}

/** The stages run one after another, and the parts of a stage in parallel. */
export function stagesOf(parts: readonly TestPart[]): (readonly TestPart[])[] {
  const quick = parts.filter(({ isLong }) => !isLong);
  return [
    quick.filter(({ name }) => name !== VITEST),
    quick.filter(({ name }) => name === VITEST),
    parts.filter(({ isLong }) => isLong),
  ];
}
