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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Handles a decision, and acknowledges it to the sender with `done`. By then the decision must be durable, and a
   * commit applied. A transaction is applied only after its commit is durable, and only once, although the same
   * decision may arrive several times and from several senders, even while it is being persisted. Each copy gets its
   * own `done`. An abort may arrive for a transaction that is still unknown.
   *
   * @lab 28.1
   */
  async onDecision(from: string, transaction: string, decision: Decision): Promise<void> {
    throw new Error('lab 28.1 is not written yet: Participant.onDecision');
  }

  /** Whether this participant knows the decision. */
  private isDecided(transaction: string): boolean {
    const state = this.states.get(transaction);
    return state === 'commit' || state === 'abort';
  }

  /**
   * Waits for the decision after a yes vote. Each time `DECISION_REQUEST_INTERVAL_MS` has elapsed and the decision is
   * still unknown, sends `ask` to all other members. The coordinator may have crashed after informing only some of
   * them.
   * @param members the coordinator and all participants
   * @lab 28.2
   */
  awaitDecision(transaction: string, members: readonly string[]): void {
    throw new Error('lab 28.2 is not written yet: Participant.awaitDecision');
  }

  /**
   * Handles a request to vote, and replies `yes` or `no` to the sender. A new transaction gets `yes` if the resource
   * can commit it. That vote must be backed by a durable `promise`, and leaves this participant waiting for the
   * decision (`awaitDecision`). A `no` must be backed by a durable `abort`. Whatever the resource says, a transaction
   * that is aborted by the time of the reply gets `no`, and one that is already promised or committed gets `yes`.
   * @param members the coordinator and all participants
   * @lab 28.3
   */
  async onPrepare(from: string, transaction: string, members: readonly string[]): Promise<void> {
    throw new Error('lab 28.3 is not written yet: Participant.onPrepare');
  }

  /**
   * Handles an `ask` from a participant that is in doubt. Replies with the decision, unless this participant is in
   * doubt too, in which case it sends nothing. A transaction that it has not voted on cannot have committed, so the
   * reply is `abort`. The sender acts on the reply, so nothing that this participant does later may contradict it, even
   * after a crash.
   *
   * @lab 28.4
   */
  async onDecisionRequest(from: string, transaction: string): Promise<void> {
    throw new Error('lab 28.4 is not written yet: Participant.onDecisionRequest');
  }

  /**
   * Restores the state from `deps.recoveredEntries` after a crash, so that every earlier vote and reply still holds,
   * and a transaction in doubt is still waiting for its decision. A decision is final, regardless of any later entries
   * for that transaction. The resource's state was in memory, so each committed transaction is applied again, once, in
   * the order of the `commit` entries.
   *
   * @lab 28.5
   */
  recover(): void {
    throw new Error('lab 28.5 is not written yet: Participant.recover');
  }
}
