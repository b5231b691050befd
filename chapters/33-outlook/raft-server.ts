/**
 * A server that keeps a log by Raft, as far as a new leader is concerned: who may be elected, what becomes of the others' logs, and from when
 * on an entry counts. Left out are the heartbeats, by which the others notice that a leader is gone, and everything that only saves letters:
 * a leader sends its whole log each time.
 *
 *     REQUEST VOTE term 3 → VOTE → APPEND → APPENDED → a majority has it: committed
 *
 * An entry remembers the term in which it was made, for ever. Logs are compared by the term of their last entry, and then by their length.
 */
import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';

export interface RaftLogEntry {
  readonly term: number;
  readonly value: string;
}

export type RaftLetter =
  | { readonly kind: 'request vote'; readonly term: number; readonly lastTerm: number; readonly length: number }
  | { readonly kind: 'vote'; readonly term: number }
  | {
      readonly kind: 'append';
      readonly term: number;
      readonly log: readonly RaftLogEntry[];
      readonly committed: number;
    }
  | { readonly kind: 'appended'; readonly term: number; readonly length: number };

/** What it keeps on its disk. */
export type RaftEntry =
  | { readonly kind: 'term'; readonly term: number; readonly vote: string | null }
  | { readonly kind: 'log'; readonly log: readonly RaftLogEntry[] };

/**
 * When an entry of an earlier term counts: when one of the leader's own term behind it does, as Raft has it; or as soon as a majority has
 * it, which sounds right and loses data.
 */
export type OlderEntries = 'with one of the new term' | 'as soon as a majority has it';

export interface RaftOptions {
  /** The names of all, this one included. */
  readonly servers: readonly string[];
  readonly olderEntries: OlderEntries;
  /** Is told what a client is told: that this is done. */
  readonly confirm: (value: string) => void;
}

export class RaftServer implements Party<RaftLetter> {
  private readonly place: Surroundings<RaftLetter, RaftEntry>;
  private readonly options: RaftOptions;
  private term = 0;
  /** For whom it has voted in this term. */
  private vote: string | null = null;
  /** What it has on its disk. */
  log: readonly RaftLogEntry[] = [];
  /** So many of them are certain to stay. */
  private committedLength = 0;
  private isLeading = false;
  private readonly votes = new Set<string>();
  /** How much of the leader's log each server has. */
  private readonly lengths = new Map<string, number>();
  /** Settles when it has done everything so far. One thing comes after the other: what it is writing is not on its disk yet. */
  private done: Promise<void> = Promise.resolve();

  constructor(place: Surroundings<RaftLetter, RaftEntry>, options: RaftOptions) {
    this.place = place;
    this.options = options;
    for (const entry of place.kept) {
      if (entry.kind === 'log') this.log = entry.log;
      else Object.assign(this, { term: entry.term, vote: entry.vote });
    }
  }

  get doing(): string {
    const log = this.log.map(({ term, value }) => `${value} (${term})`).join(', ') || 'nothing';
    return `${this.isLeading ? `leads in term ${this.term}` : `is in term ${this.term}`}, has ${log}`;
  }

  /** The term in which it leads; null: it does not. */
  get leads(): number | null {
    return this.isLeading ? this.term : null;
  }

  receive(from: string, letter: RaftLetter): void {
    this.next(() => {
      if (letter.kind === 'request vote') return this.hearCandidate(from, letter);
      if (letter.kind === 'append') return this.append(from, letter);
      if (letter.term !== this.term) return;
      return letter.kind === 'vote' ? this.hearVote(from) : this.hearAppended(from, letter.length);
    });
  }

  /** It has heard of no leader for a while, and wants to be one. */
  stand(): void {
    this.next(async () => {
      await this.enter(this.term + 1, this.place.name);
      this.votes.clear();
      this.toOthers({ kind: 'request vote', term: this.term, ...this.end });
      await this.hearVote(this.place.name);
    });
  }

  /** A client wants this in the log. Who does not lead does not hear it. */
  propose(value: string): void {
    this.next(() => this.write(value));
  }

  private next(work: () => Promise<void> | void): void {
    this.done = this.done.then(work);
  }

  /** Who has less than this server is not elected by it: what was committed is in the log of a majority, and so it is in the winner's. */
  private async hearCandidate(from: string, candidate: RaftLetter & { kind: 'request vote' }): Promise<void> {
    if (candidate.term < this.term) return;
    const { lastTerm, length } = this.end;
    const hasAll = candidate.lastTerm > lastTerm || (candidate.lastTerm === lastTerm && candidate.length >= length);
    const vote = candidate.term > this.term ? null : this.vote;
    await this.enter(candidate.term, vote === null && hasAll ? from : vote);
    if (this.term === candidate.term && this.vote === from) this.place.send(from, { kind: 'vote', term: this.term });
  }

  private async hearVote(from: string): Promise<void> {
    this.votes.add(from);
    if (this.isLeading || !this.isMajority(this.votes.size)) return;
    this.isLeading = true;
    this.lengths.clear();
    if (this.options.olderEntries === 'with one of the new term') await this.write(`term ${this.term} begins`);
    else this.replicate();
  }

  private async write(value: string): Promise<void> {
    if (!this.isLeading) return;
    await this.keepLog([...this.log, { term: this.term, value }]);
    this.replicate();
  }

  /** What this server has and the leader has not, it has to forget. */
  private async append(from: string, { term, log, committed }: RaftLetter & { kind: 'append' }): Promise<void> {
    if (term < this.term) return;
    if (term > this.term) await this.enter(term, null);
    await this.keepLog(log);
    this.committedLength = Math.max(this.committedLength, committed);
    this.place.send(from, { kind: 'appended', term, length: log.length });
  }

  private hearAppended(from: string, length: number): void {
    if (!this.isLeading) return;
    this.lengths.set(from, length);
    this.commit();
  }

  /** The last entry that counts takes all before it along. */
  private commit(): void {
    const countsOlder = this.options.olderEntries === 'as soon as a majority has it';
    const last = this.log.findLastIndex(({ term }, index) => {
      const having = [...this.lengths.values()].filter((length) => length > index);
      return this.isMajority(having.length) && (term === this.term || countsOlder);
    });
    for (const { value } of this.log.slice(this.committedLength, last + 1)) this.options.confirm(value);
    this.committedLength = Math.max(this.committedLength, last + 1);
  }

  private replicate(): void {
    this.lengths.set(this.place.name, this.log.length);
    this.toOthers({ kind: 'append', term: this.term, log: this.log, committed: this.committedLength });
  }

  private get end(): { readonly lastTerm: number; readonly length: number } {
    return { lastTerm: this.log.at(-1)?.term ?? 0, length: this.log.length };
  }

  private async enter(term: number, vote: string | null): Promise<void> {
    if (term > this.term) this.isLeading = false;
    if (term === this.term && vote === this.vote) return;
    this.term = term;
    this.vote = vote;
    await this.place.keep({ kind: 'term', term, vote });
  }

  private async keepLog(log: readonly RaftLogEntry[]): Promise<void> {
    this.log = log;
    await this.place.keep({ kind: 'log', log });
  }

  private isMajority(count: number): boolean {
    return count > this.options.servers.length / 2;
  }

  private toOthers(letter: RaftLetter): void {
    for (const server of this.options.servers) if (server !== this.place.name) this.place.send(server, letter);
  }
}
