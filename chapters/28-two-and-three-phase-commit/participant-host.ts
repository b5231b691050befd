/**
 * Runs a `Participant` on a machine. While the participant is persisting a yes vote, the transaction is neither unknown
 * nor promised, and no reply about it is safe. The host therefore holds back that transaction's messages until the write
 * is durable.
 */
import type { CommitMessage, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Participant, type Resource } from '#28-two-and-three-phase-commit/participant.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

export class ParticipantHost implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, ParticipantEntry>;
  private readonly participant: Participant;
  /** For each transaction whose `promise` is being persisted, the messages that have arrived since. */
  private readonly heldMessages = new Map<string, [from: string, message: CommitMessage][]>();

  /** Starts the participant, which recovers from its log. */
  constructor(deps: NodeDependencies<CommitMessage, ParticipantEntry>, resource: Resource) {
    this.deps = deps;
    this.participant = new Participant({ ...deps, persist: (entry) => this.persist(entry) }, resource);
    this.participant.recover();
  }

  get status(): string {
    return this.participant.status;
  }

  receive(from: string, message: CommitMessage): void {
    const held = this.heldMessages.get(message.transaction);
    if (held === undefined) this.participant.receive(from, message);
    else held.push([from, message]);
  }

  private async persist(entry: ParticipantEntry): Promise<void> {
    if (entry.kind !== 'promise' || this.heldMessages.has(entry.transaction)) return this.deps.persist(entry);
    const held: [from: string, message: CommitMessage][] = [];
    this.heldMessages.set(entry.transaction, held);
    await this.deps.persist(entry);
    // In a later turn, so that the participant has recorded its vote by then.
    this.deps.clock.schedule(0, () => {
      this.heldMessages.delete(entry.transaction);
      for (const [from, message] of held) this.receive(from, message);
    });
  }
}
