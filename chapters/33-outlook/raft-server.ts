/**
 * A minimal Raft server that covers leader changes: which server can be elected, how the followers' logs are repaired,
 * and when an entry is committed. It omits heartbeats, which detect a failed leader, and all optimizations: the leader
 * always sends its entire log.
 *
 *     REQUEST VOTE term 3 → VOTE → APPEND → APPENDED → stored on a majority: committed
 *
 * An entry permanently keeps the term in which it was created. Logs are compared by the term of their last entry, and
 * then by length.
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

/** The persistent state, as records in the server's journal. */
export type RaftPersistentRecord =
  | { readonly kind: 'term'; readonly term: number; readonly vote: string | null }
  | { readonly kind: 'log'; readonly log: readonly RaftLogEntry[] };

/**
 * When an entry from an earlier term is committed. Raft's rule is together with a later entry from the leader's own
 * term. The alternative, as soon as a majority stores it, looks safe but loses acknowledged writes.
 */
export type CommitRule = 'with an entry of the current term' | 'as soon as a majority has it';

export interface RaftOptions {
  /** The names of all servers, including this one. */
  readonly servers: readonly string[];
  readonly commitRule: CommitRule;
  /** Called with each value that this server commits as the leader. It stands in for the reply to the client. */
  readonly onCommit: (value: string) => void;
}

export class RaftServer implements ProtocolNode<RaftMessage> {
  private readonly deps: NodeDependencies<RaftMessage, RaftPersistentRecord>;
  private readonly options: RaftOptions;
  private term = 0;
  /** The candidate that this server voted for in the current term. */
  private vote: string | null = null;
  /** The replicated log, which is persisted on every change. */
  log: readonly RaftLogEntry[] = [];
  /** The length of the log's committed prefix. */
  private committedLength = 0;
  private isLeading = false;
  private readonly votes = new Set<string>();
  /** How many entries of the leader's log each server has stored. */
  private readonly matchLengths = new Map<string, number>();
  /** Serializes the handlers, so that none of them acts on state that is still being persisted. */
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
    const log = this.log.map(({ term, value }) => `${value} (${term})`).join(', ') || 'empty';
    return `${this.isLeading ? `leader in term ${this.term}` : `term ${this.term}`}, log: ${log}`;
  }

  /** The current term if this server is the leader, and null otherwise. */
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

  /** Becomes a candidate, as a real server would after its election timeout. */
  startElection(): void {
    this.enqueue(async () => {
      await this.persistTermAndVote(this.term + 1, this.deps.name);
      this.votes.clear();
      this.broadcast({ kind: 'request vote', term: this.term, ...this.logPosition });
      await this.onVote(this.deps.name);
    });
  }

  /** Appends a client's value to the log. Ignored unless this server is the leader. */
  propose(value: string): void {
    this.enqueue(() => this.appendAsLeader(value));
  }

  private enqueue(task: () => Promise<void> | void): void {
    this.taskQueue = this.taskQueue.then(task);
  }

  /**
   * Votes only for a candidate whose log is at least as up to date. A majority stores each committed entry, so the
   * winner does too.
   */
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
    if (this.options.commitRule === 'with an entry of the current term')
      await this.appendAsLeader(`term ${this.term} begins`);
    else this.replicate();
  }

  private async appendAsLeader(value: string): Promise<void> {
    if (!this.isLeading) return;
    await this.persistLog([...this.log, { term: this.term, value }]);
    this.replicate();
  }

  /** Replaces this server's log with the leader's, discarding any entries that the leader does not have. */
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

  /** Committing an entry also commits all entries before it. */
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
