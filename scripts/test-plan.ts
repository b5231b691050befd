/** Decides what an invocation of `npm test`, `test:all` or `test:exhaustive` runs and omits. */
import { exhaustiveTests, longTests } from './long-tests.js';
import { ANSWERS, type TestPart, testParts, VITEST } from './test-parts.js';

export interface PlanOptions {
  readonly all?: boolean;
  readonly exhaustive?: boolean;
  /** The names of the only parts to run. */
  readonly only?: readonly string[];
  /** The names of parts to leave out. */
  readonly skip?: readonly string[];
  /** Substrings of the paths of the only test files to run. */
  readonly filters?: readonly string[];
  /** Rewrites the figures and snapshots that differ. */
  readonly update?: boolean;
  readonly peersAreRequired?: boolean;
}

export interface TestPlan {
  readonly parts: readonly TestPart[];
  /** Whether to run the tests that need third-party programs. */
  readonly includesPeerTests: boolean;
  /** What the plan leaves out without being asked to, and the command that runs it. */
  readonly omitted: { readonly descriptions: readonly string[]; readonly command: string } | null;
}

export function selectPlan(options: PlanOptions): TestPlan {
  const { filters = [], skip = [], exhaustive = false } = options;
  const only = options.only ?? (filters.length > 0 ? [VITEST] : null);
  const plan = basePlan(options, only !== null);
  const runsByDefault = ({ runs }: TestPart): boolean => runs === undefined || (runs === 'if exhaustive' && exhaustive);
  const parts = plan.parts.filter(
    (part) => (only?.includes(part.name) ?? runsByDefault(part)) && !skip.includes(part.name),
  );
  // Vitest would take a filter after a bare `--update` for its value.
  const updateFlags = options.update ? ['--update=all'] : [];
  return { ...plan, parts: withArguments(parts, VITEST, [...updateFlags, ...filters]) };
}

function basePlan({ all, exhaustive, peersAreRequired = false }: PlanOptions, hasNamedParts: boolean): TestPlan {
  if (exhaustive) return fullPlan(['--no-cache']);
  if (!all) return hasNamedParts ? fullPlan([]) : quickPlan(peersAreRequired);
  return productPlan();
}

/** A part of what `labs:verify` does, for the runs that leave that out. */
const REFERENCE_CHECKS = 'labs/runner/reference-checks.test.ts';

/** Asks whether the product is right, and leaves it to the exhaustive run to ask whether the checks are. */
function productPlan(): TestPlan {
  const descriptions = [
    "the tests that run only on Apache's server",
    "the labs' other right and wrong answers, partial starters and mutants",
    'the cases of npm run bug',
    "the tests of the simulator's checkers and of the test harness",
    'accessibility and layout checks of further pages',
    'the site in Firefox and WebKit, at every width, and translated',
    'further seeds and inputs for the slowest tests',
  ];
  const plan = fullPlan(['--no-cache', '--quick', '--sample']);
  return {
    ...plan,
    parts: withArguments(plan.parts, VITEST, excludeFlagsOf([...exhaustiveTests, REFERENCE_CHECKS])).map((part) =>
      part.name === VITEST ? { ...part, env: { ZOOWALK_SERVERS: 'zoowalk' } } : part,
    ),
    omitted: { descriptions, command: 'npm run test:exhaustive' },
  };
}

/** @param verifyFlags for `npm run labs:verify` */
function fullPlan(verifyFlags: readonly string[]): TestPlan {
  return { parts: withArguments(testParts, ANSWERS, verifyFlags), includesPeerTests: true, omitted: null };
}

/** Finishes within minutes, unless the peer tests are included. */
function quickPlan(includesPeerTests: boolean): TestPlan {
  const descriptions = [
    ...(includesPeerTests ? [] : ['tests with Apache ZooKeeper, other clients and a browser']),
    ...Object.keys(longTests).map((subject) => `tests of ${subject}`),
    ...testParts.filter(({ isLong, runs }) => isLong && runs === undefined).map(({ description }) => description),
  ];
  const quickParts = testParts.filter(({ isLong }) => !isLong);
  return {
    parts: withArguments(quickParts, VITEST, excludeFlagsOf(Object.values(longTests).flat())),
    includesPeerTests,
    omitted: { descriptions, command: 'npm run test:all' },
  };
}

const excludeFlagsOf = (globs: readonly string[]): string[] => globs.map((glob) => `--exclude=${glob}`);

function withArguments(parts: readonly TestPart[], name: string, args: readonly string[]): TestPart[] {
  return parts.map((part) => (part.name === name ? { ...part, args: [...part.args, ...args] } : part));
}

/** The stages run one after another, and the parts of a stage in parallel. */
export function stagesOf(parts: readonly TestPart[]): (readonly TestPart[])[] {
  const quick = parts.filter(({ isLong }) => !isLong);
  return [
    quick.filter(({ name }) => name !== VITEST),
    quick.filter(({ name }) => name === VITEST),
    parts.filter(({ isLong, runsAlone }) => isLong && !runsAlone),
    ...parts.filter(({ runsAlone }) => runsAlone).map((part) => [part]),
  ];
}
