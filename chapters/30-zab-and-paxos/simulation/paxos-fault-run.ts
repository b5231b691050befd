/**
 * Servers that all want to decide, while machines die and the network is cut. Whatever happens, only one value may ever be known as
 * chosen, and it is one that somebody has proposed.
 */

import { PaxosTrial } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const ROUNDS = 12;
const MOST_PAUSE_MS = 60;
const IN_THE_END_MS = 5000;

export class Quarrel {
  readonly trial: PaxosTrial;
  private readonly random: SeededRandom;
  private readonly did: (what: string) => void;
  private readonly known = new Set<string>();
  private wishes = 0;

  /** @param did is told what happens */
  constructor(seed: number, did: (what: string) => void = () => {}) {
    this.trial = new PaxosTrial({ seed, servers: seed % 2 === 0 ? 3 : 5, network: { latencyMs: [0.1, 15] } });
    this.random = this.trial.parties.simulation.random;
    this.did = did;
  }

  /** @returns what should not have happened; null when all is well */
  async run(): Promise<string | null> {
    const { parties, servers } = this.trial;
    await parties.start();
    for (let round = 0; round < ROUNDS; round++) {
      await this.act(servers[this.random.integer(servers.length)] as string);
      await parties.simulation.runFor(this.random.integer(MOST_PAUSE_MS));
      for (const value of this.trial.chosen) this.known.add(value);
      if (this.known.size > 1) return this.contradiction();
    }
    parties.heal();
    for (const name of servers) if (!parties.isRunning(name)) await parties.simulation.settle(parties.restart(name));
    // Who has forgotten what was chosen finds it out by asking for something else.
    for (const name of servers) if (this.trial.server(name)?.chosen === null) this.propose(name);
    await parties.simulation.runFor(IN_THE_END_MS);
    for (const value of this.trial.chosen) this.known.add(value);
    if (this.known.size > 1) return this.contradiction();
    const clueless = servers.filter((name) => this.trial.server(name)?.chosen === null);
    if (clueless.length > 0) return `all are there, and ${clueless.join(' and ')} can’t find out what was chosen`;
    const [value = ''] = this.known;
    return /^wish \d+$/.test(value) ? null : `"${value}" was chosen, which nobody has proposed`;
  }

  private contradiction(): string {
    return `both were chosen: ${[...this.known].join(' and ')}`;
  }

  private async act(name: string): Promise<void> {
    const { parties } = this.trial;
    const what = this.random.integer(6);
    if (!parties.isRunning(name)) {
      this.did(`${name} starts again`);
      await parties.simulation.settle(parties.restart(name));
    } else if (what <= 2) this.propose(name);
    else if (what === 3) {
      this.did(`${name} loses its power`);
      parties.crash(name);
    } else if (what === 4) {
      const side = this.trial.servers.filter((other) => other === name || this.random.chance(0.4));
      this.did(`${side.join(' and ')} are cut off from the others`);
      parties.cutOff(...side);
    } else {
      this.did('the network is whole again');
      parties.heal();
    }
  }

  private propose(name: string): void {
    const wish = `wish ${++this.wishes}`;
    this.did(`${name} proposes ${wish}`);
    this.trial.server(name)?.propose(wish);
  }
}
