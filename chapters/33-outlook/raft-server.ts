/**
 * A server that keeps a log by Raft, as far as a new leader is concerned: who may be elected, what becomes of the others' logs, and from when
 * on an entry counts. Left out are the heartbeats, by which the others notice that a leader is gone, and everything that only saves letters:
 * a leader sends its whole log each time.
 *
 *     REQUEST VOTE term 3 → VOTE → APPEND → APPENDED → a majority has it: committed
 *
 * An entry remembers the term in which it was made, for ever. Logs are compared by the term of their last entry, and then by their length.
 */
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

export interface RaftLogEntry {
  readonly term: number;
  readonly value: string;
}

export type RaftMessage =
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
export type RaftPersistentRecord =
  | { readonly kind: 'term'; readonly term: number; readonly vote: string | null }
  | { readonly kind: 'log'; readonly log: readonly RaftLogEntry[] };

/**
 * When an entry of an earlier term counts: when one of the leader's own term behind it does, as Raft has it; or as soon as a majority has
 * it, which sounds right and loses data.
 */
export type CommitRule = 'with one of the new term' | 'as soon as a majority has it';

export interface RaftOptions {
  /** The names of all, this one included. */
  readonly servers: readonly string[];
  readonly commitRule: CommitRule;
  /** Is told what a client is told: that this is done. */
  readonly onCommit: (value: string) => void;
}

export class RaftServer implements ProtocolNode<RaftMessage> {
  private readonly deps: NodeDependencies<RaftMessage, RaftPersistentRecord>;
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
  private readonly matchLengths = new Map<string, number>();
  /** Settles when it has done everything so far. One thing comes after the other: what it is writing is not on its disk yet. */
  private taskQueue: Promise<void> = Promise.resolve();

  constructor(deps: NodeDependencies<RaftMessage, RaftPersistentRecord>, options: RaftOptions) {
    this.deps = deps;
    this.options = options;
    for (const entry of deps.recoveredEntries) {
      if (entry.kind === 'log') this.log = entry.log;
      else Object.assign(this, { term: entry.term, vote: entry.vote });
    }
  }

  get status(): string {
    const log = this.log.map(({ term, value }) => `${value} (${term})`).join(', ') || 'nothing';
    return `${this.isLeading ? `leads in term ${this.term}` : `is in term ${this.term}`}, has ${log}`;
  }

  /** The term in which it leads; null: it does not. */
  get leaderTerm(): number | null {
    return this.isLeading ? this.term : null;
  }

  receive(from: string, message: RaftMessage): void {
    this.enqueue(() => {
      if (message.kind === 'request vote') return this.onRequestVote(from, message);
      if (message.kind === 'append') return this.onAppendEntries(from, message);
      if (message.term !== this.term) return;
      return message.kind === 'vote' ? this.onVote(from) : this.onAppendReply(from, message.length);
    });
  }

  /** It has heard of no leader for a while, and wants to be one. */
  startElection(): void {
    this.enqueue(async () => {
      await this.persistTermAndVote(this.term + 1, this.deps.name);
      this.votes.clear();
      this.broadcast({ kind: 'request vote', term: this.term, ...this.logPosition });
      await this.onVote(this.deps.name);
    });
  }

  /** A client wants this in the log. Who does not lead does not hear it. */
  propose(value: string): void {
    this.enqueue(() => this.appendAsLeader(value));
  }

  private enqueue(task: () => Promise<void> | void): void {
    this.taskQueue = this.taskQueue.then(task);
  }

  /** Who has less than this server is not elected by it: what was committed is in the log of a majority, and so it is in the winner's. */
  private async onRequestVote(from: string, candidate: RaftMessage & { kind: 'request vote' }): Promise<void> {
    if (candidate.term < this.term) return;
    const { lastTerm, length } = this.logPosition;
    const isUpToDate = candidate.lastTerm > lastTerm || (candidate.lastTerm === lastTerm && candidate.length >= length);
    const vote = candidate.term > this.term ? null : this.vote;
    await this.persistTermAndVote(candidate.term, vote === null && isUpToDate ? from : vote);
    if (this.term === candidate.term && this.vote === from) this.deps.send(from, { kind: 'vote', term: this.term });
  }

  private async onVote(from: string): Promise<void> {
    this.votes.add(from);
    if (this.isLeading || !this.isMajority(this.votes.size)) return;
    this.isLeading = true;
    this.matchLengths.clear();
    if (this.options.commitRule === 'with one of the new term') await this.appendAsLeader(`term ${this.term} begins`);
    else this.replicate();
  }

  private async appendAsLeader(value: string): Promise<void> {
    if (!this.isLeading) return;
    await this.persistLog([...this.log, { term: this.term, value }]);
    this.replicate();
  }

  /** What this server has and the leader has not, it has to forget. */
  private async onAppendEntries(
    from: string,
    { term, log, committed }: RaftMessage & { kind: 'append' },
  ): Promise<void> {
    if (term < this.term) return;
    if (term > this.term) await this.persistTermAndVote(term, null);
    await this.persistLog(log);
    this.committedLength = Math.max(this.committedLength, committed);
    this.deps.send(from, { kind: 'appended', term, length: log.length });
  }

  private onAppendReply(from: string, length: number): void {
    if (!this.isLeading) return;
    this.matchLengths.set(from, length);
    this.advanceCommitIndex();
  }

  /** The last entry that counts takes all before it along. */
  private advanceCommitIndex(): void {
    const commitsOlderTerms = this.options.commitRule === 'as soon as a majority has it';
    const last = this.log.findLastIndex(({ term }, index) => {
      const replicas = [...this.matchLengths.values()].filter((length) => length > index);
      return this.isMajority(replicas.length) && (term === this.term || commitsOlderTerms);
    });
    for (const { value } of this.log.slice(this.committedLength, last + 1)) this.options.onCommit(value);
    this.committedLength = Math.max(this.committedLength, last + 1);
  }

  private replicate(): void {
    this.matchLengths.set(this.deps.name, this.log.length);
    this.broadcast({ kind: 'append', term: this.term, log: this.log, committed: this.committedLength });
  }

  private get logPosition(): { readonly lastTerm: number; readonly length: number } {
    return { lastTerm: this.log.at(-1)?.term ?? 0, length: this.log.length };
  }

  private async persistTermAndVote(term: number, vote: string | null): Promise<void> {
    if (term > this.term) this.isLeading = false;
    if (term === this.term && vote === this.vote) return;
    this.term = term;
    this.vote = vote;
    await this.deps.persist({ kind: 'term', term, vote });
  }

  private async persistLog(log: readonly RaftLogEntry[]): Promise<void> {
    this.log = log;
    await this.deps.persist({ kind: 'log', log });
  }

  private isMajority(count: number): boolean {
    return count > this.options.servers.length / 2;
  }

  private broadcast(message: RaftMessage): void {
    for (const server of this.options.servers) if (server !== this.deps.name) this.deps.send(server, message);
  }
}
