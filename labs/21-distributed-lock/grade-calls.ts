/**
 * The differential check of lab 21: workers join, release, abort, and lose their nodes and connections in random order.
 */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { type EntryPoint, idOf, LockHarness, type LockModule } from './grade-harness.js';

const ACTIONS = [
  'finds the predecessor',
  'joins the queue',
  'stops waiting',
  'releases the lock',
  'loses its node',
  'loses its connection while it waits',
  'loses its connection',
] as const;
const WORKERS = ['w1', 'w2', 'w3'];
const LOCK_NAMES = ['lock-', '__WRIT__', '__READ__'];
/** Kept low because each sequence starts a server. */
const SEQUENCES = 40;

interface Step {
  readonly action: (typeof ACTIONS)[number];
  readonly worker: string;
  /** How the worker joins the queue. Other actions apply only to a worker that joined in this way. */
  readonly entryPoint: EntryPoint;
  /** The directory listing for `finds the predecessor`. */
  readonly names: readonly string[];
  readonly lockNames: readonly string[];
  readonly number: number;
}

interface Fixture {
  readonly module: LockModule;
  readonly harness: Promise<LockHarness>;
  observed: Readonly<Record<string, unknown>>;
}

export const LOCK_COMPARISON: ComparisonSpec<LockModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, harness: LockHarness.of(attempt, module, ...WORKERS), observed: {} }),
  generate: (random) => ({
    action: oneOf(random, ACTIONS),
    worker: oneOf(random, WORKERS),
    entryPoint: oneOf(random, ['waitUntilAcquired', 'acquireLock']),
    names: Array.from({ length: random.integer(6) }, () => randomNodeName(random)),
    lockNames: LOCK_NAMES.filter(() => random.withProbability(0.6)),
    number: random.integer(8),
  }),
  gapOf,
  apply: async (fixture, step) => {
    const harness = await fixture.harness;
    if (step.action === 'finds the predecessor') return queryOrder(fixture.module, step);
    const result = await applyStep(harness, step);
    const abortedHolders = WORKERS.filter((name) => harness.isSignalAborted(name));
    fixture.observed = {
      'the worker states': harness.states(),
      'the holders whose signal is aborted': abortedHolders,
      'the workers in the queue': harness.contenders(),
    };
    return result;
  },
  observe: ({ observed }) => observed,
  simplify: simplifyToward<Step>({ worker: 'w1', entryPoint: 'waitUntilAcquired', names: [], lockNames: [] }),
  sequences: SEQUENCES,
};

/** The earliest gap that can cause a difference in this step. */
function gapOf({ action, entryPoint }: Step): string {
  if (action === 'finds the predecessor') return '21.1';
  if (action === 'releases the lock' || entryPoint === 'acquireLock') return '21.4';
  return action === 'loses its connection' ? '21.3' : '21.2';
}

async function applyStep(harness: LockHarness, { action, worker, entryPoint }: Step): Promise<unknown> {
  if (action === 'joins the queue')
    return entryPoint === 'acquireLock' ? harness.acquire(worker) : harness.joinAndWait(worker);
  if (action === 'releases the lock') return { 'its signal is aborted': await harness.release(worker) };
  if (harness.entryPointOf(worker) !== entryPoint) return undefined;
  if (action === 'stops waiting') return harness.abortWait(worker);
  if (action === 'loses its node') return harness.deleteNode(worker);
  return action === 'loses its connection' || harness.isWaiting(worker) ? harness.breakConnection(worker) : undefined;
}

const queryOrder = ({ sortBySequence, findPredecessor }: LockModule, { names, lockNames, number }: Step): unknown => ({
  sortBySequence: sortBySequence(names, lockNames),
  findPredecessor: findPredecessor(number, names, lockNames),
});

/** A random node name. Some have no sequence number, and some have an overflowed, negative one. */
function randomNodeName(random: SeededRandom): string {
  const number = random.integer(8);
  const digits = random.withProbability(0.3) ? -2_147_483_648 + number : number;
  const text = `${digits < 0 ? '-' : ''}${String(Math.abs(digits)).padStart(10, '0')}`;
  return `_c_${idOf(`w${random.integer(90)}`)}-${oneOf(random, LOCK_NAMES)}${random.withProbability(0.1) ? '' : text}`;
}
