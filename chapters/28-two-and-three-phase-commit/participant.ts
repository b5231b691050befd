/**
 * A participant in two-phase commit. It votes on each transaction and then carries out the decision.
 *
 *     unknown  →  promised  →  commit
 *                           →  abort
 *
 * A participant that has voted yes is in doubt (`promised`). It cannot commit, because another participant may have
 * voted no, and it cannot abort, because all the others may have committed. It blocks until it learns the decision,
 * however long that takes.
 *
 * Messages are handled concurrently, with one exception: while a transaction's `promise` is being persisted,
 * `ParticipantHost` delivers no message about that transaction.
 */
import type { CommitMessage, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

/** The local resource that transactions are applied to. */
export interface Resource {
  canCommit(transaction: string): boolean;
  apply(transaction: string): void;
}

/** How often an in-doubt participant asks the other members for the decision. */
export const DECISION_REQUEST_INTERVAL_MS = 500;

export class Participant implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, ParticipantEntry>;
  private readonly resource: Resource;
  /** The state of each known transaction. A state is set only after it has been persisted. */
  private readonly states = new Map<string, 'promised' | Decision>();

  constructor(deps: NodeDependencies<CommitMessage, ParticipantEntry>, resource: Resource) {
    this.deps = deps;
    this.resource = resource;
  }

  get status(): string {
    const last = [...this.states].at(-1);
    if (last === undefined) return 'has heard nothing';
    const [transaction, state] = last;
    return state === 'promised' ? `in doubt about ${transaction}` : `${transaction}: ${state}`;
  }

  receive(from: string, message: CommitMessage): void {
    const { transaction } = message;
    if (message.kind === 'prepare') void this.onPrepare(from, transaction, message.members);
    else if (message.kind === 'commit' || message.kind === 'abort')
      void this.onDecision(from, transaction, message.kind);
    else if (message.kind === 'ask') void this.onDecisionRequest(from, transaction);
  }

  /**
   * Phase 2: persists the decision, applies a commit, and replies `done`. The coordinator repeats its decision until it
   * gets that reply, so every copy is acknowledged, but only the first is applied.
   *
   * @lab 28.1
   */
  async onDecision(from: string, transaction: string, decision: Decision): Promise<void> {
    if (!this.isDecided(transaction)) {
      await this.deps.persist({ kind: decision, transaction });
      // Another copy may have been applied during the write.
      if (!this.isDecided(transaction)) {
        this.states.set(transaction, decision);
        if (decision === 'commit') this.resource.apply(transaction);
      }
    }
    this.deps.send(from, { kind: 'done', transaction });
  }

  /** Whether this participant knows the decision. */
  private isDecided(transaction: string): boolean {
    const state = this.states.get(transaction);
    return state === 'commit' || state === 'abort';
  }

  /**
   * Asks all other members for the decision, again and again until it is known. The coordinator may have crashed after
   * informing only some of them. There is no timeout, because a participant in doubt cannot decide on its own.
   * @param members the coordinator and all participants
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
   * Phase 1: votes `yes` if the resource can commit the transaction, and otherwise aborts it and votes `no`. The vote
   * is persisted before it is sent, because the coordinator may commit on the strength of a `yes`, even if this
   * participant crashes. A request for a known transaction is answered from its state.
   * @param members the coordinator and all participants, logged so that a restarted participant can still ask them
   * @lab 28.3
   */
  async onPrepare(from: string, transaction: string, members: readonly string[]): Promise<void> {
    if (!this.states.has(transaction)) {
      const canCommit = this.resource.canCommit(transaction);
      await this.deps.persist(canCommit ? { kind: 'promise', transaction, members } : { kind: 'abort', transaction });
      // Meanwhile, an abort that was already being written may have become durable.
      if (!this.states.has(transaction)) {
        this.states.set(transaction, canCommit ? 'promised' : 'abort');
        if (canCommit) this.awaitDecision(transaction, members);
      }
    }
    this.deps.send(from, { kind: this.states.get(transaction) === 'abort' ? 'no' : 'yes', transaction });
  }

  /**
   * Answers a participant that is in doubt with the decision. If this one is in doubt too, it sends nothing.
   *
   * @lab 28.4
   */
  async onDecisionRequest(from: string, transaction: string): Promise<void> {
    if (!this.states.has(transaction)) {
      // Without this participant's vote, the transaction cannot have committed, so it is safe to abort. Logging that
      // first keeps this participant from voting yes on a delayed `prepare`, even after a crash.
      await this.deps.persist({ kind: 'abort', transaction });
      if (!this.states.has(transaction)) this.states.set(transaction, 'abort');
    }
    const state = this.states.get(transaction);
    if (state === 'commit' || state === 'abort') this.deps.send(from, { kind: state, transaction });
  }

  /**
   * Replays the log after a crash. A promise without a decision means that this participant is still in doubt, so it
   * resumes asking. The resource's state was in memory, so committed transactions are applied again.
   *
   * @lab 28.5
   */
  recover(): void {
    const inDoubt = new Map<string, readonly string[]>();
    for (const entry of this.deps.recoveredEntries) {
      const { transaction } = entry;
      // Concurrent handlers can log further entries after a decision, but the first decision is final.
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
