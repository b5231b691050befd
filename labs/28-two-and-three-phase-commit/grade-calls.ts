/** The differential check of lab 28: a participant receives messages in random order, with a slow disk and crashes. */
import type { Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { ALL, Desk } from './grade-desk.js';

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
  readonly isAble: boolean;
}

/** Each transaction has one fixed decision. */
const DECISIONS: Readonly<Record<string, Decision>> = { 'batch=7': 'commit', 'batch=8': 'abort' };

export const PARTICIPANT_GAME: ComparisonSpec<ParticipantModule, Desk, Step> = {
  setup: ({ Participant }, attempt: Attempt) => new Desk(attempt, Participant),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    transaction: oneOf(random, Object.keys(DECISIONS)),
    from: oneOf(random, ['w1', 'bank2']),
    isAble: random.integer(4) > 0,
  }),
  gapOf: ({ call }) => GAPS[call],
  async apply(desk, { call, transaction, from, isAble }) {
    const participant = desk.participant;
    const decision = DECISIONS[transaction] as Decision;
    // A correct coordinator never commits a transaction that a participant voted against.
    desk.isAble = isAble || decision === 'commit';
    if (call === 'answer' && decision === 'commit' && !desk.hasKept(transaction)) return 'skipped';
    if (call === 'decided') desk.track(participant.onDecision(from, transaction, decision));
    else if (call === 'prepare') desk.track(participant.onPrepare(from, transaction, ALL));
    else if (call === 'answer') desk.track(participant.onDecisionRequest(from, transaction));
    else if (call === 'the disk writes') await desk.flushDisk();
    else if (call === 'time passes') desk.advanceTime(500);
    else {
      desk.crashAndRestart();
      desk.advanceTime(500);
    }
    await desk.settle();
    // Ignore log writes, whose number is up to the implementation, and the order of independent events.
    return desk
      .drainEvents()
      .filter((event) => !event.startsWith('logs'))
      .sort();
  },
  simplify: (step) => (step.isAble ? [] : [{ ...step, isAble: true }]),
};
