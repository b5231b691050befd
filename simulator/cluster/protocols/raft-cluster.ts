/** A simulated Raft cluster that tracks which values were acknowledged to clients. */

import { type CommitRule, type RaftMessage, RaftServer } from '#33-outlook/raft-server.js';
import { SimulatedNodes } from '#simulator/cluster/protocols/simulated-nodes.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export interface RaftClusterOptions {
  readonly commitRule?: CommitRule;
  readonly seed?: number;
  readonly servers?: number;
  readonly network?: Partial<NetworkConditions>;
}

export class RaftCluster {
  readonly nodes: SimulatedNodes<RaftMessage>;
  readonly servers: readonly string[];
  /** The values acknowledged to clients. */
  readonly confirmed: ReadonlySet<string> = new Set();

  constructor({
    commitRule = 'with an entry of the current term',
    seed = 1,
    servers = 3,
    network = {},
  }: RaftClusterOptions = {}) {
    this.servers = Array.from({ length: servers }, (_, index) => `zoo${index + 1}`);
    const onCommit = (value: string): void => void (this.confirmed as Set<string>).add(value);
    this.nodes = new SimulatedNodes<RaftMessage>({
      seed,
      network,
      factories: Object.fromEntries(
        this.servers.map((name) => [
          name,
          (deps) => new RaftServer(deps, { servers: this.servers, commitRule, onCommit }),
        ]),
      ),
      formatMessage,
    });
  }

  /** Returns null while the server is down. */
  server(name: string): RaftServer | null {
    return this.nodes.node(name) as RaftServer | null;
  }

  /** The acknowledged values that are missing from the log of the leader with the highest term. */
  get lost(): readonly string[] {
    const running = this.servers.map((name) => this.server(name)).filter((server) => server !== null);
    const leader = running
      .filter(({ leaderTerm }) => leaderTerm !== null)
      .sort((a, b) => (b.leaderTerm ?? 0) - (a.leaderTerm ?? 0))[0];
    if (leader === undefined) return [];
    const values = leader.log.map(({ value }) => value);
    return [...this.confirmed].filter((value) => !values.includes(value));
  }
}

function formatMessage(message: RaftMessage): string {
  const name = message.kind.toUpperCase();
  if (message.kind === 'append')
    return `${name} ${message.log.map(({ term, value }) => `${value} (${term})`).join(', ')}`;
  return message.kind === 'appended' ? name : `${name} ${message.term}`;
}
