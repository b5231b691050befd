/**
 * The differential check of lab 22: competing reservations, allocations with a moving `min`, and waiting callers, in
 * random order.
 */
import type { IdBlockAllocator } from '#22-distributed-id/id-block-allocator.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { type Mishap, type NumbersModule, OneNode, PATH } from './grade-node.js';
import { StockUnderTest } from './grade-stock.js';

const GAPS = {
  reserve: '22.1',
  othersReserve: '22.1',
  take: '22.2',
  isLow: '22.3',
  ask: '22.4',
  arrive: '22.4',
  fail: '22.4',
  giveUp: '22.4',
} as const;
const WHAT = [
  'reserve',
  'reserve',
  'othersReserve',
  'take',
  'take',
  'take',
  'take',
  'isLow',
  'isLow',
  ...(['ask', 'ask', 'ask', 'arrive', 'arrive', 'fail', 'giveUp'] as const),
] as const;
const MISHAPS: readonly (Mishap | null)[] = [
  ...[null, null, null],
  'another client reserves 5',
  'the connection breaks before the write is applied',
  'the connection breaks after the write is applied',
  'the server rejects the write',
];
const BLOCK_SIZE = 10;

interface Step {
  readonly what: keyof typeof GAPS;
  readonly lowest: number;
  /** How far `max` is above `min`, or null for no limit. */
  readonly reach: number | null;
  readonly mishap: Mishap | null;
}

interface Table {
  readonly node: OneNode;
  readonly numbers: IdBlockAllocator;
  readonly stock: StockUnderTest;
  readonly did: (what: string) => void;
}

export const NUMBERS_GAME: ComparisonSpec<NumbersModule, Table, Step> = {
  setup: (module, attempt) => {
    const node = new OneNode(null);
    const numbers = attempt.construct('allocator', module.IdBlockAllocator, node.client, PATH, BLOCK_SIZE);
    return { node, numbers, stock: new StockUnderTest(attempt, module), did: (what) => attempt.record(what) };
  },
  generate: (random) => ({
    what: oneOf(random, WHAT),
    lowest: 1 + random.integer(40),
    reach: random.integer(3) === 0 ? random.integer(20) : null,
    mishap: oneOf(random, MISHAPS),
  }),
  gapOf: ({ what }) => GAPS[what],
  apply: ({ node, numbers, stock, did }, { what, lowest, reach, mishap }) => {
    const range: [number, number?] = reach === null ? [lowest] : [lowest, lowest + reach];
    const few = 1 + (lowest % 4);
    switch (what) {
      case 'reserve':
        node.mishap = mishap;
        if (mishap !== null) did(`during the next write, ${mishap}`);
        return numbers.reserve(...range).finally(() => {
          node.mishap = null;
        });
      case 'othersReserve':
        node.moveOn(lowest);
        did(`another client reserves ${lowest}: the high-water mark is ${node.reserved}`);
        return;
      case 'take':
        return numbers.allocate(...range);
      case 'isLow':
        return numbers.isLow(lowest);
      case 'ask':
        return stock.ask(few);
      case 'arrive':
        return stock.arrive(few);
      case 'fail':
        return stock.fail();
      case 'giveUp':
        return stock.giveUp(few);
    }
  },
  observe: ({ node, stock }) => ({
    'the high-water mark': node.reserved,
    'the results of next()': stock.takeTold(),
    'the number of refills started': stock.refills,
  }),
  simplify: simplifyToward<Step>({ lowest: 1, reach: null, mishap: null }),
};
