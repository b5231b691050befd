/** The checks of lab 21, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */
import * as learners from '#21-distributed-lock/lock-internals.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { LINE_GAME } from './grade-calls.js';
import { DIRECTORY, idOf, LineUnderTest } from './grade-line.js';
import { oneHasIt, oneIsWoken, oneNodeEach, whoSleptIsStopped } from './grade-users.js';

const IN_ORDER = 'Contenders acquire the lock in FIFO order.';
const ONE_WAKES = 'Deleting a contender node wakes only the contender that waits for it.';
const ONE_HAS_IT = 'At most one contender holds the lock at a time, and none waits forever.';
const TOLD_IN_TIME = 'A holder that may have lost the lock is notified before another contender acquires it.';
const TOKENS_GROW = 'Every later holder of the lock has a higher fencing token.';
const AS_PROMISED = 'Each function behaves as its doc comment specifies.';

const lineOf = (attempt: Attempt, ...names: readonly string[]) => LineUnderTest.of(attempt, learners, ...names);
const node = (worker: string, kind: string, number: number): string =>
  `_c_${idOf(worker)}-${kind}${String(number).padStart(10, '0')}`;

// ------------------------------------------------------------------------------------ 21.1 finding the predecessor

const NAMES = [node('w2', 'lock-', 8), node('w1', 'lock-', 7), node('w3', 'lock-', 9), 'somebody-elses'];

unit({ gap: '21.1', name: 'contenders are sorted by sequence number, not by ID', invariant: IN_ORDER }, (attempt) => {
  const inOrder = attempt.function('sortBySequence', learners.sortBySequence);
  attempt.equal(inOrder(NAMES, ['lock-']), [node('w1', 'lock-', 7), node('w2', 'lock-', 8), node('w3', 'lock-', 9)]);
});

unit({ gap: '21.1', name: 'a contender waits for its immediate predecessor', invariant: ONE_WAKES }, (attempt) => {
  const lastBefore = attempt.function('findPredecessor', learners.findPredecessor);
  attempt.equal(lastBefore(9, NAMES, ['lock-']), node('w2', 'lock-', 8));
  attempt.equal(lastBefore(7, NAMES, ['lock-']), null);
});

unit({ gap: '21.1', name: 'a reader waits only for writers', invariant: IN_ORDER }, (attempt) => {
  const lastBefore = attempt.function('findPredecessor', learners.findPredecessor);
  const names = [node('w1', '__WRIT__', 1), node('w2', '__READ__', 2), node('w3', '__READ__', 3)];
  attempt.equal(lastBefore(3, names, ['__WRIT__']), names[0] as string);
  attempt.equal(lastBefore(3, names, ['__WRIT__', '__READ__']), names[1] as string);
});

// ------------------------------------------------------------------------------------------------ 21.2 waiting

unit(
  { gap: '21.2', name: 'the first contender acquires the lock and the second waits', invariant: IN_ORDER },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await line.waits(name);
    line.expectStates({ w1: 'holds the lock', w2: 'waits' });
    await line.nodeGoes('w1');
    line.expectStates({ w1: 'holds the lock', w2: 'holds the lock' });
  },
);

unit(
  {
    gap: '21.2',
    name: 'a contender keeps waiting when its predecessor leaves without the lock',
    invariant: ONE_HAS_IT,
  },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2', 'w3');
    for (const name of ['w1', 'w2', 'w3']) await line.waits(name);
    await line.nodeGoes('w2');
    line.expectStates({ w1: 'holds the lock', w2: 'found its node deleted', w3: 'waits' });
    await line.nodeGoes('w1');
    line.expectStates({ w1: 'holds the lock', w2: 'found its node deleted', w3: 'holds the lock' });
  },
);

unit({ gap: '21.2', name: 'an aborted contender stops waiting', invariant: ONE_HAS_IT }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.waits(name);
  await line.givesUp('w2');
  line.expectStates({ w1: 'holds the lock', w2: 'is not in the queue' });
});

