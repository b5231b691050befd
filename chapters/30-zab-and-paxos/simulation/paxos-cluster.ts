/** Servers that have to choose one value, each of which wants another one. */

import { type MakeParty, SimulatedParties } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import type { PaxosLetter } from '#30-zab-and-paxos/paxos-messages.js';
import { SingleDecree } from '#30-zab-and-paxos/single-decree.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export interface PaxosTrialOptions {
  readonly seed?: number;
  readonly servers?: number;
  readonly network?: Partial<NetworkConditions>;
}

export class PaxosTrial {
  readonly parties: SimulatedParties<PaxosLetter>;
  readonly servers: readonly string[];

  constructor({ seed = 1, servers = 3, network = {} }: PaxosTrialOptions = {}) {
    this.servers = Array.from({ length: servers }, (_, index) => `zoo${index + 1}`);
    const make: MakeParty<PaxosLetter> = (place) =>
      new SingleDecree(place, this.servers, this.parties.simulation.random);
    this.parties = new SimulatedParties<PaxosLetter>({
      seed,
      network,
      cast: Object.fromEntries(this.servers.map((name) => [name, make])),
      textOf,
    });
  }

  /** Null while it is dead. */
  server(name: string): SingleDecree | null {
    return this.parties.party(name) as SingleDecree | null;
  }

  /** What they know to be chosen; more than one value is a breach. */
  get chosen(): ReadonlySet<string> {
    const known = this.servers.map((name) => this.server(name)?.chosen ?? null);
    return new Set(known.filter((value) => value !== null));
  }
}

function textOf(letter: PaxosLetter): string {
  const name = letter.kind.toUpperCase();
  if (letter.kind === 'chosen') return `${name} ${letter.value}`;
  if (letter.kind === 'accept') return `${name} ${letter.ballot} ${letter.value}`;
  if (letter.kind === 'promise' && letter.accepted !== null) {
    return `${name} ${letter.ballot}, has ${letter.accepted.value} of ${letter.accepted.ballot}`;
  }
  return `${name} ${letter.ballot}`;
}
