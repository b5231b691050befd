/** A simulated Multi-Paxos cluster whose log can be checked against Zab's ordering guarantees from chapter 29. */
import { Buffer } from 'node:buffer';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { MultiPaxos, type MultiPaxosMessage, NO_OP } from '#30-zab-and-paxos/multi-paxos.js';
import { type Violation, ZabChecker } from '#simulator/checkers/zab-checker.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';
import { SimulatedNodes } from '#simulator/cluster/protocols/simulated-nodes.js';

/** Long enough for a value to be chosen. */
const SETTLE_MS = 20;

export class MultiPaxosCluster {
  readonly nodes: SimulatedNodes<MultiPaxosMessage>;
  readonly servers: readonly string[];
  /** Each leader so far, with the values that it proposed, in order. */
  private readonly terms: { readonly leader: string; readonly values: string[] }[] = [];

  constructor(servers = 3) {
    this.servers = Array.from({ length: servers }, (_, index) => `zoo${index + 1}`);
    this.nodes = new SimulatedNodes<MultiPaxosMessage>({
      seed: 1,
      factories: Object.fromEntries(this.servers.map((name) => [name, (deps) => new MultiPaxos(deps, this.servers)])),
      formatMessage: ({ kind, ...rest }) => [kind.toUpperCase(), 'slot' in rest ? rest.slot : ''].join(' ').trimEnd(),
    });
  }

  server(name: string): MultiPaxos {
    return this.nodes.node(name) as MultiPaxos;
  }

  settle(): Promise<void> {
    return this.nodes.simulation.runFor(SETTLE_MS);
  }

  async elect(name: string): Promise<void> {
    this.terms.push({ leader: name, values: [] });
    this.server(name).campaign(this.terms.length);
    await this.settle();
  }

  propose(name: string, value: string): void {
    this.terms.at(-1)?.values.push(value);
    this.server(name).propose(value);
  }

  /** Checks a server's log against Zab's guarantees. Returns null if they hold. */
  findViolation(name: string): Violation | null {
    const checker = new ZabChecker();
    const zxids = new Map<string, Zxid>();
    let previous = zxid(0n);
    for (const [termIndex, { leader, values }] of this.terms.entries()) {
      const server = serverIdOf(leader);
      const epoch = BigInt(termIndex + 1);
      checker.onEvent({ kind: 'leads', server, epoch, last: zxid(0n) });
      for (const [index, value] of values.entries()) {
        const txnZxid = zxid((epoch << 32n) + BigInt(index + 1));
        zxids.set(value, txnZxid);
        checker.onEvent({ kind: 'proposes', server, txn: { zxid: txnZxid, bytes: Buffer.from(value) }, previous });
        previous = txnZxid;
      }
    }
    let last = zxid(0n);
    for (const value of this.server(name).log) {
      const txnZxid = zxids.get(value);
      if (value === NO_OP || txnZxid === undefined) continue;
      checker.onEvent({
        kind: 'logs',
        server: serverIdOf(name),
        txn: { zxid: txnZxid, bytes: Buffer.from(value) },
        previous: last,
      });
      last = txnZxid;
    }
    return checker.violation;
  }
}

const serverIdOf = (name: string): ZabEvent['server'] => BigInt(name.slice('zoo'.length)) as ZabEvent['server'];