// ----------------------------------------------------------------------------------------- 21.3 losing the lock

unit(
  { gap: '21.3', name: 'tokens increase even after the directory is recreated', invariant: TOKENS_GROW },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2', 'w3');
    const tokens: bigint[] = [];
    for (const name of ['w1', 'w2', 'w3']) {
      await line.waits(name);
      tokens.push(line.tokenOf(name));
      await line.nodeGoes(name);
      if (name === 'w2') await line.directoryGoes();
    }
    const [first = 0n, second = 0n, third = 0n] = tokens;
    const isGrowing = first < second && second < third;
    if (!isGrowing) attempt.fail('strictly increasing tokens', tokens.join(', '), 'the tokens of w1, w2, w3');
  },
);

unit(
  { gap: '21.3', name: 'a connection loss aborts the signal of the holder', invariant: TOLD_IN_TIME },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await line.waits(name);
    attempt.equal(line.isTold('w1'), false, 'whether the signal of w1 is aborted');
    await line.losesConnection('w1');
    attempt.equal(line.isTold('w1'), true, 'whether the signal of w1 is aborted');
  },
);

unit(
  { gap: '21.3', name: 'closing the session aborts the signal of the holder', invariant: TOLD_IN_TIME },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1');
    await line.waits('w1');
    await line.closes('w1');
    attempt.equal(line.isTold('w1'), true, 'whether the signal of w1 is aborted');
  },
);

unit(
  { gap: '21.3', name: 'a connection loss while waiting does not abort the signal', invariant: TOLD_IN_TIME },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await line.waits(name);
    await line.losesConnection('w2');
    await line.nodeGoes('w1');
    line.expectStates({ w1: 'holds the lock', w2: 'holds the lock' });
    attempt.equal(line.isTold('w2'), false, 'whether the signal of w2 is aborted');
  },
);

// --------------------------------------------------------------------------------- 21.4 acquiring and releasing

unit(
  { gap: '21.4', name: 'the first contender creates the directory as a container', invariant: AS_PROMISED },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await line.takesTurn(name);
    line.expectStates({ w1: 'holds the lock', w2: 'waits' });
    attempt.equal(line.inLine(), ['w1', 'w2'], `the owners of the nodes in ${DIRECTORY}`);
    attempt.equal(line.isContainer, true, `whether ${DIRECTORY} is a container`);
    await line.leaves('w1');
    line.expectStates({ w1: 'is not in the queue', w2: 'holds the lock' });
    attempt.equal(line.inLine(), ['w2'], `the owners of the nodes in ${DIRECTORY}`);
  },
);

unit({ gap: '21.4', name: 'an aborted contender leaves no node behind', invariant: ONE_HAS_IT }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.takesTurn(name);
  await line.givesUp('w2');
  attempt.equal(line.inLine(), ['w1'], `the owners of the nodes in ${DIRECTORY}`);
});

// -------------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '21.2', name: 'a release wakes exactly one waiter', invariant: ONE_WAKES, points: 3, seeds: 5 },
  oneIsWoken,
);

simulated(
  {
    gap: '21.4',
    name: 'a lost create reply does not leave a duplicate node',
    invariant: ONE_HAS_IT,
    points: 2,
    seeds: 8,
  },
  oneNodeEach,
);

simulated(
  {
    gap: '21.4',
    name: 'mutual exclusion holds under connection loss',
    invariant: ONE_HAS_IT,
    points: 4,
    seeds: 12,
  },
  oneHasIt,
);

simulated(
  {
    gap: '21.3',
    name: 'a paused holder finds its signal aborted when it resumes',
    invariant: TOLD_IN_TIME,
    points: 4,
    seeds: 12,
  },
  whoSleptIsStopped,
);

compared(
  {
    gap: '21.4',
    name: 'random sequences of operations and faults match the reference',
    invariant: AS_PROMISED,
    points: 3,
  },
  LINE_GAME,
);
