/**
 * The differential check of lab 22: competing reservations, allocations with a moving `min`, and waiting callers, in
 * random order.
 */
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { InvalidArgumentError, OperationError } from '#10-client-cnxn/client-errors.js';
import type { IdBlockAllocator } from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { type AllocatorModule, type FakeRequest, FakeZnode, operationError, PATH } from './grade-fake-znode.js';
import { PrefetcherHarness, type SourceOptions } from './grade-prefetcher.js';

/** Each is also a situation. */
const FAULTS = {
  conflict: 'another client reserves IDs just before the write',
  manyConflicts: 'another client wins the race for the next ID',
  lostRead: 'the connection breaks during the first request',
  lostCreate: 'the connection breaks while the node is created',
  lostWrite: 'the connection breaks before the write is applied',
  lostReply: 'the connection breaks after the write is applied',
  sameMark: 'the write is lost, and another client writes the same mark',
  rejection: 'the server rejects the write',
  readRejection: 'the server rejects the read',
  createRejection: 'the server refuses to create the node',
  expiry: 'the session has expired',
  corruption: 'the node holds other data',
} as const;

export const ALLOCATOR_SITUATIONS = {
  ...FAULTS,
  startsAtMax: 'a block that starts exactly at max',
  refusedAfterFault: 'a block that fits below max only before a conflict or a lost reply',
  idAtMax: 'an ID that equals max',
  idAboveMax: 'a max that is not above the previous ID',
  clockBack: 'a min below the previous ID',
  blockUsableAgain: 'an ID from a block that an earlier min had passed',
  lowThroughMin: 'a block that is low only because min has advanced',
} as const;

const GAPS = {
  reserve: '22.1',
  reserveElsewhere: '22.1',
  allocate: '22.2',
  isLow: '22.3',
  callNext: '22.4',
  completeRefills: '22.4',
  failRefills: '22.4',
  abortCaller: '22.4',
  callAborted: '22.4',
  waitForRefill: '22.4',
} as const;
const ACTIONS = [
  ...(['reserve', 'reserve', 'reserve', 'reserveElsewhere'] as const),
  ...(['allocate', 'allocate', 'allocate', 'allocate', 'isLow', 'isLow'] as const),
  ...(['callNext', 'callNext', 'completeRefills', 'completeRefills', 'failRefills', 'abortCaller'] as const),
  ...(['callAborted', 'waitForRefill'] as const),
];
/** By the `count` of a step. The longest run exceeds any limit on retries that an answer is likely to choose. */
const FAULTS_IN_A_ROW = [1, 2, 5, 12, 120];
const REPEATED_FAULTS: readonly Fault[] = ['manyConflicts', 'lostRead', 'lostCreate', 'lostWrite'];
/** Far more than a reservation needs even then. */
const MAX_REQUESTS = 2000;

type Fault = keyof typeof FAULTS;

interface Config extends SourceOptions {
  readonly blockSize: number;
  readonly mark: number | null;
}

interface Step {
  readonly action: keyof typeof GAPS;
  readonly min: number;
  /** How far `max` is above `min`, or null for no limit. */
  readonly span: number | null;
  readonly fault: Fault | null;
  readonly count: number;
}

interface PendingReservation {
  fault: Fault | null;
  /** How often the fault still occurs. */
  times: number;
  requests: number;
  onEndlessRetries: () => void;
}

interface Fixture {
  readonly attempt: Attempt;
  readonly config: Config;
  readonly node: FakeZnode;
  readonly allocator: IdBlockAllocator;
  readonly harness: PrefetcherHarness;
  readonly pending: PendingReservation;
  hasCalledReserve: boolean;
  lastId: number;
  /** The highest `min` for which `allocate` has returned null since the last reservation. */
  passedMin: number;
}

