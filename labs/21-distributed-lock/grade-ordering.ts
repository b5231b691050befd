/** The differential check of gap 21.1, on random directory listings. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import type { LockModule } from './grade-harness.js';

export const ORDERING_SITUATIONS = {
  zero: 'a predecessor with the sequence number 0',
  overflow: 'a predecessor from before the counter overflowed',
  tie: 'two contenders with the same sequence number',
  otherKind: 'an earlier node that is not a contender',
} as const;

const LOCK_NAMES = ['lock-', '__lock__', '__WRIT__', '__READ__'];
const OVERFLOW = 2 ** 31;
const RANGE = 12;

interface Child {
  readonly name: string;
  /** Null if the name does not end in a lock name and a sequence number. */
  readonly lockName: string | null;
  readonly number: number;
}

interface Step {
  readonly children: readonly Child[];
  readonly lockNames: readonly string[];
  readonly number: number;
}

interface Fixture extends Pick<LockModule, 'sortBySequence' | 'findPredecessor'> {
  readonly attempt: Attempt;
}

/** A configuration is the lowest sequence number. */
export const ORDERING_COMPARISON: ComparisonSpec<LockModule, Fixture, Step, number> = {
  configurations: [0, OVERFLOW - RANGE / 2],
  setup: (module, attempt) => ({
    attempt,
    sortBySequence: attempt.function('sortBySequence', module.sortBySequence),
    findPredecessor: attempt.function('findPredecessor', module.findPredecessor),
  }),
  generate: (random, _index, lowest) => {
    const count = random.withProbability(0.2) ? RANGE : random.integer(6);
    return {
      children: Array.from({ length: count }, (_, index) => randomChild(random, index, lowest + random.integer(RANGE))),
      lockNames: LOCK_NAMES.filter(() => random.withProbability(0.6)),
      number: lowest + random.integer(RANGE + 1),
    };
  },
  gapOf: () => '21.1',
  apply,
  simplify: (step) => step.children.map((child) => ({ ...step, children: step.children.filter((c) => c !== child) })),
  maxSteps: 4,
};

/** Contenders with the same number may come in any order, so the results are compared by their numbers. */
function apply({ attempt, sortBySequence, findPredecessor }: Fixture, { children, lockNames, number }: Step): void {
  const names = children.map(({ name }) => name);
  const contenders = children
    .filter(({ lockName }) => lockName !== null && lockNames.includes(lockName))
    .sort((a, b) => a.number - b.number);
  const numberOf = (name: string | null): number | undefined => contenders.find((c) => c.name === name)?.number;

  const sorted = sortBySequence([...names], lockNames);
  const isSorted =
    sorted.length === contenders.length &&
    contenders.every(({ name, number }, index) => sorted.includes(name) && numberOf(sorted[index] ?? null) === number);
  if (!isSorted)
    attempt.equal(
      sorted,
      contenders.map(({ name }) => name),
    );

  const expected = contenders.findLast((contender) => contender.number < number);
  const predecessor = findPredecessor(number, [...names], lockNames);
  if (!expected || numberOf(predecessor) !== expected.number) attempt.equal(predecessor, expected?.name ?? null);

  if (expected?.number === 0) reach(ORDERING_SITUATIONS.zero);
  if (expected && expected.number < OVERFLOW && number >= OVERFLOW) reach(ORDERING_SITUATIONS.overflow);
  if (new Set(contenders.map((c) => c.number)).size < contenders.length) reach(ORDERING_SITUATIONS.tie);
  if (children.some((child) => child.number < number && !contenders.includes(child)))
    reach(ORDERING_SITUATIONS.otherKind);
}

/** A node as Curator or kazoo would name it, or one whose name only resembles a contender's. */
function randomChild(random: SeededRandom, index: number, number: number): Child {
  const lockName = oneOf(random, LOCK_NAMES);
  const id = `${random.integer(256).toString(16)}${index.toString(16)}`;
  const prefix = (random.withProbability(0.7) ? `_c_${id}-` : id) + lockName;
  const suffix = String(number | 0).padStart(10, '0');
  if (random.withProbability(0.85)) return { name: prefix + suffix, lockName, number };
  return { name: oneOf(random, [prefix, `${prefix}copy.${suffix}`]), lockName: null, number };
}
