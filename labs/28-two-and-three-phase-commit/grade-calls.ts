/**
 * The randomized check of lab 28: one participant receives messages in random order, with a slow disk and crashes. The
 * contract leaves the order of replies and redundant writes open, so the monitor judges each step, and no result is
 * compared.
 */
import type { CommitMessage } from '#28-two-and-three-phase-commit/commit-messages.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { MEMBERS } from './grade-harness.js';
import { MonitoredParticipant } from './grade-monitor.js';

type ParticipantModule = typeof import('#28-two-and-three-phase-commit/participant.js');

type Action = 'prepare' | 'commit' | 'abort' | 'ask' | 'disk' | 'wait' | 'crash';

const BASIC: readonly Action[] = ['prepare', 'prepare', 'prepare', 'commit', 'commit', 'commit', 'abort', 'disk'];

/** A sequence uses the gaps up to its own, so the earliest gap with a failing sequence is the faulty one. */
const ACTIONS = {
  '28.1': BASIC,
  '28.2': [...BASIC, 'wait', 'wait', 'wait'],
  '28.3': [...BASIC, 'wait', 'wait'],
  '28.4': [...BASIC, 'wait', 'ask', 'ask'],
  '28.5': [...BASIC, 'prepare', 'commit', 'wait', 'wait', 'ask', 'crash', 'crash'],
} satisfies Record<string, readonly Action[]>;
type Gap = keyof typeof ACTIONS;

interface Config {
  readonly gap: Gap;
  readonly actions: readonly Action[];
  /** The choices for `Step.writes`. */
  readonly writes: (action: Action) => readonly number[];
}

const CONFIGURATIONS: readonly Config[] = [
  ...[...(Object.keys(ACTIONS) as Gap[]), '28.5' as const, '28.5' as const].map((gap) => ({
    gap,
    actions: ACTIONS[gap],
    writes: () => [0, 0, 1, 3],
  })),
  // Commits pile up at the disk, so that the entries of different transactions interleave.
  {
    gap: '28.5',
    actions: ['prepare', 'prepare', 'prepare', 'commit', 'commit', 'commit', 'commit', 'commit', 'crash'],
    writes: (action) => (action === 'commit' ? [0, 0, 0, 3] : [3]),
  },
];

/** The members of each transaction. A coordinator's name starts with `w`. The names sort differently as text and as numbers. */
const TRANSACTIONS: Readonly<Record<string, readonly string[]>> = {
  'batch=9': MEMBERS,
  'batch=10': ['w2', 'ledger', 'bank1'],
  'batch=1': ['bank10', 'bank3', 'w3', 'bank1', 'bank4', 'audit'],
};

interface Step {
  readonly gap: Gap;
  readonly action: Action;
  readonly transaction: string;
  readonly isFromCoordinator: boolean;
  /** Selects the sender, if that is another participant, or the entry that a crash leaves after a decision. */
  readonly peer: number;
  readonly canCommit: boolean;
  /** How many pending writes complete afterward. */
  readonly writes: number;
  readonly waitMs: number;
}

export const PARTICIPANT_COMPARISON: ComparisonSpec<ParticipantModule, MonitoredParticipant, Step, Config> = {
  configurations: CONFIGURATIONS,
  sequences: 800,
  maxSteps: 30,
  setup: ({ Participant }, attempt) => new MonitoredParticipant(attempt, 'bank1', Participant),
  generate(random, _index, { gap, actions, writes }) {
    const action = oneOf(random, actions);
    return {
      gap,
      action,
      transaction: oneOf(random, Object.keys(TRANSACTIONS)),
      isFromCoordinator: random.integer(2) === 0,
      peer: random.integer(4),
      canCommit: random.integer(4) > 0,
      writes: oneOf(random, writes(action)),
      waitMs: oneOf(random, [200, 500, 500, 1300]),
    };
  },
  gapOf: ({ gap }) => gap,
  async apply(participant, step) {
    participant.setResource(step.canCommit);
    await perform(participant, step);
    await participant.completeWrites(step.writes);
  },
  simplify: (step) => (step.canCommit ? [] : [{ ...step, canCommit: true }]),
};

async function perform(participant: MonitoredParticipant, step: Step): Promise<void> {
  const { gap, action, transaction } = step;
  const members = TRANSACTIONS[transaction] as readonly string[];
  if (action === 'disk') return participant.completeWrites();
  if (action === 'wait') return participant.advanceTime(step.waitMs);
  if (action === 'crash') {
    const kind = (['promise', 'commit', 'abort'] as const)[step.peer];
    if (kind)
      participant.addEntryAfterDecision(kind === 'promise' ? { kind, transaction, members } : { kind, transaction });
    return participant.crashAndRestart();
  }
  if (action === 'prepare' && gap < '28.3')
    return participant.assumeYesVote(transaction, members, { isWaiting: gap === '28.2' });
  const message: CommitMessage =
    action === 'prepare' ? { kind: action, transaction, members } : { kind: action, transaction };
  const coordinator = members.find((name) => name.startsWith('w')) as string;
  const peers = members.filter((name) => name !== coordinator && name !== participant.harness.name);
  const peer = peers[step.peer % peers.length] as string;
  const isFromCoordinator = action === 'prepare' || (action !== 'ask' && step.isFromCoordinator);
  if (participant.canReceive(message)) await participant.deliver(isFromCoordinator ? coordinator : peer, message);
}
