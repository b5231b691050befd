/** The checks of lab 28, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */

import { CommitFaultRun } from '#28-two-and-three-phase-commit/simulation/commit-fault-run.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { PARTICIPANT_GAME } from './grade-calls.js';
import { ALL, Desk } from './grade-desk.js';

const KEPT_FIRST =
  'A participant persists its state before it replies or applies a transaction, so a crash cannot undo it.';
const BOUND = 'A participant that has voted yes neither decides on its own nor forgets its vote.';
const ALL_OR_NONE = 'A transaction is applied exactly once by every participant, or by none.';
const AS_PROMISED = 'Each method behaves as its doc comment specifies.';

const BATCH = 'batch=7';

unit(
  { gap: '28.1', name: 'a commit is logged, then applied, then acknowledged', invariant: KEPT_FIRST },
  async (attempt) => {
    const desk = new Desk(attempt);
    desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
    attempt.equal(desk.drainEvents(), [], 'what bank1 does before the write is durable');
    await desk.flushDisk();
    attempt.equal(
      desk.drainEvents(),
      ['logs commit', 'applies batch=7', 'sends DONE to w1'],
      'what bank1 does after the write is durable',
    );
  },
);

unit(
  { gap: '28.1', name: 'a duplicate COMMIT is acknowledged but not applied again', invariant: ALL_OR_NONE },
  async (attempt) => {
    const desk = new Desk(attempt);
    for (let time = 0; time < 2; time++) {
      desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
      await desk.flushDisk();
    }
    const events = desk.drainEvents().filter((event) => !event.startsWith('logs'));
    attempt.equal(events, ['applies batch=7', 'sends DONE to w1', 'sends DONE to w1'], 'what bank1 does');
  },
);

unit(
  { gap: '28.2', name: 'an in-doubt participant periodically asks all other members', invariant: BOUND },
  async (attempt) => {
    const desk = new Desk(attempt);
    desk.participant.awaitDecision(BATCH, ALL);
    for (let time = 0; time < 2; time++) {
      desk.advanceTime(499);
      attempt.equal(desk.drainEvents(), [], 'what bank1 sends before 500 ms have elapsed');
      desk.advanceTime(1);
      attempt.equal(
        desk.drainEvents(),
        ['sends ASK to w1', 'sends ASK to bank2', 'sends ASK to ledger'],
        'what bank1 sends after 500 ms',
      );
    }
    desk.track(desk.participant.onDecision('w1', BATCH, 'abort'));
    await desk.flushDisk();
    desk.drainEvents();
    desk.advanceTime(5000);
    attempt.equal(desk.drainEvents(), [], 'what bank1 sends once it knows the decision');
  },
);

unit(
  { gap: '28.3', name: 'a yes vote is sent only after the promise is durable', invariant: KEPT_FIRST },
  async (attempt) => {
    const desk = new Desk(attempt);
    desk.track(desk.participant.onPrepare('w1', BATCH, ALL));
    attempt.equal(desk.drainEvents(), [], 'what bank1 sends before the write is durable');
    await desk.flushDisk();
    attempt.equal(
      desk.drainEvents(),
      ['logs promise', 'sends YES to w1'],
      'what bank1 does after the write is durable',
    );
    desk.advanceTime(500);
    attempt.equal(desk.drainEvents().length, 3, 'how many members bank1 asks after 500 ms without a decision');
  },
);

unit(
  { gap: '28.3', name: 'a participant that cannot commit logs an abort and votes no', invariant: ALL_OR_NONE },
  async (attempt) => {
    const desk = new Desk(attempt);
    desk.isAble = false;
    desk.track(desk.participant.onPrepare('w1', BATCH, ALL));
    await desk.flushDisk();
    attempt.equal(desk.drainEvents(), ['logs abort', 'sends NO to w1'], 'what bank1 does');
  },
);

unit(
  { gap: '28.4', name: 'a participant that knows the decision answers ASK', invariant: ALL_OR_NONE },
  async (attempt) => {
    const desk = new Desk(attempt);
    desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
    await desk.flushDisk();
    desk.drainEvents();
    desk.track(desk.participant.onDecisionRequest('bank2', BATCH));
    await desk.flushDisk();
    attempt.equal(desk.drainEvents(), ['sends COMMIT to bank2'], 'what bank1 does');
  },
);

unit({ gap: '28.5', name: 'recovery reapplies committed transactions', invariant: ALL_OR_NONE }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onDecision('w1', BATCH, 'commit'));
  await desk.flushDisk();
  desk.drainEvents();
  desk.crashAndRestart();
  attempt.equal(desk.drainEvents(), ['applies batch=7'], 'what bank1 does');
});

simulated(
  {
    gap: '28.4',
    name: 'transactions stay atomic under random crashes and partitions',
    invariant: ALL_OR_NONE,
    points: 8,
    seeds: 40,
  },
  async (attempt) => {
    const night = new CommitFaultRun(attempt.seed, (what) => attempt.record(what));
    const { nodes } = night.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const breach = await night.run();
    if (breach !== null) attempt.fail(breach.invariant, breach.details, 'atomicity');
  },
);

compared(
  {
    gap: '28.5',
    name: 'random sequences of messages, disk delays and crashes match the reference',
    invariant: AS_PROMISED,
    points: 5,
  },
  PARTICIPANT_GAME,
);
