/**
 * The differential check of lab 21: workers join, release, abort, and lose their nodes and connections in random order.
 */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { idOf, type LineModule, LineUnderTest, type Way } from './grade-line.js';

const WHAT = [
  'finds the predecessor',
  'joins the queue',
  'stops waiting',
  'releases the lock',
  'loses its node',
  'loses its connection while it waits',
  'loses its connection',
] as const;
const WORKERS = ['w1', 'w2', 'w3'];
const KINDS = ['lock-', '__WRIT__', '__READ__'];
/** Kept low because each sequence starts a server. */
const SEQUENCES = 40;

interface Step {
  readonly what: (typeof WHAT)[number];
  readonly worker: string;
  /** How the worker joins the queue. Other actions apply only to a worker that joined in this way. */
  readonly way: Way;
  /** The directory listing for `finds the predecessor`. */
  readonly names: readonly string[];
  readonly kinds: readonly string[];
  readonly number: number;
}

interface Table {
  readonly module: LineModule;
  readonly line: Promise<LineUnderTest>;
  seen: Readonly<Record<string, unknown>>;
}

export const LINE_GAME: ComparisonSpec<LineModule, Table, Step> = {
  setup: (module, attempt) => ({ module, line: LineUnderTest.of(attempt, module, ...WORKERS), seen: {} }),
  generate: (random) => ({
    what: oneOf(random, WHAT),
    worker: oneOf(random, WORKERS),
    way: oneOf(random, ['waitUntilAcquired', 'acquireLock']),
    names: Array.from({ length: random.integer(6) }, () => anyName(random)),
    kinds: KINDS.filter(() => random.withProbability(0.6)),
    number: random.integer(8),
  }),
  gapOf,
  apply: async (table, step) => {
    const line = await table.line;
    if (step.what === 'finds the predecessor') return whoIsBefore(table.module, step);
    const result = await play(line, step);
    const told = WORKERS.filter((name) => line.isTold(name));
    table.seen = {
      'the worker states': line.states(),
      'the holders whose signal is aborted': told,
      'the workers in the queue': line.inLine(),
    };
    return result;
  },
  observe: ({ seen }) => seen,
  simplify: simplifyToward<Step>({ worker: 'w1', way: 'waitUntilAcquired', names: [], kinds: [] }),
  sequences: SEQUENCES,
};

/** The earliest gap that can cause a difference in this step. */
function gapOf({ what, way }: Step): string {
  if (what === 'finds the predecessor') return '21.1';
  if (what === 'releases the lock' || way === 'acquireLock') return '21.4';
  return what === 'loses its connection' ? '21.3' : '21.2';
}

async function play(line: LineUnderTest, { what, worker, way }: Step): Promise<unknown> {
  if (what === 'joins the queue') return way === 'acquireLock' ? line.takesTurn(worker) : line.waits(worker);
  if (what === 'releases the lock') return { 'its signal is aborted': await line.leaves(worker) };
  if (line.wayOf(worker) !== way) return undefined;
  if (what === 'stops waiting') return line.givesUp(worker);
  if (what === 'loses its node') return line.nodeGoes(worker);
  return what === 'loses its connection' || line.isWaiting(worker) ? line.losesConnection(worker) : undefined;
}

const whoIsBefore = ({ sortBySequence, findPredecessor }: LineModule, { names, kinds, number }: Step): unknown => ({
  sortBySequence: sortBySequence(names, kinds),
  findPredecessor: findPredecessor(number, names, kinds),
});

/** A random node name. Some have no sequence number, and some have an overflowed, negative one. */
function anyName(random: SeededRandom): string {
  const number = random.integer(8);
  const digits = random.withProbability(0.3) ? -2_147_483_648 + number : number;
  const text = `${digits < 0 ? '-' : ''}${String(Math.abs(digits)).padStart(10, '0')}`;
  return `_c_${idOf(`w${random.integer(90)}`)}-${oneOf(random, KINDS)}${random.withProbability(0.1) ? '' : text}`;
}
