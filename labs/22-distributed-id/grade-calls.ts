/** Blocks that are reserved by several, a clock that gives the lowest number, and programs that wait, in any order. */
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
  'somebody else reserves 5',
  'the connection breaks before it is done',
  'the connection breaks after it is done',
  'the server refuses it',
];
const BLOCK_SIZE = 10;

interface Step {
  readonly what: keyof typeof GAPS;
  readonly lowest: number;
  /** How far the highest number may be above the lowest; null: as far as it likes. */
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
    const numbers = attempt.construct('numbers', module.IdBlockAllocator, node.client, PATH, BLOCK_SIZE);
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
        if (mishap !== null) did(`while the next write is on its way, ${mishap}`);
        return numbers.reserve(...range).finally(() => {
          node.mishap = null;
        });
      case 'othersReserve':
        node.moveOn(lowest);
        did(`somebody else reserves ${lowest}: the node holds ${node.reserved}`);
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
    'what the node holds': node.reserved,
    'what the programs were told': stock.takeTold(),
    'how many refills have begun': stock.refills,
  }),
  simplify: simplifyToward<Step>({ lowest: 1, reach: null, mishap: null }),
};
