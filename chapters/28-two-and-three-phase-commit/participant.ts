/**
 * One of those who have to do the same or nothing, in two-phase commit. It says whether it can, and does what is decided.
 *
 *     nothing  →  promised  →  commit
 *                           →  abort
 *
 * Whoever has promised is bound. It can't do it yet, since another may have said no; and it can't forget it, since all others may
 * have done it. Until it hears what was decided it waits, however long that takes.
 */
import type { CommitMessage, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

/** What it does when all have agreed. */
export interface Resource {
  canCommit(transaction: string): boolean;
  apply(transaction: string): void;
}

/** Who has promised asks the others as often as this. */
export const DECISION_REQUEST_INTERVAL_MS = 500;

export class Participant implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, ParticipantEntry>;
  private readonly resource: Resource;
  /** What became of each transaction that it has heard of, as it is on the disk. */
  private readonly states = new Map<string, 'promised' | Decision>();

  constructor(deps: NodeDependencies<CommitMessage, ParticipantEntry>, resource: Resource) {
    this.deps = deps;
    this.resource = resource;
  }

  get status(): string {
    const last = [...this.states].at(-1);
    if (last === undefined) return 'has heard nothing';
    const [transaction, state] = last;
    return state === 'promised' ? `has promised ${transaction}, and waits` : `${transaction}: ${state}`;
  }

  receive(from: string, message: CommitMessage): void {
    const { transaction } = message;
    if (message.kind === 'prepare') void this.onPrepare(from, transaction, message.members);
    else if (message.kind === 'commit' || message.kind === 'abort')
      void this.onDecision(from, transaction, message.kind);
    else if (message.kind === 'ask') void this.onDecisionRequest(from, transaction);
  }

  /**
   * It is decided. It keeps the decision, and only then does its part, if it is a commit. Then it says `done`, to whoever has told it.
   * It may be told several times, and by several others, also while it still writes: the work is done once.
   * @lab 28.1
   */
  async onDecision(from: string, transaction: string, decision: Decision): Promise<void> {
    if (!this.isDecided(transaction)) {
      await this.deps.persist({ kind: decision, transaction });
      if (!this.isDecided(transaction)) {
        this.states.set(transaction, decision);
        if (decision === 'commit') this.resource.apply(transaction);
      }
    }
    this.deps.send(from, { kind: 'done', transaction });
  }

  /** Whether it knows what was decided. */
  private isDecided(transaction: string): boolean {
    const state = this.states.get(transaction);
    return state === 'commit' || state === 'abort';
  }

  /**
   * It has promised. As long as it does not know what was decided, it asks everybody else, each time when `DECISION_REQUEST_INTERVAL_MS` have passed:
   * the coordinator may be gone, and have told one of them before.
   * @param members everybody who has a part in it: the coordinator, and those who are asked
   * @lab 28.2
   */
  awaitDecision(transaction: string, members: readonly string[]): void {
    this.deps.clock.schedule(DECISION_REQUEST_INTERVAL_MS, () => {
      if (this.isDecided(transaction)) return;
      for (const other of members) if (other !== this.deps.name) this.deps.send(other, { kind: 'ask', transaction });
      this.awaitDecision(transaction, members);
    });
  }

  /**
   * Somebody asks whether it can do its part. If it can, it keeps a `promise`, and says yes as soon as that can't be lost any
   * more. From then on it is bound: it waits for the decision (`awaitDecision`). If it can't, it keeps an `abort`, and says no. Asked again
   * about what it knows already, it says what it has said: no after an abort, else yes.
   * @param members everybody who has a part in it: the coordinator, and those who are asked
   * @lab 28.3
   */
  async onPrepare(from: string, transaction: string, members: readonly string[]): Promise<void> {
    if (!this.states.has(transaction)) {
      const canCommit = this.resource.canCommit(transaction);
      await this.deps.persist(canCommit ? { kind: 'promise', transaction, members } : { kind: 'abort', transaction });
      // Meanwhile another may have asked, and have been told that there is no promise.
      if (!this.states.has(transaction)) {
        this.states.set(transaction, canCommit ? 'promised' : 'abort');
        if (canCommit) this.awaitDecision(transaction, members);
      }
    }
    this.deps.send(from, { kind: this.states.get(transaction) === 'abort' ? 'no' : 'yes', transaction });
  }

  /**
   * Another one has promised, and asks. If it knows what was decided, it says so. If it has promised itself, it knows no more than
   * the other, and says nothing. If it has never been asked to promise, nobody can have decided to commit. It sees to it that
   * nobody will: it keeps an `abort`, and then says so.
   * @lab 28.4
   */
  async onDecisionRequest(from: string, transaction: string): Promise<void> {
    if (!this.states.has(transaction)) {
      await this.deps.persist({ kind: 'abort', transaction });
      if (!this.states.has(transaction)) this.states.set(transaction, 'abort');
    }
    const state = this.states.get(transaction);
    if (state === 'commit' || state === 'abort') this.deps.send(from, { kind: state, transaction });
  }

  /**
   * It begins anew after a crash, with what it has kept (`deps.recoveredEntries`). What was decided counts, whatever stands behind it. What was
   * committed is done again, in its order: the work was in memory. For a promise without a decision it goes on waiting.
   * @lab 28.5
   */
  recover(): void {
    const inDoubt = new Map<string, readonly string[]>();
    for (const entry of this.deps.recoveredEntries) {
      const { transaction } = entry;
      if (this.isDecided(transaction)) continue;
      if (entry.kind === 'promise') {
        this.states.set(transaction, 'promised');
        inDoubt.set(transaction, entry.members);
      } else {
        this.states.set(transaction, entry.kind);
        inDoubt.delete(transaction);
        if (entry.kind === 'commit') this.resource.apply(transaction);
      }
    }
    for (const [transaction, members] of inDoubt) this.awaitDecision(transaction, members);
  }
}
