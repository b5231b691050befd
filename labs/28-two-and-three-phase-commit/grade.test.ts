/** The checks of lab 28, in the order of the text. Each unit check needs only gaps up to its own. */

import { CommitFaultRun } from '#28-two-and-three-phase-commit/simulation/commit-fault-run.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { PARTICIPANT_GAME } from './grade-calls.js';
import { ALL, Desk } from './grade-desk.js';

const KEPT_FIRST = 'What was said or done is on the disk before: a crash can’t make it untrue.';
const BOUND = 'Who has promised can’t decide by himself, and can’t forget it.';
const ALL_OR_NONE = 'All of them do it, once, or none does.';
const AS_PROMISED = 'Each method does what the comment above it says.';

const BATCH = 'batch=7';

unit({ gap: '28.1', name: 'a commit is kept, then done, then said', invariant: KEPT_FIRST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
  attempt.equal(desk.drainEvents(), [], 'what bank1 does before it is on the disk');
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['keeps commit', 'does batch=7', 'says DONE to w1'], 'what bank1 does then');
});

unit({ gap: '28.1', name: 'told again, it is not done again', invariant: ALL_OR_NONE }, async (attempt) => {
  const desk = new Desk(attempt);
  for (let time = 0; time < 2; time++) {
    desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
    await desk.flushDisk();
  }
  const events = desk.drainEvents().filter((event) => !event.startsWith('keeps'));
  attempt.equal(events, ['does batch=7', 'says DONE to w1', 'says DONE to w1'], 'what bank1 does');
});

unit({ gap: '28.2', name: 'who waits asks all others, again and again', invariant: BOUND }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.participant.awaitDecision(BATCH, ALL);
  for (let time = 0; time < 2; time++) {
    desk.advanceTime(499);
    attempt.equal(desk.drainEvents(), [], 'what bank1 says before half a second is over');
    desk.advanceTime(1);
    attempt.equal(
      desk.drainEvents(),
      ['says ASK to w1', 'says ASK to bank2', 'says ASK to ledger'],
      'what bank1 says then',
    );
  }
  desk.track(desk.participant.onDecision('w1', BATCH, 'abort'));
  await desk.flushDisk();
  desk.drainEvents();
  desk.advanceTime(5000);
  attempt.equal(desk.drainEvents(), [], 'what bank1 says when it knows');
});

unit({ gap: '28.3', name: 'who can says yes, when it is on the disk', invariant: KEPT_FIRST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('w1', BATCH, ALL));
  attempt.equal(desk.drainEvents(), [], 'what bank1 says before it is on the disk');
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['keeps promise', 'says YES to w1'], 'what bank1 does then');
  desk.advanceTime(500);
  attempt.equal(desk.drainEvents().length, 3, 'how many bank1 asks when it has heard nothing for half a second');
});

unit({ gap: '28.3', name: 'who can’t says no', invariant: ALL_OR_NONE }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.isAble = false;
  desk.track(desk.participant.onPrepare('w1', BATCH, ALL));
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['keeps abort', 'says NO to w1'], 'what bank1 does');
});

unit({ gap: '28.4', name: 'who knows tells the others', invariant: ALL_OR_NONE }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
  await desk.flushDisk();
  desk.drainEvents();
  desk.track(desk.participant.onDecisionRequest('bank2', BATCH));
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['says COMMIT to bank2'], 'what bank1 does');
});

unit(
  { gap: '28.5', name: 'what was committed is done again after a crash', invariant: ALL_OR_NONE },
  async (attempt) => {
    const desk = new Desk(attempt);
    desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
    await desk.flushDisk();
    desk.drainEvents();
    desk.crashAndRestart();
    attempt.equal(desk.drainEvents(), ['does batch=7'], 'what bank1 does');
  },
);

simulated(
  {
    gap: '28.4',
    name: 'a night of payouts in which anybody may die, and anybody be cut off',
    invariant: ALL_OR_NONE,
    points: 8,
    seeds: 40,
  },
  async (attempt) => {
    const night = new CommitFaultRun(attempt.seed, (what) => attempt.record(what));
    const { nodes } = night.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const breach = await night.run();
    if (breach !== null) attempt.fail(breach.invariant, breach.details, 'the payouts');
  },
);

compared(
  {
    gap: '28.5',
    name: 'whatever it hears, in whatever order, however slow its disk',
    invariant: AS_PROMISED,
    points: 5,
  },
  PARTICIPANT_GAME,
);
