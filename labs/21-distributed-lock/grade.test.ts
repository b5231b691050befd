/** The checks of lab 21, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import * as submission from '#21-distributed-lock/lock-internals.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { measureHandoffs } from './grade-budgets.js';
import { LOCK_COMPARISON, LOCK_SITUATIONS } from './grade-comparison.js';
import { DIRECTORY, idOf, LockHarness } from './grade-harness.js';
import { ORDERING_COMPARISON, ORDERING_SITUATIONS } from './grade-ordering.js';
import { checkRepeatedFaults } from './grade-repeated-faults.js';
import { ACQUIRE_SEARCH, ACQUIRE_SITUATIONS, WAIT_SEARCH, WAIT_SITUATIONS } from './grade-search.js';
import {
  checkMutualExclusion,
  checkNoDuplicateNodes,
  checkNoHerdEffect,
  checkPausedHolder,
  checkSignalWhenLost,
  SIMULATED_SITUATIONS,
} from './grade-simulations.js';
import { checkTokensIncrease } from './grade-tokens.js';

const FIFO_ORDER = 'Contenders acquire the lock in FIFO order.';
const NO_HERD_EFFECT = 'Deleting a contender node wakes only the contender that waits for it.';
const MUTUAL_EXCLUSION = 'At most one contender holds the lock at a time, and none waits forever.';
const LOSS_IS_SIGNALED = 'A holder that may have lost the lock is notified before another contender acquires it.';
const TOKENS_INCREASE = 'Every later holder of the lock has a higher fencing token.';
const CHEAP_HANDOFF = 'The cost of a handoff is small, and does not depend on the length of the queue.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';

const createHarness = (attempt: Attempt, ...names: readonly string[]) => LockHarness.of(attempt, submission, ...names);
const node = (worker: string, kind: string, number: number): string =>
  `_c_${idOf(worker)}-${kind}${String(number).padStart(10, '0')}`;

// ------------------------------------------------------------------------------------ 21.1 finding the predecessor

const NAMES = [node('w2', 'lock-', 8), node('w1', 'lock-', 7), node('w3', 'lock-', 9), 'unrelated'];

unit({ gap: '21.1', name: 'contenders are sorted by sequence number, not by ID', invariant: FIFO_ORDER }, (attempt) => {
  const sortBySequence = attempt.function('sortBySequence', submission.sortBySequence);
  attempt.equal(sortBySequence(NAMES, ['lock-']), [
    node('w1', 'lock-', 7),
    node('w2', 'lock-', 8),
    node('w3', 'lock-', 9),
  ]);
});

unit({ gap: '21.1', name: 'a contender waits for its immediate predecessor', invariant: NO_HERD_EFFECT }, (attempt) => {
  const findPredecessor = attempt.function('findPredecessor', submission.findPredecessor);
  attempt.equal(findPredecessor(9, NAMES, ['lock-']), node('w2', 'lock-', 8));
  attempt.equal(findPredecessor(7, NAMES, ['lock-']), null);
});

unit({ gap: '21.1', name: 'a reader waits only for writers', invariant: FIFO_ORDER }, (attempt) => {
  const findPredecessor = attempt.function('findPredecessor', submission.findPredecessor);
  const names = [node('w1', '__WRIT__', 1), node('w2', '__READ__', 2), node('w3', '__READ__', 3)];
  attempt.equal(findPredecessor(3, names, ['__WRIT__']), names[0] as string);
  attempt.equal(findPredecessor(3, names, ['__WRIT__', '__READ__']), names[1] as string);
});

// ------------------------------------------------------------------------------------------------ 21.2 waiting

unit(
  { gap: '21.2', name: 'the first contender acquires the lock and the second waits', invariant: FIFO_ORDER },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await harness.joinAndWait(name);
    harness.expectStates({ w1: 'holds the lock', w2: 'waits' });
    await harness.deleteNode('w1');
    harness.expectStates({ w1: 'holds the lock', w2: 'holds the lock' });
  },
);

unit(
  {
    gap: '21.2',
    name: 'a contender keeps waiting when its predecessor leaves without the lock',
    invariant: MUTUAL_EXCLUSION,
  },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2', 'w3');
    for (const name of ['w1', 'w2', 'w3']) await harness.joinAndWait(name);
    await harness.deleteNode('w2');
    harness.expectStates({ w1: 'holds the lock', w2: 'found its node deleted', w3: 'waits' });
    await harness.deleteNode('w1');
    harness.expectStates({ w1: 'holds the lock', w2: 'found its node deleted', w3: 'holds the lock' });
  },
);

unit({ gap: '21.2', name: 'an aborted contender stops waiting', invariant: MUTUAL_EXCLUSION }, async (attempt) => {
  const harness = await createHarness(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await harness.joinAndWait(name);
  await harness.abortWait('w2');
  harness.expectStates({ w1: 'holds the lock', w2: 'is not in the queue' });
});

// ----------------------------------------------------------------------------------------- 21.3 losing the lock

unit(
  { gap: '21.3', name: 'tokens increase across new directories and new leaders', invariant: TOKENS_INCREASE },
  checkTokensIncrease,
);

unit(
  { gap: '21.3', name: 'a connection loss aborts the signal of the holder', invariant: LOSS_IS_SIGNALED },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await harness.joinAndWait(name);
    attempt.equal(harness.isSignalAborted('w1'), false, 'whether the signal of w1 is aborted');
    await harness.breakConnection('w1');
    attempt.equal(harness.isSignalAborted('w1'), true, 'whether the signal of w1 is aborted');
  },
);

unit(
  { gap: '21.3', name: 'the end of the session reaches the holder and the waiters', invariant: LOSS_IS_SIGNALED },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2', 'w3');
    for (const name of ['w1', 'w2', 'w3']) await harness.joinAndWait(name);
    await harness.closeClient('w1');
    attempt.equal(harness.isSignalAborted('w1'), true, 'whether the signal of w1 is aborted');
    const signal = harness.saveSignal('w2');
    await harness.failAuthentication('w2');
    attempt.equal(signal?.aborted, true, 'whether the signal of w2 is aborted');
    await harness.failAuthentication('w3').catch((error: unknown) => {
      if (!(error instanceof KeeperException)) throw error;
    });
    attempt.equal(harness.isWaiting('w3'), false, 'whether w3 is still waiting');
  },
);

unit(
  { gap: '21.3', name: 'a connection loss while waiting does not abort the signal', invariant: LOSS_IS_SIGNALED },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await harness.joinAndWait(name);
    await harness.breakConnection('w2');
    await harness.readSignalWhileDisconnected('w2');
    await harness.deleteNode('w1');
    harness.expectStates({ w1: 'holds the lock', w2: 'holds the lock' });
    attempt.equal(harness.isSignalAborted('w2'), false, 'whether the signal of w2 is aborted');
  },
);

// --------------------------------------------------------------------------------- 21.4 acquiring and releasing

unit(
  { gap: '21.4', name: 'the first contender creates the directory as a container', invariant: MATCHES_CONTRACT },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await harness.acquire(name);
    harness.expectStates({ w1: 'holds the lock', w2: 'waits' });
    attempt.equal(harness.contenders(), ['w1', 'w2'], `the owners of the nodes in ${DIRECTORY}`);
    attempt.equal(harness.isContainer, true, `whether ${DIRECTORY} is a container`);
    await harness.release('w1');
    harness.expectStates({ w1: 'is not in the queue', w2: 'holds the lock' });
    attempt.equal(harness.contenders(), ['w2'], `the owners of the nodes in ${DIRECTORY}`);
  },
);

unit(
  { gap: '21.4', name: 'an aborted contender leaves no node behind', invariant: MUTUAL_EXCLUSION },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await harness.acquire(name);
    await harness.abortWait('w2');
    attempt.equal(harness.contenders(), ['w1'], `the owners of the nodes in ${DIRECTORY}`);
  },
);

unit(
  { gap: '21.4', name: 'a request that the server refuses is an error', invariant: MATCHES_CONTRACT },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2');
    await harness.acquire('w1');
    await harness.setPermissions(DIRECTORY, Perms.read, 'now forbids creating and deleting nodes');
    const expectNoAuth = async (call: Promise<unknown>, subject: string): Promise<void> => {
      const outcome = await call.then(
        () => 'no error',
        (error: unknown) => (hasErrorCode(error, ErrorCode.NoAuth) ? 'it throws NoAuth' : Promise.reject(error)),
      );
      attempt.equal(outcome, 'it throws NoAuth', subject);
    };
    await expectNoAuth(harness.release('w1'), 'the result of release()');
    await expectNoAuth(harness.acquire('w2'), 'the result of acquireLock()');
    const empty = await createHarness(attempt, 'w1');
    await empty.setPermissions('/', Perms.read, `of a new server forbids creating ${DIRECTORY}`);
    await expectNoAuth(empty.acquire('w1'), 'the result of acquireLock()');
  },
);

unit(
  { gap: '21.4', name: 'a waiter whose node is deleted rejoins at the back', invariant: MUTUAL_EXCLUSION },
  async (attempt) => {
    const harness = await createHarness(attempt, 'w1', 'w2', 'w3');
    for (const name of ['w1', 'w2', 'w3']) await harness.acquire(name);
    await harness.deleteNode('w2');
    harness.expectStates({ w1: 'holds the lock', w2: 'waits', w3: 'waits' });
    attempt.equal(harness.contenders(), ['w1', 'w3', 'w2'], `the owners of the nodes in ${DIRECTORY}`);
  },
);

// -------------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '21.2', name: 'a release wakes exactly one waiter', invariant: NO_HERD_EFFECT, points: 3, seeds: 5 },
  checkNoHerdEffect,
);

simulated(
  {
    gap: '21.4',
    name: 'a lost create reply does not leave a duplicate node',
    invariant: MUTUAL_EXCLUSION,
    points: 2,
    seeds: 8,
    situations: [SIMULATED_SITUATIONS.lostCreateReply],
  },
  checkNoDuplicateNodes,
);

simulated(
  {
    gap: '21.4',
    name: 'mutual exclusion holds under connection loss',
    invariant: MUTUAL_EXCLUSION,
    points: 3,
    seeds: 12,
  },
  checkMutualExclusion,
);

simulated(
  {
    gap: '21.3',
    name: 'a paused holder finds its signal aborted when it resumes',
    invariant: LOSS_IS_SIGNALED,
    points: 3,
    seeds: 12,
    situations: [SIMULATED_SITUATIONS.pausedHolder],
  },
  checkPausedHolder,
);

simulated(
  { gap: '21.4', name: 'a contender outlasts any number of faults', invariant: MUTUAL_EXCLUSION, seeds: 1 },
  checkRepeatedFaults,
);

simulated(
  { gap: '21.3', name: 'the signal is aborted as soon as the client is lost', invariant: LOSS_IS_SIGNALED, seeds: 1 },
  checkSignalWhenLost,
);

compared(
  {
    gap: '21.4',
    name: 'random sequences of operations and faults match the reference',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: Object.values(LOCK_SITUATIONS),
  },
  LOCK_COMPARISON,
);

const { overflow, ...ORDINARY_SITUATIONS } = ORDERING_SITUATIONS;

compared(
  {
    gap: '21.1',
    name: 'random directory listings are ordered correctly',
    invariant: FIFO_ORDER,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  { ...ORDERING_COMPARISON, configurations: [0] },
);

// ------------------------------------------------------------------------------------------ searches and budgets

explored(
  {
    gap: '21.2',
    name: 'a waiter gets its turn in every order of replies, departures and faults',
    invariant: MUTUAL_EXCLUSION,
    points: 3,
    situations: Object.values(WAIT_SITUATIONS),
  },
  WAIT_SEARCH,
);

explored(
  {
    gap: '21.4',
    name: 'contenders join and leave cleanly in every order of replies and faults',
    invariant: MUTUAL_EXCLUSION,
    points: 3,
    situations: Object.values(ACQUIRE_SITUATIONS),
  },
  ACQUIRE_SEARCH,
);

budget(
  {
    gap: '21.2',
    name: 'a handoff fires few watches',
    invariant: CHEAP_HANDOFF,
    unit: 'watch notifications per handoff',
    reference: 2.4,
    limit: 3,
  },
  async (attempt) => (await measureHandoffs(attempt)).notifications,
);

budget(
  {
    gap: '21.2',
    name: 'a handoff takes few requests',
    invariant: CHEAP_HANDOFF,
    unit: 'requests per handoff',
    reference: 7.6,
    limit: 13,
  },
  async (attempt) => (await measureHandoffs(attempt)).requests,
);

// ---------------------------------------------------------------------------------------------------- corner cases

compared(
  {
    gap: '21.1',
    name: 'contenders stay in order when the sequence number overflows',
    invariant: FIFO_ORDER,
    situations: [overflow],
    cornerCase:
      'After 2^31 creates, the number in a name has a minus sign. Read it with `sequenceNumberOf` instead of taking the last ten characters.',
  },
  ORDERING_COMPARISON,
);
