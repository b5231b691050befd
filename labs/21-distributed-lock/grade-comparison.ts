/**
 * The differential check of lab 21: workers join, release, abort, and lose their nodes and connections in random order.
 */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { type EntryPoint, LockHarness, type LockModule } from './grade-harness.js';

export const LOCK_SITUATIONS = {
  handoff: 'a release with a contender waiting',
  abort: 'a waiter aborts',
  waiterLosesNode: "a waiter's node is deleted",
  holderLosesNode: "a holder's node is deleted",
  waiterDisconnects: 'a waiter loses its connection',
  holderDisconnects: 'a holder loses its connection',
} as const;

const ACTIONS = [
  'joins the queue',
  'joins the queue',
  'stops waiting',
  'releases the lock',
  'loses its node',
  'loses its connection while it waits',
  'loses its connection',
] as const;
const WORKERS = ['w1', 'w2', 'w3'];
/** Kept low because each sequence starts a server. */
const SEQUENCES = 32;

interface Step {
  readonly action: (typeof ACTIONS)[number];
  readonly worker: string;
  /** How the worker joins the queue. Other actions apply only to a worker that joined in this way. */
  readonly entryPoint: EntryPoint;
}

interface Fixture {
  readonly harness: Promise<LockHarness>;
  observed: Readonly<Record<string, unknown>>;
}

export const LOCK_COMPARISON: ComparisonSpec<LockModule, Fixture, Step> = {
  setup: (module, attempt) => ({ harness: LockHarness.of(attempt, module, ...WORKERS), observed: {} }),
  generate: (random) => ({
    action: oneOf(random, ACTIONS),
    worker: oneOf(random, WORKERS),
    entryPoint: oneOf(random, ['waitUntilAcquired', 'acquireLock']),
  }),
  gapOf,
  apply: async (fixture, step) => {
    const harness = await fixture.harness;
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
  simplify: simplifyToward<Step>({ worker: 'w1', entryPoint: 'waitUntilAcquired' }),
  sequences: SEQUENCES,
};

/** The earliest gap that can cause a difference in this step. */
function gapOf({ action, entryPoint }: Step): string {
  if (action === 'releases the lock' || entryPoint === 'acquireLock') return '21.4';
  return action === 'loses its connection' ? '21.3' : '21.2';
}

async function applyStep(harness: LockHarness, { action, worker, entryPoint }: Step): Promise<unknown> {
  if (action === 'joins the queue')
    return entryPoint === 'acquireLock' ? harness.acquire(worker) : harness.joinAndWait(worker);
  const [isWaiting, isHolding] = [harness.isWaiting(worker), harness.isHolding(worker)];
  if (action === 'releases the lock') {
    if (isHolding && WORKERS.some((name) => harness.isWaiting(name))) reach(LOCK_SITUATIONS.handoff);
    return { 'its signal is aborted': await harness.release(worker) };
  }
  if (harness.entryPointOf(worker) !== entryPoint) return undefined;
  if (action === 'stops waiting') {
    if (isWaiting) reach(LOCK_SITUATIONS.abort);
    return harness.abortWait(worker);
  }
  if (action === 'loses its node') {
    if (isWaiting) reach(LOCK_SITUATIONS.waiterLosesNode);
    if (isHolding && harness.contenders().includes(worker)) reach(LOCK_SITUATIONS.holderLosesNode);
    return harness.deleteNode(worker);
  }
  if (!isWaiting && action !== 'loses its connection') return undefined;
  if (isWaiting) reach(LOCK_SITUATIONS.waiterDisconnects);
  if (isHolding) reach(LOCK_SITUATIONS.holderDisconnects);
  return harness.breakConnection(worker);
}
