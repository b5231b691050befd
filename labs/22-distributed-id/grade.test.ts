/** The checks of lab 22, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */
import * as submission from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { ALLOCATOR_COMPARISON, ALLOCATOR_SITUATIONS } from './grade-comparison.js';
import { FakeZnode, PATH } from './grade-fake-znode.js';
import { PREFETCH_SITUATIONS, PrefetcherHarness } from './grade-prefetcher.js';
import { ALLOCATOR_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';
import {
  checkBursts,
  checkClockJumps,
  checkPrefetching,
  checkUniqueOrderNumbers,
  checkWorkerIdReuse,
  measureRequestsPerBlock,
} from './grade-workers.js';

const EXCLUSIVE_BLOCKS =
  'The IDs between the old and the new high-water mark belong only to the client that advanced it.';
const UNIQUE_IDS = 'No ID is allocated twice, regardless of clock jumps and worker failures.';
const NO_WAITING = 'A worker that generates IDs steadily never waits for the server.';
const SHARED_REFILL = 'All waiting callers share one refill, and each gets a distinct ID.';
const CHEAP_RESERVATION = 'A reservation without contention takes only a few requests.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

/** The block size is 10. */
const createAllocator = (attempt: Attempt, node: FakeZnode) =>
  attempt.construct('allocator', submission.IdBlockAllocator, node.connect(), PATH, 10);

// ------------------------------------------------------------------------------------ 22.1 reserving a block

unit({ gap: '22.1', name: 'the first reservation creates the node', invariant: EXCLUSIVE_BLOCKS }, async (attempt) => {
  const node = new FakeZnode(null);
  attempt.equal(await createAllocator(attempt, node).reserve(1), true);
  attempt.equal(node.mark, 10, 'the high-water mark');
});

unit(
  { gap: '22.1', name: 'a new block starts after the high-water mark', invariant: EXCLUSIVE_BLOCKS },
  async (attempt) => {
    const node = new FakeZnode(30);
    attempt.equal(await createAllocator(attempt, node).reserve(1), true);
    attempt.equal(node.mark, 40, 'the high-water mark');
  },
);

unit({ gap: '22.1', name: 'a new block skips the IDs below min', invariant: EXCLUSIVE_BLOCKS }, async (attempt) => {
  const node = new FakeZnode(30);
  attempt.equal(await createAllocator(attempt, node).reserve(101), true);
  attempt.equal(node.mark, 110, 'the high-water mark');
});

unit(
  { gap: '22.1', name: 'no block is reserved if it would start above max', invariant: EXCLUSIVE_BLOCKS },
  async (attempt) => {
    const node = new FakeZnode(30);
    const allocator = createAllocator(attempt, node);
    attempt.equal(await allocator.reserve(1, 30), false);
    attempt.equal(node.mark, 30, 'the high-water mark');
    attempt.equal(await allocator.reserve(1, 31), true);
  },
);

// ------------------------------------------------------------------------------------- 22.2 allocating an ID

unit(
  { gap: '22.2', name: 'IDs are allocated in order until the block is exhausted', invariant: UNIQUE_IDS },
  async (attempt) => {
    const allocator = createAllocator(attempt, new FakeZnode(30));
    attempt.equal(allocator.allocate(1), null);
    await allocator.reserve(1);
    for (let number = 31; number <= 40; number++) attempt.equal(allocator.allocate(1), number);
    attempt.equal(allocator.allocate(1), null);
  },
);

unit({ gap: '22.2', name: 'allocation follows an advancing min', invariant: UNIQUE_IDS }, async (attempt) => {
  const allocator = createAllocator(attempt, new FakeZnode(30));
  await allocator.reserve(1);
  attempt.equal(allocator.allocate(35), 35);
  attempt.equal(allocator.allocate(35), 36);
  attempt.equal(allocator.allocate(40, 45), 40);
  attempt.equal(allocator.allocate(41, 46), null);
});

// ------------------------------------------------------------------------------------ 22.3 reserving ahead

unit(
  { gap: '22.3', name: 'isLow is true once less than half a block remains', invariant: NO_WAITING },
  async (attempt) => {
    const allocator = createAllocator(attempt, new FakeZnode(0));
    attempt.equal(allocator.isLow(1), true);
    await allocator.reserve(1);
    for (let number = 1; number <= 5; number++) allocator.allocate(1);
    attempt.equal(allocator.isLow(1), false);
    allocator.allocate(1);
    attempt.equal(allocator.isLow(1), true);
  },
);

// -------------------------------------------------------------------------------------------- 22.4 sharing a refill

unit({ gap: '22.4', name: 'all waiting callers share one refill', invariant: SHARED_REFILL }, async (attempt) => {
  const harness = new PrefetcherHarness(attempt, submission);
  await harness.callNext(3);
  attempt.equal(harness.refills, 1, 'the number of refills started');
  await harness.completeRefills(10);
  attempt.equal(harness.drainResults().values, [1, 2, 3], 'the results of next()');
  attempt.equal(harness.refills, 1, 'the number of refills started');
});

unit({ gap: '22.4', name: 'no caller waits for a prefetch', invariant: SHARED_REFILL }, async (attempt) => {
  const harness = new PrefetcherHarness(attempt, submission);
  await harness.callNext(1);
  await harness.completeRefills(4);
  harness.drainResults();
  await harness.callNext(2);
  attempt.equal(harness.drainResults().values, [2, 3], 'the results of next()');
  attempt.equal(harness.refills, 2, 'the number of refills started');
});

// ------------------------------------------------------------------------------------------ simulated checks

simulated(
  {
    gap: '22.1',
    name: 'three clients get unique order numbers under connection loss',
    invariant: UNIQUE_IDS,
    points: 3,
    seeds: 10,
  },
  checkUniqueOrderNumbers,
);

simulated(
  { gap: '22.2', name: 'IDs keep increasing when the clock jumps', invariant: UNIQUE_IDS, points: 3, seeds: 10 },
  checkClockJumps,
);

simulated(
  {
    gap: '22.1',
    name: 'IDs stay unique when worker IDs are reused after crashes and pauses',
    invariant: UNIQUE_IDS,
    points: 4,
    seeds: 5,
  },
  checkWorkerIdReuse,
);

simulated(
  {
    gap: '22.3',
    name: 'prefetching hides the latency of a healthy server',
    invariant: NO_WAITING,
    points: 3,
    seeds: 3,
  },
  checkPrefetching,
);

simulated(
  {
    gap: '22.4',
    name: 'bursts of callers share refills, even if some time out',
    invariant: SHARED_REFILL,
    points: 3,
    seeds: 10,
  },
  checkBursts,
);

compared(
  {
    gap: '22.4',
    name: 'random sequences of operations and faults match the reference',
    invariant: MATCHES_CONTRACT,
    points: 3,
    situations: Object.values({ ...ALLOCATOR_SITUATIONS, ...PREFETCH_SITUATIONS }),
  },
  ALLOCATOR_COMPARISON,
);

explored(
  {
    gap: '22.1',
    name: 'two workers get unique IDs in every order of requests and connection losses',
    invariant: EXCLUSIVE_BLOCKS,
    points: 3,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  ALLOCATOR_SEARCH,
);

budget(
  {
    gap: '22.1',
    name: 'reserving a block takes few requests',
    invariant: CHEAP_RESERVATION,
    unit: 'requests per block',
    reference: 2,
    limit: 3,
  },
  measureRequestsPerBlock,
);
