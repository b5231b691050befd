/**
 * Paxos for a row of decisions: a log. Each place in it, a *slot*, is decided by itself, as in `single-decree.ts`. One server leads: it
 * asks for promises once, for all slots from some point on, and then needs one way to a majority and back for each value.
 *
 * Several slots are decided at the same time, in any order. What takes effect is what stands in the log without a gap. Where a new leader
 * finds a gap, it may put there whatever it likes, as nobody can have chosen anything: it puts `NOTHING`.
 */
import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { Accepted } from '#30-zab-and-paxos/paxos-messages.js';

export type SlotLetter =
  | { readonly kind: 'prepare'; readonly ballot: number }
  /** What was accepted in each slot. */
  | { readonly kind: 'promise'; readonly ballot: number; readonly accepted: readonly (readonly [number, Accepted])[] }
  | { readonly kind: 'accept'; readonly ballot: number; readonly slot: number; readonly value: string }
  | { readonly kind: 'accepted'; readonly ballot: number; readonly slot: number }
  | { readonly kind: 'chosen'; readonly slot: number; readonly value: string };

export type SlotEntry =
  | { readonly kind: 'promise'; readonly ballot: number }
  | { readonly kind: 'accept'; readonly ballot: number; readonly slot: number; readonly value: string };

/** In a slot that has to be filled. */
export const NOTHING = 'nothing';

export class MultiPaxos implements Party<SlotLetter> {
  private readonly place: Surroundings<SlotLetter, SlotEntry>;
  private readonly servers: readonly string[];
  private promised = 0;
  private readonly accepted = new Map<number, Accepted>();
  private readonly chosen = new Map<number, string>();
  /** Its own ballot; 0 when it does not lead. */
  private ballot = 0;
  private promises = new Map<string, readonly (readonly [number, Accepted])[]>();
  private isLeading = false;
  private nextSlot = 1;
  private readonly votes = new Map<number, Set<string>>();

  /** @param servers the names of all, this one included */
  constructor(place: Surroundings<SlotLetter, SlotEntry>, servers: readonly string[]) {
    this.place = place;
    this.servers = servers;
    for (const entry of place.kept) {
      this.promised = Math.max(this.promised, entry.ballot);
      if (entry.kind === 'accept') this.accepted.set(entry.slot, { ballot: entry.ballot, value: entry.value });
    }
  }

  get doing(): string {
    return `${this.isLeading ? 'leads, and has' : 'has'} ${this.log.length} in its log`;
  }

  /** What takes effect here: all up to the first gap. */
  get log(): readonly string[] {
    const log: string[] = [];
    for (let slot = 1; this.chosen.has(slot); slot++) log.push(this.chosen.get(slot) as string);
    return log;
  }

  receive(from: string, letter: SlotLetter): void {
    if (letter.kind === 'prepare') void this.prepare(from, letter.ballot);
    else if (letter.kind === 'accept') void this.accept(from, letter);
    else if (letter.kind === 'promise') this.hearPromise(from, letter.ballot, letter.accepted);
    else if (letter.kind === 'accepted') this.hearAccepted(from, letter.ballot, letter.slot);
    else this.chosen.set(letter.slot, letter.value);
  }

  /** Wants to lead, with a ballot that is later than all others. */
  lead(ballot: number): void {
    this.ballot = ballot;
    this.isLeading = false;
    this.promises = new Map();
    this.toAll({ kind: 'prepare', ballot });
  }

  /** A client wants this in the log. It does not wait for what was proposed before. */
  propose(value: string): void {
    if (!this.isLeading) throw new Error(`${this.place.name} does not lead`);
    this.fill(this.nextSlot++, value);
  }

  private async prepare(from: string, ballot: number): Promise<void> {
    if (ballot <= this.promised) return;
    this.promised = ballot;
    await this.place.keep({ kind: 'promise', ballot });
    this.place.send(from, { kind: 'promise', ballot, accepted: [...this.accepted] });
  }

  private async accept(from: string, { ballot, slot, value }: SlotLetter & { kind: 'accept' }): Promise<void> {
    if (ballot < this.promised) return;
    this.promised = ballot;
    this.accepted.set(slot, { ballot, value });
    await this.place.keep({ kind: 'accept', ballot, slot, value });
    this.place.send(from, { kind: 'accepted', ballot, slot });
  }

  private hearPromise(from: string, ballot: number, accepted: readonly (readonly [number, Accepted])[]): void {
    if (ballot !== this.ballot || this.isLeading) return;
    this.promises.set(from, accepted);
    if (!this.isMajority(this.promises.size)) return;
    this.isLeading = true;
    const latest = new Map<number, Accepted>();
    for (const [slot, each] of [...this.promises.values()].flat()) {
      const known = latest.get(slot);
      if (known === undefined || each.ballot > known.ballot) latest.set(slot, each);
    }
    const last = Math.max(0, ...latest.keys());
    this.nextSlot = last + 1;
    for (let slot = 1; slot <= last; slot++) this.fill(slot, latest.get(slot)?.value ?? NOTHING);
  }

  private fill(slot: number, value: string): void {
    this.votes.set(slot, new Set());
    this.toAll({ kind: 'accept', ballot: this.ballot, slot, value });
  }

  private hearAccepted(from: string, ballot: number, slot: number): void {
    const votes = this.votes.get(slot);
    if (ballot !== this.ballot || votes === undefined) return;
    votes.add(from);
    const value = this.accepted.get(slot)?.value;
    if (!this.isMajority(votes.size) || value === undefined) return;
    this.votes.delete(slot);
    this.toAll({ kind: 'chosen', slot, value });
  }

  private isMajority(count: number): boolean {
    return count > this.servers.length / 2;
  }

  private toAll(letter: SlotLetter): void {
    for (const server of this.servers) this.place.send(server, letter);
  }
}
