/** Servers that keep a log by Raft, and what their clients were told. */

import { SimulatedParties } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import { type OlderEntries, type RaftLetter, RaftServer } from '#33-outlook/raft-server.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export interface RaftTrialOptions {
  readonly olderEntries?: OlderEntries;
  readonly seed?: number;
  readonly servers?: number;
  readonly network?: Partial<NetworkConditions>;
}

export class RaftTrial {
  readonly parties: SimulatedParties<RaftLetter>;
  readonly servers: readonly string[];
  /** What clients were told is done. */
  readonly confirmed: ReadonlySet<string> = new Set();

  constructor({
    olderEntries = 'with one of the new term',
    seed = 1,
    servers = 3,
    network = {},
  }: RaftTrialOptions = {}) {
    this.servers = Array.from({ length: servers }, (_, index) => `zoo${index + 1}`);
    const confirm = (value: string): void => void (this.confirmed as Set<string>).add(value);
    this.parties = new SimulatedParties<RaftLetter>({
      seed,
      network,
      cast: Object.fromEntries(
        this.servers.map((name) => [
          name,
          (place) => new RaftServer(place, { servers: this.servers, olderEntries, confirm }),
        ]),
      ),
      textOf,
    });
  }

  /** Null while it is dead. */
  server(name: string): RaftServer | null {
    return this.parties.party(name) as RaftServer | null;
  }

  /** What was confirmed, and is not in the log of the server that leads in the latest term. */
  get lost(): readonly string[] {
    const running = this.servers.map((name) => this.server(name)).filter((server) => server !== null);
    const leader = running.filter(({ leads }) => leads !== null).sort((a, b) => (b.leads ?? 0) - (a.leads ?? 0))[0];
    if (leader === undefined) return [];
    const values = leader.log.map(({ value }) => value);
    return [...this.confirmed].filter((value) => !values.includes(value));
  }
}

function textOf(letter: RaftLetter): string {
  const name = letter.kind.toUpperCase();
  if (letter.kind === 'append')
    return `${name} ${letter.log.map(({ term, value }) => `${value} (${term})`).join(', ')}`;
  return letter.kind === 'appended' ? name : `${name} ${letter.term}`;
}
