/** A simulated cluster of single-decree Paxos servers. */

import type { PaxosMessage } from '#30-zab-and-paxos/paxos-messages.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';
import { type NodeFactory, SimulatedNodes } from '#simulator/cluster/protocols/simulated-nodes.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export interface PaxosClusterOptions {
  readonly seed?: number;
  readonly servers?: number;
  readonly network?: Partial<NetworkConditions>;
}

export class PaxosCluster {
  readonly nodes: SimulatedNodes<PaxosMessage>;
  readonly servers: readonly string[];

  constructor({ seed = 1, servers = 3, network = {} }: PaxosClusterOptions = {}) {
    this.servers = Array.from({ length: servers }, (_, index) => `zoo${index + 1}`);
    const createNode: NodeFactory<PaxosMessage> = (deps) =>
      new SingleDecreePaxos(deps, this.servers, this.nodes.simulation.random);
    this.nodes = new SimulatedNodes<PaxosMessage>({
      seed,
      network,
      factories: Object.fromEntries(this.servers.map((name) => [name, createNode])),
      formatMessage,
    });
  }

  /** Returns null while the server is down. */
  server(name: string): SingleDecreePaxos | null {
    return this.nodes.node(name) as SingleDecreePaxos | null;
  }

  /** The values that running servers have learned. More than one is a safety violation. */
  get chosen(): ReadonlySet<string> {
    const values = this.servers.map((name) => this.server(name)?.chosen ?? null);
    return new Set(values.filter((value) => value !== null));
  }
}

function formatMessage(message: PaxosMessage): string {
  const name = message.kind.toUpperCase();
  if (message.kind === 'chosen') return `${name} ${message.value}`;
  if (message.kind === 'accept') return `${name} ${message.ballot} ${message.value}`;
  if (message.kind === 'promise' && message.accepted !== null) {
    return `${name} ${message.ballot}, accepted ${message.accepted.value} in ${message.accepted.ballot}`;
  }
  return `${name} ${message.ballot}`;
}
