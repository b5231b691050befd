/**
 * The differential check of lab 22: competing reservations, allocations with a moving `min`, and waiting callers, in
 * random order.
 */
import type { IdBlockAllocator } from '#22-distributed-id/id-block-allocator.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { type AllocatorModule, FakeZnode, PATH, type WriteFault } from './grade-fake-znode.js';
import { PrefetcherHarness } from './grade-prefetcher.js';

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
const ACTIONS = [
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
const WRITE_FAULTS: readonly (WriteFault | null)[] = [
  ...[null, null, null],
  'another client reserves 5',
  'the connection breaks before the write is applied',
  'the connection breaks after the write is applied',
  'the server rejects the write',
];
const BLOCK_SIZE = 10;

interface Step {
  readonly action: keyof typeof GAPS;
  readonly min: number;
  /** How far `max` is above `min`, or null for no limit. */
  readonly span: number | null;
  readonly fault: WriteFault | null;
}

interface Fixture {
  readonly node: FakeZnode;
  readonly allocator: IdBlockAllocator;
  readonly harness: PrefetcherHarness;
  readonly record: (action: string) => void;
}

export const ALLOCATOR_COMPARISON: ComparisonSpec<AllocatorModule, Fixture, Step> = {
  setup: (module, attempt) => {
    const node = new FakeZnode(null);
    const allocator = attempt.construct('allocator', module.IdBlockAllocator, node.client, PATH, BLOCK_SIZE);
    return {
      node,
      allocator,
      harness: new PrefetcherHarness(attempt, module),
      record: (action) => attempt.record(action),
    };
  },
  generate: (random) => ({
    action: oneOf(random, ACTIONS),
    min: 1 + random.integer(40),
    span: random.integer(3) === 0 ? random.integer(20) : null,
    fault: oneOf(random, WRITE_FAULTS),
  }),
  gapOf: ({ action }) => GAPS[action],
  apply: ({ node, allocator, harness, record }, { action, min, span, fault }) => {
    const range: [number, number?] = span === null ? [min] : [min, min + span];
    const count = 1 + (min % 4);
    switch (action) {
      case 'reserve':
        node.fault = fault;
        if (fault !== null) record(`during the next write, ${fault}`);
        return allocator.reserve(...range).finally(() => {
          node.fault = null;
        });
      case 'othersReserve':
        node.reserveElsewhere(min);
        record(`another client reserves ${min}: the high-water mark is ${node.reserved}`);
        return;
      case 'take':
        return allocator.allocate(...range);
      case 'isLow':
        return allocator.isLow(min);
      case 'ask':
        return harness.callNext(count);
      case 'arrive':
        return harness.completeRefills(count);
      case 'fail':
        return harness.fail();
      case 'giveUp':
        return harness.abortCaller(count);
    }
  },
  observe: ({ node, harness }) => ({
    'the high-water mark': node.reserved,
    'the results of next()': harness.drainResults(),
    'the number of refills started': harness.refills,
  }),
  simplify: simplifyToward<Step>({ min: 1, span: null, fault: null }),
};
