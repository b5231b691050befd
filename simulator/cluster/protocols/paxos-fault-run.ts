/**
 * A randomized run of Paxos with competing proposers, crashes and network partitions. It checks that only one value is
 * ever learned (agreement), that it was proposed (validity), and that all servers learn it once the faults are healed.
 */

import { PaxosCluster } from '#simulator/cluster/protocols/paxos-cluster.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const ROUNDS = 12;
const MAX_PAUSE_MS = 60;
const RECOVERY_TIME_MS = 5000;

export class PaxosFaultRun {
  readonly cluster: PaxosCluster;
  private readonly random: SeededRandom;
  private readonly onAction: (description: string) => void;
  private readonly chosenValues = new Set<string>();
  private proposalCount = 0;

  /**
   * @param onAction receives a description of each proposal and fault
   * @param servers default: 3 or 5, depending on the seed
   */
  constructor(
    seed: number,
    onAction: (description: string) => void = () => {},
    servers: number = seed % 2 === 0 ? 3 : 5,
  ) {
    this.cluster = new PaxosCluster({ seed, servers, network: { latencyMs: [0.1, 15] } });
    this.random = this.cluster.nodes.simulation.random;
    this.onAction = onAction;
  }

  /** @returns a description of the first violation, or null if there is none */
  async run(): Promise<string | null> {
    const { nodes, servers } = this.cluster;
    await nodes.start();
    for (let round = 0; round < ROUNDS; round++) {
      await this.randomAction(this.random.pick(servers));
      await nodes.simulation.runFor(this.random.integer(MAX_PAUSE_MS));
      for (const value of this.cluster.chosen) this.chosenValues.add(value);
      if (this.hasConflict) return this.formatConflict();
    }
    nodes.heal();
    for (const name of servers) if (!nodes.isRunning(name)) await nodes.simulation.settle(nodes.restart(name));
    // The chosen value is not persisted, so a restarted server relearns it by making a proposal.
    for (const name of servers) if (this.cluster.server(name)?.chosen === null) this.propose(name);
    await nodes.simulation.runFor(RECOVERY_TIME_MS);
    for (const value of this.cluster.chosen) this.chosenValues.add(value);
    if (this.hasConflict) return this.formatConflict();
    const undecided = servers.filter((name) => this.cluster.server(name)?.chosen === null);
    if (undecided.length > 0)
      return `all servers are up, but ${undecided.join(' and ')} did not learn the chosen value`;
    const [value = ''] = this.chosenValues;
    return /^wish \d+$/.test(value) ? null : `"${value}" was chosen but never proposed`;
  }

  /** Whether two values have been learned. */
  get hasConflict(): boolean {
    return this.chosenValues.size > 1;
  }

  private formatConflict(): string {
    return `two values were chosen: ${[...this.chosenValues].join(' and ')}`;
  }

  private async randomAction(name: string): Promise<void> {
    const { nodes } = this.cluster;
    const roll = this.random.integer(6);
    if (!nodes.isRunning(name)) {
      this.onAction(`${name} restarts`);
      await nodes.simulation.settle(nodes.restart(name));
    } else if (roll <= 2) this.propose(name);
    else if (roll === 3) {
      this.onAction(`${name} loses power`);
      nodes.crash(name);
    } else if (roll === 4) {
      const side = this.cluster.servers.filter((other) => other === name || this.random.withProbability(0.4));
      this.onAction(`a partition isolates ${side.join(' and ')}`);
      nodes.partition(...side);
    } else {
      this.onAction('the network heals');
      nodes.heal();
    }
  }

  private propose(name: string): void {
    const value = `wish ${++this.proposalCount}`;
    this.onAction(`${name} proposes ${value}`);
    this.cluster.server(name)?.propose(value);
  }
}
