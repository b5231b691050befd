/** The differential check of lab 28: a participant receives messages in random order, with a slow disk and crashes. */
import type { Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { MEMBERS, ParticipantHarness } from './grade-harness.js';

type ParticipantModule = typeof import('#28-two-and-three-phase-commit/participant.js');

const GAPS = {
  decided: '28.1',
  'the disk writes': '28.1',
  'time passes': '28.2',
  prepare: '28.3',
  answer: '28.4',
  crash: '28.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly transaction: string;
  readonly from: string;
  readonly canCommit: boolean;
}

/** Each transaction has one fixed decision. */
const DECISIONS: Readonly<Record<string, Decision>> = { 'batch=7': 'commit', 'batch=8': 'abort' };

export const PARTICIPANT_COMPARISON: ComparisonSpec<ParticipantModule, ParticipantHarness, Step> = {
  setup: ({ Participant }, attempt: Attempt) => new ParticipantHarness(attempt, Participant),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    transaction: oneOf(random, Object.keys(DECISIONS)),
    from: oneOf(random, ['w1', 'bank2']),
    canCommit: random.integer(4) > 0,
  }),
  gapOf: ({ call }) => GAPS[call],
  async apply(harness, { call, transaction, from, canCommit }) {
    const participant = harness.participant;
    const decision = DECISIONS[transaction] as Decision;
    // A correct coordinator never commits a transaction that a participant voted against.
    harness.canCommit = canCommit || decision === 'commit';
    if (call === 'answer' && decision === 'commit' && !harness.hasPersisted(transaction)) return 'skipped';
    if (call === 'decided') harness.track(participant.onDecision(from, transaction, decision));
    else if (call === 'prepare') harness.track(participant.onPrepare(from, transaction, MEMBERS));
    else if (call === 'answer') harness.track(participant.onDecisionRequest(from, transaction));
    else if (call === 'the disk writes') await harness.flushDisk();
    else if (call === 'time passes') harness.advanceTime(500);
    else {
      harness.crashAndRestart();
      harness.advanceTime(500);
    }
    await harness.settle();
    // Ignore log writes, whose number is up to the implementation, and the order of independent events.
    return harness
      .drainEvents()
      .filter((event) => !event.startsWith('logs'))
      .sort();
  },
  simplify: (step) => (step.canCommit ? [] : [{ ...step, canCommit: true }]),
};
