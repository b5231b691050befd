/**
 * One transaction of three who have to do the same or nothing, under a coordinator, and something that goes wrong on the way. `w1` pays
 * out `batch=7`: `bank1` takes the money from the account, `bank2` gives it to the people, `ledger` writes it down.
 */

import type { CommitMessage } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Coordinator } from '#28-two-and-three-phase-commit/coordinator.js';
import { Participant, type Resource } from '#28-two-and-three-phase-commit/participant.js';
import type { ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import { SimulatedNodes } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import { ThreePhaseCoordinator } from '#28-two-and-three-phase-commit/three-phase-coordinator.js';
import { ThreePhaseParticipant } from '#28-two-and-three-phase-commit/three-phase-participant.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export const COORDINATOR = 'w1';
export const PARTICIPANTS = ['bank1', 'bank2', 'ledger'] as const;
const TRANSACTION = 'batch=7';

export type Protocol = 'two phases' | 'three phases';

export interface CommitClusterOptions {
  readonly seed?: number;
  readonly network?: Partial<NetworkConditions>;
  /** Whether a participant can do its part. Default: all can. */
  readonly canCommit?: (participant: string, transaction: string) => boolean;
}

/** What a participant has done. */
export type Outcome = 'commit' | 'abort' | 'waits' | 'nothing';

type CoordinatorNode = ProtocolNode<CommitMessage> & {
  begin(transaction: string, participants: readonly string[]): void;
};

export class CommitCluster {
  readonly nodes: SimulatedNodes<CommitMessage>;
  /** What each participant has done, in its present life. */
  private readonly work = new Map<string, string[]>();

  constructor(protocol: Protocol, { seed = 1, network = {}, canCommit = () => true }: CommitClusterOptions = {}) {
    const isTwoPhase = protocol === 'two phases';
    const participants = PARTICIPANTS.map((name) => [
      name,
      (deps: never) => {
        const work = this.createResource(name, (transaction) => canCommit(name, transaction));
        if (!isTwoPhase) return new ThreePhaseParticipant(deps, work);
        const participant = new Participant(deps, work);
        participant.recover();
        return participant;
      },
    ]);
    this.nodes = new SimulatedNodes<CommitMessage>({
      seed,
      network,
      factories: {
        [COORDINATOR]: (deps) => (isTwoPhase ? new Coordinator(deps) : new ThreePhaseCoordinator(deps)),
        ...Object.fromEntries(participants),
      },
      formatMessage: ({ kind }) => kind.toUpperCase(),
    });
  }

  async begin(transaction: string = TRANSACTION): Promise<void> {
    await this.nodes.start();
    this.submit(transaction);
  }

  submit(transaction: string): void {
    (this.nodes.node(COORDINATOR) as CoordinatorNode | null)?.begin(transaction, PARTICIPANTS);
  }

  /** What was done on a machine, in its order. */
  appliedBy(name: string): readonly string[] {
    return this.work.get(name) ?? [];
  }

  /** What became of the transaction at each participant, by what they say of themselves. */
  outcomes(): Outcome[] {
    return PARTICIPANTS.map((name) => {
      const { status = '' } = this.nodes.node(name) ?? {};
      if (status === '' || status === 'has heard nothing') return 'nothing';
      return status.endsWith(': commit') ? 'commit' : status.endsWith(': abort') ? 'abort' : 'waits';
    });
  }

  private createResource(name: string, canCommit: Resource['canCommit']): Resource {
    const transactions: string[] = [];
    this.work.set(name, transactions);
    return { canCommit, apply: (transaction) => void transactions.push(transaction) };
  }
}
