/** The checks of lab 21, in the order of the text. Each unit check needs only gaps up to its own. */
import * as learners from '#21-distributed-lock/lock-internals.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { LINE_GAME } from './grade-calls.js';
import { DIRECTORY, idOf, LineUnderTest } from './grade-line.js';
import { oneHasIt, oneIsWoken, oneNodeEach, whoSleptIsStopped } from './grade-users.js';

const IN_ORDER = 'Who came first has the turn first.';
const ONE_WAKES = 'The end of a place wakes the one who waits for it, and nobody else.';
const ONE_HAS_IT = 'One has the turn at a time, and nobody waits for ever.';
const TOLD_IN_TIME = 'Who may have lost the turn is told before anybody else has it.';
const TOKENS_GROW = 'Whoever has the turn later has a higher token.';
const AS_PROMISED = 'Each function does what the comment above it says.';

const lineOf = (attempt: Attempt, ...names: readonly string[]) => LineUnderTest.of(attempt, learners, ...names);
const node = (worker: string, kind: string, number: number): string =>
  `_c_${idOf(worker)}-${kind}${String(number).padStart(10, '0')}`;

// ---------------------------------------------------------------------------------------- 21.1 whom to wait for

const NAMES = [node('w2', 'lock-', 8), node('w1', 'lock-', 7), node('w3', 'lock-', 9), 'somebody-elses'];

unit({ gap: '21.1', name: 'the number counts, not the id before it', invariant: IN_ORDER }, (attempt) => {
  const inOrder = attempt.function('sortBySequence', learners.sortBySequence);
  attempt.equal(inOrder(NAMES, ['lock-']), [node('w1', 'lock-', 7), node('w2', 'lock-', 8), node('w3', 'lock-', 9)]);
});

unit({ gap: '21.1', name: 'wait for the last one before you', invariant: ONE_WAKES }, (attempt) => {
  const lastBefore = attempt.function('findPredecessor', learners.findPredecessor);
  attempt.equal(lastBefore(9, NAMES, ['lock-']), node('w2', 'lock-', 8));
  attempt.equal(lastBefore(7, NAMES, ['lock-']), null);
});

unit({ gap: '21.1', name: 'who reads waits only for those who write', invariant: IN_ORDER }, (attempt) => {
  const lastBefore = attempt.function('findPredecessor', learners.findPredecessor);
  const names = [node('w1', '__WRIT__', 1), node('w2', '__READ__', 2), node('w3', '__READ__', 3)];
  attempt.equal(lastBefore(3, names, ['__WRIT__']), names[0] as string);
  attempt.equal(lastBefore(3, names, ['__WRIT__', '__READ__']), names[1] as string);
});

// ------------------------------------------------------------------------------------------------ 21.2 waiting

unit(
  { gap: '21.2', name: 'who is first has the turn, and the next one waits', invariant: IN_ORDER },
  async (attempt) => {
    const line = await lineOf(attempt, 'w1', 'w2');
    for (const name of ['w1', 'w2']) await line.waits(name);
    line.expectStates({ w1: 'has the turn', w2: 'waits' });
    await line.nodeGoes('w1');
    line.expectStates({ w1: 'has the turn', w2: 'has the turn' });
  },
);

unit({ gap: '21.2', name: 'somebody gives up in the middle of the line', invariant: ONE_HAS_IT }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2', 'w3');
  for (const name of ['w1', 'w2', 'w3']) await line.waits(name);
  await line.nodeGoes('w2');
  line.expectStates({ w1: 'has the turn', w2: 'is told that its node is gone', w3: 'waits' });
  await line.nodeGoes('w1');
  line.expectStates({ w1: 'has the turn', w2: 'is told that its node is gone', w3: 'has the turn' });
});

unit({ gap: '21.2', name: 'who has no patience any more stops waiting', invariant: ONE_HAS_IT }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.waits(name);
  await line.givesUp('w2');
  line.expectStates({ w1: 'has the turn', w2: 'is not in line' });
});

// --------------------------------------------------------------------------------------------- 21.3 it may be lost

unit({ gap: '21.3', name: 'tokens grow, also in a new directory', invariant: TOKENS_GROW }, async (attempt) => {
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
  if (!isGrowing) attempt.fail('each higher than the one before', tokens.join(', '), 'the tokens of w1, w2, w3');
});

unit({ gap: '21.3', name: 'a lost connection may be a lost turn', invariant: TOLD_IN_TIME }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.waits(name);
  attempt.equal(line.isTold('w1'), false, 'whether the signal of w1 is aborted');
  await line.losesConnection('w1');
  attempt.equal(line.isTold('w1'), true, 'whether the signal of w1 is aborted');
});

unit({ gap: '21.3', name: 'without a session there is no turn', invariant: TOLD_IN_TIME }, async (attempt) => {
  const line = await lineOf(attempt, 'w1');
  await line.waits('w1');
  await line.closes('w1');
  attempt.equal(line.isTold('w1'), true, 'whether the signal of w1 is aborted');
});

unit({ gap: '21.3', name: 'who only waits has nothing to lose', invariant: TOLD_IN_TIME }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.waits(name);
  await line.losesConnection('w2');
  await line.nodeGoes('w1');
  line.expectStates({ w1: 'has the turn', w2: 'has the turn' });
  attempt.equal(line.isTold('w2'), false, 'whether the signal of w2 is aborted');
});

// -------------------------------------------------------------------------------------- 21.4 coming and leaving

unit({ gap: '21.4', name: 'the first one makes the directory', invariant: AS_PROMISED }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.takesTurn(name);
  line.expectStates({ w1: 'has the turn', w2: 'waits' });
  attempt.equal(line.inLine(), ['w1', 'w2'], `whose nodes are in ${DIRECTORY}`);
  attempt.equal(line.isContainer, true, `whether ${DIRECTORY} is a container`);
  await line.leaves('w1');
  line.expectStates({ w1: 'is not in line', w2: 'has the turn' });
  attempt.equal(line.inLine(), ['w2'], `whose nodes are in ${DIRECTORY}`);
});

unit({ gap: '21.4', name: 'who gives up leaves nothing behind', invariant: ONE_HAS_IT }, async (attempt) => {
  const line = await lineOf(attempt, 'w1', 'w2');
  for (const name of ['w1', 'w2']) await line.takesTurn(name);
  await line.givesUp('w2');
  attempt.equal(line.inLine(), ['w1'], `whose nodes are in ${DIRECTORY}`);
});

// -------------------------------------------------------------------------------------------- a server, simulated

simulated(
  { gap: '21.2', name: 'a release wakes one of those who wait', invariant: ONE_WAKES, points: 3, seeds: 5 },
  oneIsWoken,
);

simulated(
  {
    gap: '21.4',
    name: 'an answer is lost, and nobody stands in line twice',
    invariant: ONE_HAS_IT,
    points: 2,
    seeds: 8,
  },
  oneNodeEach,
);

simulated(
  {
    gap: '21.4',
    name: 'connections break, and one has the lock at a time',
    invariant: ONE_HAS_IT,
    points: 4,
    seeds: 12,
  },
  oneHasIt,
);

simulated(
  { gap: '21.3', name: 'who slept is told when he looks', invariant: TOLD_IN_TIME, points: 4, seeds: 12 },
  whoSleptIsStopped,
);

compared({ gap: '21.4', name: 'whatever becomes of those in line', invariant: AS_PROMISED, points: 3 }, LINE_GAME);
