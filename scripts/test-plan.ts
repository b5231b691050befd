/** Decides what an invocation of `npm test` or `npm run test:all` runs and omits. */
import { ANSWERS, longTests, type TestPart, testParts, VITEST } from './test-parts.js';

export interface TestPlan {
  readonly parts: readonly TestPart[];
  /** Whether to run the tests that need third-party programs. */
  readonly includesPeerTests: boolean;
  /** What is omitted by default, and the command that runs it. */
  readonly omitted: { readonly descriptions: readonly string[]; readonly command: string } | null;
}

/**
 * Runs the named parts in full.
 * @param filters substrings of test file paths; empty for all files
 */
export function planForParts(names: readonly string[], filters: readonly string[]): TestPlan {
  const parts = testParts
    .filter(({ name }) => names.includes(name))
    .map((part) => (part.name === VITEST ? { ...part, args: [...part.args, ...filters] } : part));
  return { parts, includesPeerTests: true, omitted: null };
}

/** Finishes within minutes, unless the peer tests are included. */
export function quickPlan(includesPeerTests: boolean): TestPlan {
  const descriptions = [
    ...(includesPeerTests ? [] : ['tests with Apache ZooKeeper, other clients and a browser']),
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
