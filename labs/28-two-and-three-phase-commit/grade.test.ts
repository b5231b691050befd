/** The checks of lab 28, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */

import { CommitFaultRun } from '#28-two-and-three-phase-commit/simulation/commit-fault-run.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { PARTICIPANT_COMPARISON } from './grade-calls.js';
import { MEMBERS, ParticipantHarness } from './grade-harness.js';

const PERSIST_FIRST =
  'A participant persists its state before it replies or applies a transaction, so a crash cannot undo it.';
const VOTE_IS_BINDING = 'A participant that has voted yes neither decides on its own nor forgets its vote.';
const ATOMICITY = 'A transaction is applied exactly once by every participant, or by none.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

const BATCH = 'batch=7';

unit(
  { gap: '28.1', name: 'a commit is logged, then applied, then acknowledged', invariant: PERSIST_FIRST },
  async (attempt) => {
    const harness = new ParticipantHarness(attempt);
    harness.track(harness.participant.onDecision('w1', BATCH, 'commit'));
    attempt.equal(harness.drainEvents(), [], 'what bank1 does before the write is durable');
    await harness.flushDisk();
    attempt.equal(
      harness.drainEvents(),
      ['logs commit', 'applies batch=7', 'sends DONE to w1'],
      'what bank1 does after the write is durable',
    );
  },
);

unit(
  { gap: '28.1', name: 'a duplicate COMMIT is acknowledged but not applied again', invariant: ATOMICITY },
  async (attempt) => {
    const harness = new ParticipantHarness(attempt);
    for (let time = 0; time < 2; time++) {
      harness.track(harness.participant.onDecision('w1', BATCH, 'commit'));
      await harness.flushDisk();
    }
    const events = harness.drainEvents().filter((event) => !event.startsWith('logs'));
    attempt.equal(events, ['applies batch=7', 'sends DONE to w1', 'sends DONE to w1'], 'what bank1 does');
  },
);

unit(
  { gap: '28.2', name: 'an in-doubt participant periodically asks all other members', invariant: VOTE_IS_BINDING },
  async (attempt) => {
    const harness = new ParticipantHarness(attempt);
    harness.participant.awaitDecision(BATCH, MEMBERS);
    for (let time = 0; time < 2; time++) {
      harness.advanceTime(499);
      attempt.equal(harness.drainEvents(), [], 'what bank1 sends before 500 ms have elapsed');
      harness.advanceTime(1);
      attempt.equal(
        harness.drainEvents(),
        ['sends ASK to w1', 'sends ASK to bank2', 'sends ASK to ledger'],
        'what bank1 sends after 500 ms',
      );
    }
    harness.track(harness.participant.onDecision('w1', BATCH, 'abort'));
    await harness.flushDisk();
    harness.drainEvents();
    harness.advanceTime(5000);
    attempt.equal(harness.drainEvents(), [], 'what bank1 sends once it knows the decision');
  },
);

unit(
  { gap: '28.3', name: 'a yes vote is sent only after the promise is durable', invariant: PERSIST_FIRST },
  async (attempt) => {
    const harness = new ParticipantHarness(attempt);
    harness.track(harness.participant.onPrepare('w1', BATCH, MEMBERS));
    attempt.equal(harness.drainEvents(), [], 'what bank1 sends before the write is durable');
    await harness.flushDisk();
    attempt.equal(
      harness.drainEvents(),
      ['logs promise', 'sends YES to w1'],
      'what bank1 does after the write is durable',
    );
    harness.advanceTime(500);
    attempt.equal(harness.drainEvents().length, 3, 'how many members bank1 asks after 500 ms without a decision');
  },
);

unit(
  { gap: '28.3', name: 'a participant that cannot commit logs an abort and votes no', invariant: ATOMICITY },
  async (attempt) => {
    const harness = new ParticipantHarness(attempt);
    harness.canCommit = false;
    harness.track(harness.participant.onPrepare('w1', BATCH, MEMBERS));
    await harness.flushDisk();
    attempt.equal(harness.drainEvents(), ['logs abort', 'sends NO to w1'], 'what bank1 does');
  },
);

unit(
  { gap: '28.4', name: 'a participant that knows the decision answers ASK', invariant: ATOMICITY },
  async (attempt) => {
    const harness = new ParticipantHarness(attempt);
    harness.track(harness.participant.onDecision('w1', BATCH, 'commit'));
    await harness.flushDisk();
    harness.drainEvents();
    harness.track(harness.participant.onDecisionRequest('bank2', BATCH));
    await harness.flushDisk();
    attempt.equal(harness.drainEvents(), ['sends COMMIT to bank2'], 'what bank1 does');
  },
);

unit({ gap: '28.5', name: 'recovery reapplies committed transactions', invariant: ATOMICITY }, async (attempt) => {
  const harness = new ParticipantHarness(attempt);
  harness.track(harness.participant.onDecision('w1', BATCH, 'commit'));
  await harness.flushDisk();
  harness.drainEvents();
  harness.crashAndRestart();
  attempt.equal(harness.drainEvents(), ['applies batch=7'], 'what bank1 does');
});

simulated(
  {
    gap: '28.4',
    name: 'transactions stay atomic under random crashes and partitions',
    invariant: ATOMICITY,
    points: 8,
    seeds: 40,
  },
  async (attempt) => {
    const faultRun = new CommitFaultRun(attempt.seed, (description) => attempt.record(description));
    const { nodes } = faultRun.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const violation = await faultRun.run();
    if (violation !== null) attempt.fail(violation.invariant, violation.details, 'atomicity');
  },
);

compared(
  {
    gap: '28.5',
    name: 'random sequences of messages, disk delays and crashes match the reference',
    invariant: MATCHES_CONTRACT,
    points: 5,
  },
  PARTICIPANT_COMPARISON,
);
