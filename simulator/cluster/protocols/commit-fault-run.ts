/**
 * A randomized run of two-phase commit with crashes, restarts and network partitions. After all faults are healed, it
 * checks atomicity: each transaction was applied exactly once by every participant, or by none.
 */

import { COORDINATOR, CommitCluster, PARTICIPANTS } from '#simulator/cluster/protocols/commit-cluster.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PAYOUTS = 10;
const MAX_PAUSE_MS = 900;
/** The time allowed for all transactions to be resolved after the faults are healed. */
const RECOVERY_TIME_MS = 5000;

export interface Violation {
  /** The invariant that was violated. */
  readonly invariant: string;
  readonly details: string;
  /** False if a participant has only failed to finish a transaction that it can still commit. */
  readonly isUnsafe: boolean;
}

export class CommitFaultRun {
  readonly cluster: CommitCluster;
  private readonly random: SeededRandom;
  private readonly payouts = Array.from({ length: PAYOUTS }, (_, index) => `batch=${index + 1}`);
  private readonly noVotes = new Set<string>();
  private readonly onFault: (description: string) => void;

  /** @param onFault receives a description of each injected fault */
  constructor(seed: number, onFault: (description: string) => void = () => {}) {
    this.cluster = new CommitCluster('two phases', {
      seed,
      network: { latencyMs: [0.1, 20] },
      canCommit: (participant, transaction) => !this.noVotes.has(`${participant} ${transaction}`),
    });
    this.random = this.cluster.nodes.simulation.random;
    this.onFault = onFault;
    for (const transaction of this.payouts) {
      if (this.random.withProbability(0.2)) this.noVotes.add(`${this.random.pick(PARTICIPANTS)} ${transaction}`);
    }
  }

  /** @returns the first unsafe violation, or else the first other one; null if there is none */
  async run(): Promise<Violation | null> {
    const { nodes } = this.cluster;
    await nodes.start();
    for (const transaction of this.payouts) {
      this.cluster.submit(transaction);
      for (let faults = 1 + this.random.integer(2); faults > 0; faults--) await this.injectFault();
      await this.restartSome();
    }
    nodes.heal();
    for (const name of nodes.names) {
      if (!nodes.isRunning(name)) await nodes.simulation.settle(nodes.restart(name));
    }
    await nodes.simulation.runFor(RECOVERY_TIME_MS);
    const violations = [...this.violations()];
    return violations.find(({ isUnsafe }) => isUnsafe) ?? violations[0] ?? null;
  }

  /** Injects a random fault after a short delay, possibly in the middle of a transaction. */
  private async injectFault(): Promise<void> {
    const { nodes } = this.cluster;
    await nodes.simulation.runFor(this.random.integer(80));
    const name = this.random.pick(nodes.names);
    const roll = this.random.integer(5);
    if (roll <= 1 && nodes.isRunning(name)) {
      this.onFault(`${name} loses power`);
      nodes.crash(name);
    } else if (roll === 2) {
      this.onFault(`${name} is partitioned`);
      nodes.partition(name);
    } else if (roll === 3) {
      this.onFault('the network heals');
      nodes.heal();
    }
  }

  /** Restarts each crashed node with probability 0.5. */
  private async restartSome(): Promise<void> {
    const { nodes } = this.cluster;
    await nodes.simulation.runFor(this.random.integer(MAX_PAUSE_MS));
    for (const name of nodes.names) {
      if (nodes.isRunning(name) || this.random.withProbability(0.5)) continue;
      this.onFault(`${name} restarts`);
      await nodes.simulation.settle(nodes.restart(name));
    }
  }

  private *violations(): Generator<Violation> {
    const { nodes } = this.cluster;
    const decided = nodes.persistedBy(COORDINATOR).filter(({ kind }) => kind === 'commit');
    const committed = new Set(decided.map(({ transaction }) => transaction));
    for (const transaction of this.payouts) {
      const isCommitted = committed.has(transaction);
      for (const name of PARTICIPANTS) {
        const times = this.cluster.appliedBy(name).filter((done) => done === transaction).length;
        if (isCommitted && this.noVotes.has(`${name} ${transaction}`)) {
          yield {
            invariant: 'a transaction commits only if every participant can commit it',
            details: `${transaction} was committed although ${name} cannot commit it`,
            isUnsafe: true,
          };
        }
        if (times === (isCommitted ? 1 : 0)) continue;
        const decision = isCommitted ? 'was committed' : 'was not committed';
        const hasAborted = nodes
          .persistedBy(name)
          .some((entry) => entry.kind === 'abort' && entry.transaction === transaction);
        yield {
          invariant: 'a transaction is applied exactly once by every participant, or by none',
          details: `${transaction} ${decision}, but ${name} applied it ${times} times`,
          isUnsafe: times > 0 || hasAborted,
        };
      }
    }
  }
}