export const ALLOCATOR_COMPARISON: ComparisonSpec<AllocatorModule, Fixture, Step, Config> = {
  configurations: [
    { blockSize: 10, mark: null, lowBelow: 2, firstValue: 1 },
    { blockSize: 5, mark: 0, lowBelow: 1, firstValue: 0 },
    { blockSize: 1, mark: null, lowBelow: 0, firstValue: 1 },
    // Timestamps are far above 32 bits.
    { blockSize: 7, mark: 2 ** 51 - 10, lowBelow: 4, firstValue: 0 },
  ],
  setup: (module, attempt, config) => {
    const node = new FakeZnode(config.mark);
    const pending: PendingReservation = { fault: null, times: 0, requests: 0, onEndlessRetries: () => {} };
    const client = node.connect((request) => {
      if (++pending.requests <= MAX_REQUESTS) return executeWithFault(node, pending, request);
      pending.onEndlessRetries();
      // An error would only be retried too.
      return new Promise(() => {});
    });
    attempt.record(config.mark === null ? 'the node does not exist' : `the high-water mark is ${config.mark}`);
    const allocator = attempt.construct('allocator', module.IdBlockAllocator, client, PATH, config.blockSize);
    const harness = new PrefetcherHarness(attempt, module, config);
    return { attempt, config, node, allocator, harness, pending, hasCalledReserve: false, lastId: 0, passedMin: 0 };
  },
  generate: (random, _index, { blockSize, mark }) => ({
    action: oneOf(random, ACTIONS),
    min: random.withProbability(0.2) ? 1 : (mark ?? 0) + 1 + random.integer(4 * blockSize),
    span: random.integer(3) === 0 ? random.integer(2 * blockSize) : null,
    fault: random.withProbability(0.5) ? oneOf(random, Object.keys(FAULTS) as Fault[]) : null,
    count: random.integer(5),
  }),
  gapOf: ({ action }) => GAPS[action],
  apply: (fixture, step) => {
    const { attempt, node, harness } = fixture;
    if (step.action === 'reserve') return reserve(fixture, step);
    if (step.action === 'allocate') return allocate(fixture, step);
    if (step.action === 'isLow') return isLow(fixture, step);
    if (step.action === 'callAborted' || step.action === 'waitForRefill') return harness[step.action]();
    if (step.action !== 'reserveElsewhere') return harness[step.action](step.count);
    node.reserveElsewhere(1 + step.count);
    return attempt.record(`another client advances the high-water mark to ${node.mark}`);
  },
  observe: ({ node, harness }) => ({
    // An empty node and a missing one mean the same.
    'the high-water mark': node.mark ?? 0,
    'the results of next()': harness.drainResults(),
    'the number of refills started': harness.refills,
    'the number of waitForRefill() calls that are still waiting': harness.refillWaiters,
  }),
  simplify: simplifyToward<Step>({ min: 1, span: null, fault: null, count: 1 }),
  sequences: 700,
};

const rangeOf = ({ min, span }: Step): [min: number, max?: number] => (span === null ? [min] : [min, min + span]);

