/** Servers that keep one log by Multi-Paxos, and what the checker of chapter 29 has to say about the order in it. */
import { Buffer } from 'node:buffer';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { SimulatedParties } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import { type Breach, ZabChecker } from '#29-zab/simulation/zab-checker.js';
import type { ZabEvent } from '#29-zab/simulation/zab-event.js';
import { MultiPaxos, NOTHING, type SlotLetter } from '#30-zab-and-paxos/multi-paxos.js';

/** Long enough for a value to be chosen. */
const A_MOMENT_MS = 20;

export class LogTrial {
  readonly parties: SimulatedParties<SlotLetter>;
  readonly servers: readonly string[];
  /** Who has led, and what each has proposed, in its order. */
  private readonly reigns: { readonly leader: string; readonly values: string[] }[] = [];

  constructor(servers = 3) {
    this.servers = Array.from({ length: servers }, (_, index) => `zoo${index + 1}`);
    this.parties = new SimulatedParties<SlotLetter>({
      seed: 1,
      cast: Object.fromEntries(this.servers.map((name) => [name, (place) => new MultiPaxos(place, this.servers)])),
      textOf: ({ kind, ...rest }) => [kind.toUpperCase(), 'slot' in rest ? rest.slot : ''].join(' ').trimEnd(),
    });
  }

  server(name: string): MultiPaxos {
    return this.parties.party(name) as MultiPaxos;
  }

  moment(): Promise<void> {
    return this.parties.simulation.runFor(A_MOMENT_MS);
  }

  async lead(name: string): Promise<void> {
    this.reigns.push({ leader: name, values: [] });
    this.server(name).lead(this.reigns.length);
    await this.moment();
  }

  propose(name: string, value: string): void {
    this.reigns.at(-1)?.values.push(value);
    this.server(name).propose(value);
  }

  /** Whether the log of a server has what ZAB promises about one; null: it has. */
  breachIn(name: string): Breach | null {
    const checker = new ZabChecker();
    const zxids = new Map<string, Zxid>();
    let previous = zxid(0n);
    for (const [before, { leader, values }] of this.reigns.entries()) {
      const server = numberOf(leader);
      const epoch = BigInt(before + 1);
      checker.note({ kind: 'leads', server, epoch, last: zxid(0n) });
      for (const [index, value] of values.entries()) {
        const number = zxid((epoch << 32n) + BigInt(index + 1));
        zxids.set(value, number);
        checker.note({ kind: 'proposes', server, txn: { zxid: number, bytes: Buffer.from(value) }, previous });
        previous = number;
      }
    }
    let last = zxid(0n);
    for (const value of this.server(name).log) {
      const number = zxids.get(value);
      if (value === NOTHING || number === undefined) continue;
      checker.note({
        kind: 'logs',
        server: numberOf(name),
        txn: { zxid: number, bytes: Buffer.from(value) },
        previous: last,
      });
      last = number;
    }
    return checker.breach;
  }
}

const numberOf = (name: string): ZabEvent['server'] => BigInt(name.slice('zoo'.length)) as ZabEvent['server'];
