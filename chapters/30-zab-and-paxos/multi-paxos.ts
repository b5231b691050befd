/**
 * Multi-Paxos: consensus on a log. Each position in the log, a *slot*, is a separate instance of the protocol in
 * `single-decree.ts`. The leader runs phase 1 once for all slots, and then needs one round trip to a majority per
 * value.
 *
 * Slots are decided concurrently and in any order, and only the gap-free prefix of the log is applied. If a new leader
 * finds a slot with no accepted value, nothing can have been chosen there, so it fills the gap with `NO_OP`.
 */
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { AcceptedProposal } from '#30-zab-and-paxos/paxos-messages.js';

export type MultiPaxosMessage =
  | { readonly kind: 'prepare'; readonly ballot: number }
  /** `accepted` holds the latest accepted proposal in each slot. */
  | {
      readonly kind: 'promise';
      readonly ballot: number;
      readonly accepted: readonly (readonly [number, AcceptedProposal])[];
    }
  | { readonly kind: 'accept'; readonly ballot: number; readonly slot: number; readonly value: string }
  | { readonly kind: 'accepted'; readonly ballot: number; readonly slot: number }
  | { readonly kind: 'chosen'; readonly slot: number; readonly value: string };

export type MultiPaxosEntry =
  | { readonly kind: 'promise'; readonly ballot: number }
  | { readonly kind: 'accept'; readonly ballot: number; readonly slot: number; readonly value: string };

/** The value that fills a gap. */
export const NO_OP = 'no-op';

export class MultiPaxos implements ProtocolNode<MultiPaxosMessage> {
  private readonly deps: NodeDependencies<MultiPaxosMessage, MultiPaxosEntry>;
  private readonly servers: readonly string[];
  private promised = 0;
  private readonly accepted = new Map<number, AcceptedProposal>();
  private readonly chosen = new Map<number, string>();
  /** This server's latest ballot, or 0 if it has never campaigned. */
  private ballot = 0;
  private promises = new Map<string, readonly (readonly [number, AcceptedProposal])[]>();
  private isLeading = false;
  private nextSlot = 1;
  /** The slots that this server has proposed in and that are not chosen yet. */
  private readonly proposals = new Map<number, { readonly value: string; readonly votes: Set<string> }>();

  /** @param servers the names of all servers, including this one */
  constructor(deps: NodeDependencies<MultiPaxosMessage, MultiPaxosEntry>, servers: readonly string[]) {
    this.deps = deps;
    this.servers = servers;
    for (const entry of deps.recoveredEntries) {
      this.promised = Math.max(this.promised, entry.ballot);
      if (entry.kind === 'accept') this.accepted.set(entry.slot, { ballot: entry.ballot, value: entry.value });
    }
  }

  get status(): string {
    return `${this.isLeading ? 'leader, ' : ''}log length ${this.log.length}`;
  }

  /** The chosen values that can be applied: the log up to the first gap. */
  get log(): readonly string[] {
    const log: string[] = [];
    for (let slot = 1; this.chosen.has(slot); slot++) log.push(this.chosen.get(slot) as string);
    return log;
  }

  receive(from: string, message: MultiPaxosMessage): void {
    if (message.kind === 'prepare') void this.onPrepare(from, message.ballot);
    else if (message.kind === 'accept') void this.onAccept(from, message);
    else if (message.kind === 'promise') this.onPromise(from, message.ballot, message.accepted);
    else if (message.kind === 'accepted') this.onAccepted(from, message.ballot, message.slot);
    else this.chosen.set(message.slot, message.value);
  }

  /** Starts phase 1 to become the leader. `ballot` must be higher than all earlier ballots. */
  campaign(ballot: number): void {
    this.ballot = ballot;
    this.isLeading = false;
    this.promises = new Map();
    this.broadcast({ kind: 'prepare', ballot });
  }

  /** Proposes a client's value in the next slot, without waiting for earlier slots to be decided. */
  propose(value: string): void {
    if (!this.isLeading) throw new Error(`${this.deps.name} is not the leader`);
    this.proposeInSlot(this.nextSlot++, value);
  }

  private async onPrepare(from: string, ballot: number): Promise<void> {
    if (ballot <= this.promised) return;
    this.promised = ballot;
    await this.deps.persist({ kind: 'promise', ballot });
    this.deps.send(from, { kind: 'promise', ballot, accepted: [...this.accepted] });
  }

  private async onAccept(from: string, { ballot, slot, value }: MultiPaxosMessage & { kind: 'accept' }): Promise<void> {
    if (ballot < this.promised) return;
    this.promised = ballot;
    this.accepted.set(slot, { ballot, value });
    await this.deps.persist({ kind: 'accept', ballot, slot, value });
    this.deps.send(from, { kind: 'accepted', ballot, slot });
  }

  private onPromise(from: string, ballot: number, accepted: readonly (readonly [number, AcceptedProposal])[]): void {
    if (ballot !== this.ballot || this.isLeading) return;
    this.promises.set(from, accepted);
    if (!this.isMajority(this.promises.size)) return;
    this.isLeading = true;
    const latest = new Map<number, AcceptedProposal>();
    for (const [slot, proposal] of [...this.promises.values()].flat()) {
      const current = latest.get(slot);
      if (current === undefined || proposal.ballot > current.ballot) latest.set(slot, proposal);
    }
    const last = [...latest.keys()].reduce((max, slot) => Math.max(max, slot), 0);
    this.nextSlot = last + 1;
    for (let slot = 1; slot <= last; slot++) this.proposeInSlot(slot, latest.get(slot)?.value ?? NO_OP);
  }

  private proposeInSlot(slot: number, value: string): void {
    this.proposals.set(slot, { value, votes: new Set() });
    this.broadcast({ kind: 'accept', ballot: this.ballot, slot, value });
  }

  private onAccepted(from: string, ballot: number, slot: number): void {
    const proposal = this.proposals.get(slot);
    if (ballot !== this.ballot || proposal === undefined) return;
    proposal.votes.add(from);
    if (!this.isMajority(proposal.votes.size)) return;
    this.proposals.delete(slot);
    this.broadcast({ kind: 'chosen', slot, value: proposal.value });
  }

  private isMajority(count: number): boolean {
    return count > this.servers.length / 2;
  }

  private broadcast(message: MultiPaxosMessage): void {
    for (const server of this.servers) this.deps.send(server, message);
  }
}
