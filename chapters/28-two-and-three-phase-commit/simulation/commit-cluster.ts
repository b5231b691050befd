/**
 * One transaction of three who have to do the same or nothing, under a coordinator, and something that goes wrong on the way. `w1` pays
 * out `batch=7`: `bank1` takes the money from the account, `bank2` gives it to the people, `ledger` writes it down.
 */

import type { CommitLetter } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Coordinator } from '#28-two-and-three-phase-commit/coordinator.js';
import { Participant, type Work } from '#28-two-and-three-phase-commit/participant.js';
import type { Party } from '#28-two-and-three-phase-commit/protocol-node.js';
import { SimulatedParties } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import { ThreePhaseCoordinator } from '#28-two-and-three-phase-commit/three-phase-coordinator.js';
import { ThreePhaseParticipant } from '#28-two-and-three-phase-commit/three-phase-participant.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export const COORDINATOR = 'w1';
export const PARTICIPANTS = ['bank1', 'bank2', 'ledger'] as const;
const TRANSACTION = 'batch=7';

export type Protocol = 'two phases' | 'three phases';

export interface TrialOptions {
  readonly seed?: number;
  readonly network?: Partial<NetworkConditions>;
  /** Whether a participant can do its part. Default: all can. */
  readonly canDo?: (participant: string, transaction: string) => boolean;
}

/** What a participant has done. */
export type Outcome = 'commit' | 'abort' | 'waits' | 'nothing';

type Begins = Party<CommitLetter> & { begin(transaction: string, participants: readonly string[]): void };

export class CommitTrial {
  readonly parties: SimulatedParties<CommitLetter>;
  /** What each participant has done, in its present life. */
  private readonly work = new Map<string, string[]>();

  constructor(protocol: Protocol, { seed = 1, network = {}, canDo = () => true }: TrialOptions = {}) {
    const isTwo = protocol === 'two phases';
    const participants = PARTICIPANTS.map((name) => [
      name,
      (place: never) => {
        const work = this.newWork(name, (transaction) => canDo(name, transaction));
        if (!isTwo) return new ThreePhaseParticipant(place, work);
        const participant = new Participant(place, work);
        participant.recover();
        return participant;
      },
    ]);
    this.parties = new SimulatedParties<CommitLetter>({
      seed,
      network,
      cast: {
        [COORDINATOR]: (place) => (isTwo ? new Coordinator(place) : new ThreePhaseCoordinator(place)),
        ...Object.fromEntries(participants),
      },
      textOf: ({ kind }) => kind.toUpperCase(),
    });
  }

  async begin(transaction: string = TRANSACTION): Promise<void> {
    await this.parties.start();
    this.pay(transaction);
  }

  pay(transaction: string): void {
    (this.parties.party(COORDINATOR) as Begins | null)?.begin(transaction, PARTICIPANTS);
  }

  /** What was done on a machine, in its order. */
  doneBy(name: string): readonly string[] {
    return this.work.get(name) ?? [];
  }

  /** What became of the transaction at each participant, by what they say of themselves. */
  outcomes(): Outcome[] {
    return PARTICIPANTS.map((name) => {
      const { doing = '' } = this.parties.party(name) ?? {};
      if (doing === '' || doing === 'has heard nothing') return 'nothing';
      return doing.endsWith(': commit') ? 'commit' : doing.endsWith(': abort') ? 'abort' : 'waits';
    });
  }

  private newWork(name: string, canDo: Work['canDo']): Work {
    const done: string[] = [];
    this.work.set(name, done);
    return { canDo, do: (transaction) => void done.push(transaction) };
  }
}
