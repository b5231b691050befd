/**
 * A simulated cluster with a coordinator and three participants. In the example, `w1` coordinates the payout `batch=7`:
 * `bank1` debits the account, `bank2` credits the recipients, and `ledger` records the payout.
 */

import type { CommitMessage } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Coordinator } from '#28-two-and-three-phase-commit/coordinator.js';
import type { Resource } from '#28-two-and-three-phase-commit/participant.js';
import { ParticipantHost } from '#28-two-and-three-phase-commit/participant-host.js';
import type { ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import { ThreePhaseCoordinator } from '#28-two-and-three-phase-commit/three-phase-coordinator.js';
import { ThreePhaseParticipant } from '#28-two-and-three-phase-commit/three-phase-participant.js';
import { SimulatedNodes } from '#simulator/cluster/protocols/simulated-nodes.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export const COORDINATOR = 'w1';
export const PARTICIPANTS = ['bank1', 'bank2', 'ledger'] as const;
const TRANSACTION = 'batch=7';

export type Protocol = 'two phases' | 'three phases';

export interface CommitClusterOptions {
  readonly seed?: number;
  readonly network?: Partial<NetworkConditions>;
  /** Decides each participant's vote. By default, all vote yes. */
  readonly canCommit?: (participant: string, transaction: string) => boolean;
}

/** The state of the transaction at one participant. */
export type Outcome = 'commit' | 'abort' | 'waits' | 'nothing';

type CoordinatorNode = ProtocolNode<CommitMessage> & {
  begin(transaction: string, participants: readonly string[]): void;
};

export class CommitCluster {
  readonly nodes: SimulatedNodes<CommitMessage>;
  /** The transactions that each participant has applied since it last started. */
  private readonly work = new Map<string, string[]>();

  constructor(protocol: Protocol, { seed = 1, network = {}, canCommit = () => true }: CommitClusterOptions = {}) {
    const isTwoPhase = protocol === 'two phases';
    const participants = PARTICIPANTS.map((name) => [
      name,
      (deps: never) => {
        const work = this.createResource(name, (transaction) => canCommit(name, transaction));
        return isTwoPhase ? new ParticipantHost(deps, work) : new ThreePhaseParticipant(deps, work);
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

  /** The transactions that a participant has applied, in order. */
  appliedBy(name: string): readonly string[] {
    return this.work.get(name) ?? [];
  }

  /** The outcome at each participant, derived from its `status`. */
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
