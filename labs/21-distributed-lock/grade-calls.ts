/** Workers that come, leave, lose their patience, their nodes and their connections, in any order. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { idOf, type LineModule, LineUnderTest, type Way } from './grade-line.js';

const WHAT = [
  'asks who is before',
  'gets in line',
  'gives up',
  'leaves',
  'loses its node',
  'loses its connection while it waits',
  'loses its connection',
] as const;
const WORKERS = ['w1', 'w2', 'w3'];
const KINDS = ['lock-', '__WRIT__', '__READ__'];
/** Each takes a while: a whole server is started. */
const SEQUENCES = 40;

interface Step {
  readonly what: (typeof WHAT)[number];
  readonly worker: string;
  /** How it gets in line. What comes later is for those who got there in this way. */
  readonly way: Way;
  /** What is in a directory, for the question who is before. */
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
    if (step.what === 'asks who is before') return whoIsBefore(table.module, step);
    const result = await play(line, step);
    const told = WORKERS.filter((name) => line.isTold(name));
    table.seen = {
      'who does what': line.states(),
      'who was told that the turn may be lost': told,
      'who is in line': line.inLine(),
    };
    return result;
  },
  observe: ({ seen }) => seen,
  simplify: simplifyToward<Step>({ worker: 'w1', way: 'waitUntilAcquired', names: [], kinds: [] }),
  sequences: SEQUENCES,
};

/** The first of them by which the mistake can show. */
function gapOf({ what, way }: Step): string {
  if (what === 'asks who is before') return '21.1';
  if (what === 'leaves' || way === 'acquireLock') return '21.4';
  return what === 'loses its connection' ? '21.3' : '21.2';
}

async function play(line: LineUnderTest, { what, worker, way }: Step): Promise<unknown> {
  if (what === 'gets in line') return way === 'acquireLock' ? line.takesTurn(worker) : line.waits(worker);
  if (what === 'leaves') return { 'its signal is aborted': await line.leaves(worker) };
  if (line.wayOf(worker) !== way) return undefined;
  if (what === 'gives up') return line.givesUp(worker);
  if (what === 'loses its node') return line.nodeGoes(worker);
  return what === 'loses its connection' || line.isWaiting(worker) ? line.losesConnection(worker) : undefined;
}

const whoIsBefore = ({ sortBySequence, findPredecessor }: LineModule, { names, kinds, number }: Step): unknown => ({
  sortBySequence: sortBySequence(names, kinds),
  findPredecessor: findPredecessor(number, names, kinds),
});

/** A node of some kind; some have no number, and some so great a one that a server writes it with a minus. */
function anyName(random: SeededRandom): string {
  const number = random.integer(8);
  const digits = random.withProbability(0.3) ? -2_147_483_648 + number : number;
  const text = `${digits < 0 ? '-' : ''}${String(Math.abs(digits)).padStart(10, '0')}`;
  return `_c_${idOf(`w${random.integer(90)}`)}-${oneOf(random, KINDS)}${random.withProbability(0.1) ? '' : text}`;
}
