/**
 * The coordinator of two-phase commit, which collects the votes and decides. A transaction is committed at the moment
 * when the commit record reaches the coordinator's disk.
 *
 *     PREPARE → yes, yes, yes → log commit → COMMIT → done, done, done
 *     PREPARE → yes, no                    → ABORT
 *
 * Aborts are not logged (presumed abort). A query about an unknown transaction is answered with `abort`, because a
 * commit would be in the log.
 */
import type { Timer } from '#00-introduction/world.js';
import type { CommitMessage, CoordinatorEntry, Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

/** A participant that has not voted by then counts as voting no. */
export const VOTE_TIMEOUT_MS = 300;
/** How often COMMIT is resent to participants that have not acknowledged it. */
const RESEND_INTERVAL_MS = 500;

interface VoteRound {
  readonly members: readonly string[];
  readonly yesVotes: Set<string>;
  readonly timer: Timer;
}

export class Coordinator implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, CoordinatorEntry>;
  private readonly rounds = new Map<string, VoteRound>();
  /** For each committed transaction, the participants that have not acknowledged it yet. */
  private readonly unacknowledged = new Map<string, Set<string>>();
  private readonly committed = new Set<string>();
  private lastStatus = 'idle';

  constructor(deps: NodeDependencies<CommitMessage, CoordinatorEntry>) {
    this.deps = deps;
    const unfinished = new Map<string, readonly string[]>();
    for (const { kind, transaction, members } of deps.recoveredEntries) {
      this.committed.add(transaction);
      if (kind === 'commit') unfinished.set(transaction, members);
      else unfinished.delete(transaction);
    }
    for (const [transaction, members] of unfinished) this.sendCommit(transaction, members);
  }

  get status(): string {
    return this.lastStatus;
  }

  /** @param participants the nodes that must all commit or all abort */
  begin(transaction: string, participants: readonly string[]): void {
    const members = [this.deps.name, ...participants];
    const timer = this.deps.clock.schedule(VOTE_TIMEOUT_MS, () => this.abort(transaction));
    this.rounds.set(transaction, { members, yesVotes: new Set(), timer });
    this.lastStatus = `collecting votes on ${transaction}`;
    this.broadcast(members, { kind: 'prepare', transaction, members });
  }

  receive(from: string, { kind, transaction }: CommitMessage): void {
    if (kind === 'yes') this.onYes(from, transaction);
    else if (kind === 'no') this.abort(transaction);
    else if (kind === 'done') this.onDone(from, transaction);
    else if (kind === 'ask') this.onDecisionRequest(from, transaction);
  }

  private onYes(from: string, transaction: string): void {
    const round = this.rounds.get(transaction);
    if (round === undefined) return;
    round.yesVotes.add(from);
    if (round.yesVotes.size === round.members.length - 1) void this.commit(transaction, round);
  }

  private async commit(transaction: string, { members, timer }: VoteRound): Promise<void> {
    timer.cancel();
    await this.deps.persist({ kind: 'commit', transaction, members });
    this.rounds.delete(transaction);
    this.committed.add(transaction);
    this.lastStatus = `${transaction}: commit`;
    this.sendCommit(transaction, members);
  }

  private abort(transaction: string): void {
    const round = this.rounds.get(transaction);
    if (round === undefined) return;
    round.timer.cancel();
    this.rounds.delete(transaction);
    this.lastStatus = `${transaction}: abort`;
    this.broadcast(round.members, { kind: 'abort', transaction });
  }

  /** Sends COMMIT repeatedly until every participant has acknowledged it. */
  private sendCommit(transaction: string, members: readonly string[]): void {
    const unacknowledged =
      this.unacknowledged.get(transaction) ?? new Set(members.filter((name) => name !== this.deps.name));
    this.unacknowledged.set(transaction, unacknowledged);
    for (const name of unacknowledged) this.deps.send(name, { kind: 'commit', transaction });
    this.deps.clock.schedule(RESEND_INTERVAL_MS, () => {
      if (this.unacknowledged.has(transaction)) this.sendCommit(transaction, members);
    });
  }

  private onDone(from: string, transaction: string): void {
    const unacknowledged = this.unacknowledged.get(transaction);
    if (!unacknowledged?.delete(from) || unacknowledged.size > 0) return;
    this.unacknowledged.delete(transaction);
    void this.deps.persist({ kind: 'end', transaction, members: [] });
  }

  private onDecisionRequest(from: string, transaction: string): void {
    // There is no decision while the round is still open.
    if (this.rounds.has(transaction)) return;
    const decision: Decision = this.committed.has(transaction) ? 'commit' : 'abort';
    this.deps.send(from, { kind: decision, transaction });
  }

  private broadcast(members: readonly string[], message: CommitMessage): void {
    for (const name of members) if (name !== this.deps.name) this.deps.send(name, message);
  }
}
