/** A participant by itself. */
import type { CommitLetter, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Participant, type Work } from '#28-two-and-three-phase-commit/participant.js';
import type { Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { PartyDesk } from '../runner/checks/protocol-harness.js';
import { inWords } from '../runner/report/format-value.js';

export const ALL = ['w1', 'bank1', 'bank2', 'ledger'];

export class Desk extends PartyDesk<Participant, CommitLetter, ParticipantEntry> {
  /** Whether it can do its part. */
  isAble = true;
  private readonly type: typeof Participant;

  constructor(attempt: Attempt, type: typeof Participant = Participant) {
    super(attempt, 'bank1', ({ kind }) => kind.toUpperCase());
    this.type = type;
  }

  hasKept(transaction: string): boolean {
    return this.kept.some((entry) => entry.transaction === transaction);
  }

  override crashes(): void {
    super.crashes();
    this.party.recover();
  }

  protected make(place: Surroundings<CommitLetter, ParticipantEntry>): Participant {
    const work: Work = {
      canDo: () => this.isAble,
      do: (transaction) => this.did(`does ${transaction}`),
    };
    return this.attempt.make('bank1', this.type, place, inWords(work, 'its work'));
  }
}
