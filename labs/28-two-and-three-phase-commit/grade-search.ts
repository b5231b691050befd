/** The exhaustive searches of lab 28: a whole cluster, and one participant against every legal environment. */
import type { CommitMessage, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type NetworkSpec, type NodeSpec, networkSearch, type StepResult } from '../runner/checks/protocol-search.js';
import type { SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { CoordinatorHarness } from './grade-cluster.js';
import { canDeliver, MEMBERS, ParticipantHarness } from './grade-harness.js';
import { MonitoredParticipant } from './grade-monitor.js';
import { ASK_INTERVAL_MS } from './grade-rules.js';
import { NETWORK_SITUATIONS } from './grade-situations.js';

const transaction = 'batch=7';

// ------------------------------------------------------------------------------------------------- cluster

/** What the entries of both kinds of log have in common. */
interface Entry {
  readonly kind: string;
  readonly transaction: string;
}

interface Conditions {
  /** Whether the resource of `bank2` can commit. */
  readonly canCommit: boolean;
  readonly crashing: readonly string[];
}

function cluster({ canCommit, crashing }: Conditions): NetworkSpec<CommitMessage, Entry> {
  const nodes: NodeSpec<CommitMessage, Entry>[] = [
    {
      name: 'w1',
      create: (attempt) => new CoordinatorHarness(attempt, 'w1'),
      start: (harness) => (harness as CoordinatorHarness).begin(transaction, ['bank1', 'bank2']),
    },
    { name: 'bank1', create: (attempt) => new ParticipantHarness(attempt, 'bank1') },
    {
      name: 'bank2',
      create: (attempt) => Object.assign(new ParticipantHarness(attempt, 'bank2'), { canCommit }),
      hasSlowDisk: true,
    },
  ];
  return {
    nodes: nodes.map((node) => ({ ...node, hasTimers: true, canCrash: crashing.includes(node.name) })),
    crashes: 1,
    // Without DONE, the coordinator merely keeps resending its decision.
    isKept: ({ message }) => message.kind !== 'done',
    canDeliver: (message, pending) => canDeliver(message, pending as readonly ParticipantEntry[]),
    check: (attempt, step) => checkAtomicity(attempt, step, canCommit),
  };
}

function checkAtomicity(attempt: Attempt, step: StepResult<CommitMessage, Entry>, canCommit: boolean): void {
  const { name, effects, sent, logOf } = step;
  const hasLogged = (node: string, kind: string): boolean => logOf(node).some((entry) => entry.kind === kind);
  const isCommitted = hasLogged('w1', 'commit');
  const atomic = attempt.safety('atomic-commit');
  if (isCommitted && !canCommit) atomic.fail('an abort, because bank2 cannot commit', 'a commit', 'the decision');
  for (const participant of ['bank1', 'bank2']) {
    const hasAborted =
      hasLogged(participant, 'abort') ||
      sent.some(({ from, message }) => from === participant && message.kind === 'abort');
    if (isCommitted && hasAborted)
      atomic.fail('all nodes agree', `w1 has committed, but ${participant} has aborted`, 'the decision');
    if (isCommitted && !hasLogged(participant, 'promise'))
      atomic.fail('every yes vote is durable', `w1 has committed, but ${participant} can forget it`, 'the decision');
  }
  for (const effect of effects) {
    if (effect.kind === 'apply' && !isCommitted)
      atomic.fail('all nodes agree', `${name} has committed, but w1 has not`, 'the decision');
    if (effect.kind !== 'send' || name === 'w1') continue;
    if (effect.message.kind === 'commit') reach(NETWORK_SITUATIONS.commitFromPeer);
    if (effect.message.kind === 'abort' && !hasLogged(name, 'promise')) reach(NETWORK_SITUATIONS.abortFromPeer);
  }
}

export const CLUSTER_SEARCH = {
  ...networkSearch([
    cluster({ canCommit: true, crashing: ['w1', 'bank2'] }),
    cluster({ canCommit: false, crashing: ['bank2'] }),
  ]),
  maxSteps: 40,
  maxStates: 40_000,
};

// ----------------------------------------------------------------------------------------- one participant

type Step =
  { readonly from: string; readonly message: CommitMessage; readonly canCommit?: boolean } | 'disk' | 'wait' | 'crash';

const DELIVERIES: readonly Exclude<Step, string>[] = [
  { from: 'w1', message: { kind: 'prepare', transaction, members: MEMBERS } },
  { from: 'w1', message: { kind: 'prepare', transaction, members: MEMBERS }, canCommit: false },
  { from: 'w1', message: { kind: 'commit', transaction } },
  { from: 'w1', message: { kind: 'abort', transaction } },
  { from: 'bank2', message: { kind: 'ask', transaction } },
];

export const PARTICIPANT_SEARCH: SearchSpec<MonitoredParticipant, Step> = {
  setup: (attempt) => new MonitoredParticipant(attempt),
  enabledSteps(participant) {
    const { pendingEntries, nextTimerMs } = participant.harness;
    const deliveries = DELIVERIES.filter(({ message }) => pendingEntries.length < 2 && participant.canReceive(message));
    const steps: Step[] = [...deliveries, 'crash'];
    if (pendingEntries.length > 0) steps.push('disk');
    if (nextTimerMs !== null) steps.push('wait');
    return steps;
  },
  async apply(participant, step) {
    participant.setResource(typeof step === 'string' ? participant.harness.canCommit : (step.canCommit ?? true));
    if (step === 'disk') await participant.completeWrites(1);
    else if (step === 'wait') await participant.advanceTime(ASK_INTERVAL_MS);
    else if (step === 'crash') await participant.crashAndRestart();
    else await participant.deliver(step.from, step.message);
  },
  fingerprint: (participant) => participant.fingerprint(),
  maxSteps: 9,
  maxStates: 3000,
};
