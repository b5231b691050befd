/** A test harness that runs one participant in isolation. */
import type { CommitMessage, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Participant, type Resource } from '#28-two-and-three-phase-commit/participant.js';
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ProtocolHarness } from '../runner/checks/protocol-harness.js';
import { withDisplayName } from '../runner/report/format-value.js';

export const MEMBERS = ['w1', 'bank1', 'bank2', 'ledger'];

export class ParticipantHarness extends ProtocolHarness<Participant, CommitMessage, ParticipantEntry> {
  /** The resource's answer to `canCommit`. */
  canCommit = true;
  private readonly type: typeof Participant;

  constructor(attempt: Attempt, type: typeof Participant = Participant) {
    super(attempt, 'bank1', ({ kind }) => kind.toUpperCase());
    this.type = type;
  }

  hasPersisted(transaction: string): boolean {
    return this.persistedEntries.some((entry) => entry.transaction === transaction);
  }

  override crashAndRestart(): void {
    super.crashAndRestart();
    this.participant.recover();
  }

  protected createParticipant(deps: NodeDependencies<CommitMessage, ParticipantEntry>): Participant {
    const resource: Resource = {
      canCommit: () => this.canCommit,
      apply: (transaction) => this.record(`applies ${transaction}`),
    };
    return this.attempt.construct('bank1', this.type, deps, withDisplayName(resource, 'resource'));
  }
}
