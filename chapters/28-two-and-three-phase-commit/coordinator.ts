/**
 * The one who asks all others whether they can, and decides. Its decision to commit is made in the moment when it is on its disk.
 *
 *     PREPARE → yes, yes, yes → commit on disk → COMMIT → done, done, done
 *     PREPARE → yes, no                        → ABORT
 *
 * An abort is not kept. Who asks about something that this one has never heard of is told `abort`: a coordinator that had decided to
 * commit would know it.
 */
import type { Timer } from '#00-introduction/world.js';
import type { CommitMessage, CoordinatorEntry, Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

/** Who has not answered by then has said no. */
export const VOTE_TIMEOUT_MS = 300;
/** Who has not said that it is done is told again. */
const RESEND_INTERVAL_MS = 500;

interface VoteRound {
  readonly members: readonly string[];
  readonly yesVotes: Set<string>;
  readonly timer: Timer;
}

export class Coordinator implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, CoordinatorEntry>;
  private readonly rounds = new Map<string, VoteRound>();
  /** Committed, and who has not said yet that it is done. */
  private readonly unacknowledged = new Map<string, Set<string>>();
  private readonly committed = new Set<string>();
  private lastStatus = 'asks nobody';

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

  /** @param participants those who have to do the same or nothing */
  begin(transaction: string, participants: readonly string[]): void {
    const members = [this.deps.name, ...participants];
    const timer = this.deps.clock.schedule(VOTE_TIMEOUT_MS, () => this.abort(transaction));
    this.rounds.set(transaction, { members, yesVotes: new Set(), timer });
    this.lastStatus = `asks about ${transaction}`;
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

  /** Again and again, until each has said that it is done. */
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
    // As long as it asks itself, it does not know.
    if (this.rounds.has(transaction)) return;
    const decision: Decision = this.committed.has(transaction) ? 'commit' : 'abort';
    this.deps.send(from, { kind: decision, transaction });
  }

  private broadcast(members: readonly string[], message: CommitMessage): void {
    for (const name of members) if (name !== this.deps.name) this.deps.send(name, message);
  }
}
