/** The checks of lab 22, in the order of the text. Each unit check needs only gaps up to its own. */
import * as learners from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { NUMBERS_GAME } from './grade-calls.js';
import { OneNode, PATH } from './grade-node.js';
import { StockUnderTest } from './grade-stock.js';
import { clocksJump, manyAtOnce, nobodyWaits, ordersHaveTheirNumbers, workersVanish } from './grade-workers.js';

const NOBODY_ELSE =
  'What is between the old number in the node and the new one is reserved for the one who has moved it, and for nobody else.';
const ONCE = 'No id is given out twice, whatever the clocks say, and whoever has vanished.';
const IN_TIME = 'Who makes ids all the time never waits for a server.';
const ONE_FOR_ALL = 'However many wait, one request is made for all of them, and each gets a number of its own.';
const AS_PROMISED = 'Each method does what the comment above it says.';

/** Blocks have 10 numbers. */
const numbersOf = (attempt: Attempt, node: OneNode) =>
  attempt.construct('numbers', learners.IdBlockAllocator, node.client, PATH, 10);

// ------------------------------------------------------------------------------------ 22.1 a block is reserved

unit({ gap: '22.1', name: 'the first one creates the node', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(null);
  attempt.equal(await numbersOf(attempt, node).reserve(1), true);
  attempt.equal(node.reserved, 10, 'what the node holds');
});

unit({ gap: '22.1', name: 'the next one is behind it', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(30);
  attempt.equal(await numbersOf(attempt, node).reserve(1), true);
  attempt.equal(node.reserved, 40, 'what the node holds');
});

unit({ gap: '22.1', name: 'time that has passed is left out', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(30);
  attempt.equal(await numbersOf(attempt, node).reserve(101), true);
  attempt.equal(node.reserved, 110, 'what the node holds');
});

unit({ gap: '22.1', name: 'nothing is reserved too far ahead', invariant: NOBODY_ELSE }, async (attempt) => {
  const node = new OneNode(30);
  const numbers = numbersOf(attempt, node);
  attempt.equal(await numbers.reserve(1, 30), false);
  attempt.equal(node.reserved, 30, 'what the node holds');
  attempt.equal(await numbers.reserve(1, 31), true);
});

// ------------------------------------------------------------------------------------- 22.2 a number is given out

unit({ gap: '22.2', name: 'one after the other, until the block is used up', invariant: ONCE }, async (attempt) => {
  const numbers = numbersOf(attempt, new OneNode(30));
  attempt.equal(numbers.allocate(1), null);
  await numbers.reserve(1);
  for (let number = 31; number <= 40; number++) attempt.equal(numbers.allocate(1), number);
  attempt.equal(numbers.allocate(1), null);
});

unit({ gap: '22.2', name: 'a clock goes on meanwhile', invariant: ONCE }, async (attempt) => {
  const numbers = numbersOf(attempt, new OneNode(30));
  await numbers.reserve(1);
  attempt.equal(numbers.allocate(35), 35);
  attempt.equal(numbers.allocate(35), 36);
  attempt.equal(numbers.allocate(40, 45), 40);
  attempt.equal(numbers.allocate(41, 46), null);
});

// ------------------------------------------------------------------------------------ 22.3 more is reserved in time

unit({ gap: '22.3', name: 'when half a block is used up', invariant: IN_TIME }, async (attempt) => {
  const numbers = numbersOf(attempt, new OneNode(0));
  attempt.equal(numbers.isLow(1), true);
  await numbers.reserve(1);
  for (let number = 1; number <= 5; number++) numbers.allocate(1);
  attempt.equal(numbers.isLow(1), false);
  numbers.allocate(1);
  attempt.equal(numbers.isLow(1), true);
});

// -------------------------------------------------------------------------------------------- 22.4 who has to wait

unit({ gap: '22.4', name: 'there is one refill for all who wait', invariant: ONE_FOR_ALL }, async (attempt) => {
  const stock = new StockUnderTest(attempt, learners);
  await stock.ask(3);
  attempt.equal(stock.refills, 1, 'how many refills have begun');
  await stock.arrive(10);
  attempt.equal(stock.takeTold(), ['program 1: 1', 'program 2: 2', 'program 3: 3'], 'what the programs were told');
  attempt.equal(stock.refills, 1, 'how many refills have begun');
});

unit({ gap: '22.4', name: 'nobody waits for one that begins early', invariant: ONE_FOR_ALL }, async (attempt) => {
  const stock = new StockUnderTest(attempt, learners);
  await stock.ask(1);
  await stock.arrive(4);
  stock.takeTold();
  await stock.ask(2);
  attempt.equal(stock.takeTold(), ['program 2: 2', 'program 3: 3'], 'what the programs were told');
  attempt.equal(stock.refills, 2, 'how many refills have begun');
});

// ------------------------------------------------------------------------------------------ a server, simulated

simulated(
  { gap: '22.1', name: 'three programs number their orders', invariant: ONCE, points: 3, seeds: 10 },
  ordersHaveTheirNumbers,
);

simulated({ gap: '22.2', name: 'the clock of a worker jumps', invariant: ONCE, points: 3, seeds: 10 }, clocksJump);

simulated(
  { gap: '22.1', name: 'workers vanish, and others get their numbers', invariant: ONCE, points: 4, seeds: 5 },
  workersVanish,
);

simulated(
  { gap: '22.3', name: 'nobody waits for a quick server', invariant: IN_TIME, points: 3, seeds: 3 },
  nobodyWaits,
);

simulated(
  { gap: '22.4', name: 'many orders come at once, and some give up', invariant: ONE_FOR_ALL, points: 3, seeds: 10 },
  manyAtOnce,
);

compared({ gap: '22.4', name: 'whatever happens, in whatever order', invariant: AS_PROMISED, points: 3 }, NUMBERS_GAME);
