/** A test harness that runs one participant in isolation. */
import type { CommitMessage, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Participant } from '#28-two-and-three-phase-commit/participant.js';
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ProtocolHarness } from '../runner/checks/protocol-harness.js';

export const MEMBERS = ['w1', 'bank1', 'bank2', 'ledger'];

export const formatMessage = ({ kind, transaction }: CommitMessage): string => `${kind.toUpperCase()} ${transaction}`;

/** Whether `ParticipantHost` would deliver a message now. Holding it back is the same as a slower network. */
export const canDeliver = ({ transaction }: { transaction: string }, pending: readonly ParticipantEntry[]): boolean =>
  !pending.some((entry) => entry.kind === 'promise' && entry.transaction === transaction);

export class ParticipantHarness extends ProtocolHarness<Participant, CommitMessage, ParticipantEntry> {
  /** The resource's answer to `canCommit`. */
  canCommit = true;
  /** Called whenever the resource gives that answer. */
  onResourceAnswer: (transaction: string, canCommit: boolean) => void = () => {};
  readonly formatMessage = formatMessage;
  private readonly type: typeof Participant;

  constructor(attempt: Attempt, name = 'bank1', type: typeof Participant = Participant) {
    super(attempt, name);
    this.type = type;
  }

  /** Puts the participant in doubt without `onPrepare`, which is a later gap than those that need that state. */
  assumeYesVote(transaction: string, members: readonly string[]): void {
    this.attempt.record(`${this.name} has voted yes on ${transaction}`);
    this.durableEntries.push({ kind: 'promise', transaction, members });
    (this.node as unknown as { states?: Map<string, string> }).states?.set(transaction, 'promised');
  }

  async awaitDecision(transaction: string, members: readonly string[]): Promise<void> {
    this.attempt.record(`${this.name} awaits the decision on ${transaction} from ${members.join(', ')}`);
    await this.act(() => this.node.awaitDecision(transaction, members));
  }

  protected createNode(deps: NodeDependencies<CommitMessage, ParticipantEntry>): Participant {
    return new this.type(deps, {
      canCommit: (transaction) => {
        this.onResourceAnswer(transaction, this.canCommit);
        return this.canCommit;
      },
      apply: (transaction) => this.addEffect({ kind: 'apply', transaction }),
    });
  }

  protected dispatch(from: string, message: CommitMessage): void | Promise<void> {
    const { kind, transaction } = message;
    if (message.kind === 'prepare') return this.node.onPrepare(from, transaction, message.members);
    if (kind === 'commit' || kind === 'abort') return this.node.onDecision(from, transaction, kind);
    return kind === 'ask' ? this.node.onDecisionRequest(from, transaction) : this.node.receive(from, message);
  }

  protected override onRestart(): void {
    this.node.recover();
  }
}
