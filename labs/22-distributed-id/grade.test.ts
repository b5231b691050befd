/** The checks of lab 22, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */
import * as learners from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { NUMBERS_GAME } from './grade-calls.js';
import { OneNode, PATH } from './grade-node.js';
import { StockUnderTest } from './grade-stock.js';
import { clocksJump, manyAtOnce, nobodyWaits, ordersHaveTheirNumbers, workersVanish } from './grade-workers.js';

const NOBODY_ELSE = 'The IDs between the old and the new high-water mark belong only to the client that advanced it.';
const ONCE = 'No ID is allocated twice, regardless of clock jumps and worker failures.';
const IN_TIME = 'A worker that generates IDs steadily never waits for the server.';
const ONE_FOR_ALL = 'All waiting callers share one refill, and each gets a distinct ID.';
const AS_PROMISED = 'Each method behaves as its doc comment specifies.';

/** The block size is 10. */
const numbersOf = (attempt: Attempt, node: OneNode) =>
  attempt.construct('allocator', learners.IdBlockAllocator, node.client, PATH, 10);

// ------------------------------------------------------------------------------------ 22.1 reserving a block

unit({ gap: '22.1', name: 'the first reservation creates the node', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(null);
  attempt.equal(await numbersOf(attempt, node).reserve(1), true);
  attempt.equal(node.reserved, 10, 'the high-water mark');
});

unit({ gap: '22.1', name: 'a new block starts after the high-water mark', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(30);
  attempt.equal(await numbersOf(attempt, node).reserve(1), true);
  attempt.equal(node.reserved, 40, 'the high-water mark');
});

unit({ gap: '22.1', name: 'a new block skips the IDs below min', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(30);
  attempt.equal(await numbersOf(attempt, node).reserve(101), true);
  attempt.equal(node.reserved, 110, 'the high-water mark');
});

unit(
  { gap: '22.1', name: 'no block is reserved if it would start above max', invariant: NOBODY_ELSE },
  async (attempt) => {
    const node = new OneNode(30);
    const numbers = numbersOf(attempt, node);
    attempt.equal(await numbers.reserve(1, 30), false);
    attempt.equal(node.reserved, 30, 'the high-water mark');
    attempt.equal(await numbers.reserve(1, 31), true);
  },
);

// ------------------------------------------------------------------------------------- 22.2 allocating an ID

unit(
  { gap: '22.2', name: 'IDs are allocated in order until the block is exhausted', invariant: ONCE },
  async (attempt) => {
    const numbers = numbersOf(attempt, new OneNode(30));
    attempt.equal(numbers.allocate(1), null);
    await numbers.reserve(1);
    for (let number = 31; number <= 40; number++) attempt.equal(numbers.allocate(1), number);
    attempt.equal(numbers.allocate(1), null);
  },
);

unit({ gap: '22.2', name: 'allocation follows an advancing min', invariant: ONCE }, async (attempt) => {
  const numbers = numbersOf(attempt, new OneNode(30));
  await numbers.reserve(1);
  attempt.equal(numbers.allocate(35), 35);
  attempt.equal(numbers.allocate(35), 36);
  attempt.equal(numbers.allocate(40, 45), 40);
  attempt.equal(numbers.allocate(41, 46), null);
});

// ------------------------------------------------------------------------------------ 22.3 reserving ahead

unit(
  { gap: '22.3', name: 'isLow is true once less than half a block remains', invariant: IN_TIME },
  async (attempt) => {
    const numbers = numbersOf(attempt, new OneNode(0));
    attempt.equal(numbers.isLow(1), true);
    await numbers.reserve(1);
    for (let number = 1; number <= 5; number++) numbers.allocate(1);
    attempt.equal(numbers.isLow(1), false);
    numbers.allocate(1);
    attempt.equal(numbers.isLow(1), true);
  },
);

// -------------------------------------------------------------------------------------------- 22.4 sharing a refill

unit({ gap: '22.4', name: 'all waiting callers share one refill', invariant: ONE_FOR_ALL }, async (attempt) => {
  const stock = new StockUnderTest(attempt, learners);
  await stock.ask(3);
  attempt.equal(stock.refills, 1, 'the number of refills started');
  await stock.arrive(10);
  attempt.equal(stock.takeTold(), ['caller 1: 1', 'caller 2: 2', 'caller 3: 3'], 'the results of next()');
  attempt.equal(stock.refills, 1, 'the number of refills started');
});

unit({ gap: '22.4', name: 'no caller waits for a prefetch', invariant: ONE_FOR_ALL }, async (attempt) => {
  const stock = new StockUnderTest(attempt, learners);
  await stock.ask(1);
  await stock.arrive(4);
  stock.takeTold();
  await stock.ask(2);
  attempt.equal(stock.takeTold(), ['caller 2: 2', 'caller 3: 3'], 'the results of next()');
  attempt.equal(stock.refills, 2, 'the number of refills started');
});

// ------------------------------------------------------------------------------------------ simulated checks

simulated(
  {
    gap: '22.1',
    name: 'three clients get unique order numbers under connection loss',
    invariant: ONCE,
    points: 3,
    seeds: 10,
  },
  ordersHaveTheirNumbers,
);

simulated(
  { gap: '22.2', name: 'IDs keep increasing when the clock jumps', invariant: ONCE, points: 3, seeds: 10 },
  clocksJump,
);

simulated(
  {
    gap: '22.1',
    name: 'IDs stay unique when worker IDs are reused after crashes and pauses',
    invariant: ONCE,
    points: 4,
    seeds: 5,
  },
  workersVanish,
);

simulated(
  { gap: '22.3', name: 'prefetching hides the latency of a healthy server', invariant: IN_TIME, points: 3, seeds: 3 },
  nobodyWaits,
);

simulated(
  {
    gap: '22.4',
    name: 'bursts of callers share refills, even if some time out',
    invariant: ONE_FOR_ALL,
    points: 3,
    seeds: 10,
  },
  manyAtOnce,
);

compared(
  {
    gap: '22.4',
    name: 'random sequences of operations and faults match the reference',
    invariant: AS_PROMISED,
    points: 3,
  },
  NUMBERS_GAME,
);