async function reserve(fixture: Fixture, step: Step): Promise<unknown> {
  const { attempt, config, node, allocator, pending } = fixture;
  const [, max = Number.POSITIVE_INFINITY] = rangeOf(step);
  const fitsAtFirst = (node.mark ?? 0) < max;
  // An answer may know without a request that the block cannot fit, and would not notice these faults.
  const needsRead = step.fault === 'expiry' || step.fault === 'corruption' || step.fault === 'readRejection';
  // After a failed reservation, the node may be missing or empty. The outcome must not depend on which.
  const isHidden = needsRead
    ? !fitsAtFirst || !node.mark
    : step.fault === 'createRejection' && fixture.hasCalledReserve;
  fixture.hasCalledReserve = true;
  const fault = isHidden ? null : step.fault;
  const times = fault !== null && REPEATED_FAULTS.includes(fault) ? FAULTS_IN_A_ROW[step.count] : 1;
  if (fault !== null) attempt.record(`during the next call, ${FAULTS[fault]}${times === 1 ? '' : `, ${times} times`}`);
  const endlessRetries = new Promise<null>((resolve) => {
    Object.assign(pending, { fault, times, requests: 0, onEndlessRetries: () => resolve(null) });
  });
  if (fault === 'corruption') {
    node.isCorrupt = true;
    node.version++;
  }
  try {
    const isReserved = await Promise.race([allocator.reserve(...rangeOf(step)), endlessRetries]);
    if (isReserved === null) return 'it retries forever';
    if (isReserved && (node.mark ?? 0) - config.blockSize + 1 === max) reach(ALLOCATOR_SITUATIONS.startsAtMax);
    if (!isReserved && fitsAtFirst) reach(ALLOCATOR_SITUATIONS.refusedAfterFault);
    if (isReserved) fixture.passedMin = 0;
    return isReserved;
  } catch (error) {
    if (error instanceof InvalidArgumentError && fault === 'corruption') return 'it throws InvalidArgumentError';
    if (error instanceof OperationError) return `it throws ${errorCodeName(error.code)}`;
    throw error;
  } finally {
    pending.fault = null;
    node.isCorrupt = false;
  }
}

function allocate(fixture: Fixture, step: Step): number | null {
  const [min, max] = rangeOf(step);
  const { allocator, lastId, passedMin } = fixture;
  const id = allocator.allocate(...rangeOf(step));
  if (id === null) {
    if (max === undefined) fixture.passedMin = Math.max(passedMin, min);
    else if (lastId >= max) reach(ALLOCATOR_SITUATIONS.idAboveMax);
    return null;
  }
  if (id === max) reach(ALLOCATOR_SITUATIONS.idAtMax);
  if (min < lastId) reach(ALLOCATOR_SITUATIONS.clockBack);
  if (id < passedMin) reach(ALLOCATOR_SITUATIONS.blockUsableAgain);
  fixture.lastId = id;
  return id;
}

function isLow({ attempt, allocator }: Fixture, { min }: Step): boolean {
  const result = allocator.isLow(min);
  if (result && !attempt.withoutRecording(() => allocator.isLow(1))) reach(ALLOCATOR_SITUATIONS.lowThroughMin);
  return result;
}

/** A fault that changes the outcome hits the write of the mark, so that other requests make no difference. */
function executeWithFault(node: FakeZnode, pending: PendingReservation, request: FakeRequest): unknown {
  const { fault } = pending;
  const { operation, mark, version, execute } = request;
  const isCreate = operation === 'ensurePath' || operation === 'create';
  const isValidWrite = mark !== null && (isCreate ? node.mark === null : version === -1 || version === node.version);
  const isHit: Partial<Record<Fault, boolean>> = {
    lostRead: true,
    expiry: true,
    corruption: true,
    lostCreate: isCreate,
    createRejection: isCreate && node.mark === null,
    // The ACL forbids writing too, because an answer that remembers the version need not read.
    readRejection: operation === 'getData' || operation === 'setData',
  };
  if (fault === null || !(isHit[fault] ?? isValidWrite)) return execute();
  reach(FAULTS[fault]);
  if (fault === 'expiry') throw operationError(ErrorCode.SessionExpired, operation);
  if (fault === 'rejection' || fault === 'readRejection' || fault === 'createRejection')
    throw operationError(ErrorCode.NoAuth, operation);
  if (--pending.times === 0) pending.fault = null;
  if (fault === 'conflict' || fault === 'manyConflicts') node.reserveElsewhere(fault === 'conflict' ? 5 : 1);
  if (fault === 'conflict' || fault === 'manyConflicts' || fault === 'corruption') return execute();
  if (fault === 'lostReply') execute();
  if (fault === 'sameMark') node.setMark(mark as number);
  throw operationError(ErrorCode.ConnectionLoss, operation);
}
