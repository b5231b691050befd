/**
 * One of those who have to do the same or nothing, in three-phase commit. It never waits for ever: when the coordinator is silent,
 * one of the others takes its place, asks how far each has come, and brings it to an end.
 *
 *     nothing → promised → ready → commit        somebody is ready: all have said yes, so it becomes a commit
 *                        → abort                 nobody is ready: nobody can have committed, so it becomes an abort
 *
 * This is right as long as who does not answer is dead. If the network is cut, each half takes the other one for dead, and the two may
 * have come to different places.
 */
import type { CommitMessage, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { VOTE_TIMEOUT_MS } from '#28-two-and-three-phase-commit/coordinator.js';
import type { Resource } from '#28-two-and-three-phase-commit/participant.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

/** After so much silence the first participant takes over; the second one after twice as much, if nothing has come of it. */
const COORDINATOR_TIMEOUT_MS = 1000;

type State = 'promised' | 'ready' | Decision;
type ThreePhaseEntry = ParticipantEntry | { readonly kind: 'ready'; readonly transaction: string };

/** How each state is told to who asks for it. */
const STATE_REPLIES = { promised: 'yes', ready: 'heard', commit: 'commit', abort: 'abort' } as const;

export class ThreePhaseParticipant implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, ThreePhaseEntry>;
  private readonly resource: Resource;
  private readonly states = new Map<string, State>();
  /** Of those that it brings to an end itself: who has answered, and what. */
  private readonly replies = new Map<string, Map<string, 'yes' | 'heard'>>();

  constructor(deps: NodeDependencies<CommitMessage, ThreePhaseEntry>, resource: Resource) {
    this.deps = deps;
    this.resource = resource;
    const inDoubt = new Map<string, readonly string[]>();
    for (const entry of deps.recoveredEntries) {
      if (entry.kind === 'promise') inDoubt.set(entry.transaction, entry.members);
      this.states.set(entry.transaction, entry.kind === 'promise' ? 'promised' : entry.kind);
      if (entry.kind === 'commit') resource.apply(entry.transaction);
    }
    // The others have gone on without it, so it can't know by itself.
    for (const [transaction, members] of inDoubt) this.pollForDecision(transaction, members);
  }

  get status(): string {
    const last = [...this.states].at(-1);
    if (last === undefined) return 'has heard nothing';
    const [transaction, state] = last;
    return state === 'promised' ? `has promised ${transaction}` : `${transaction}: ${state}`;
  }

  receive(from: string, message: CommitMessage): void {
    const { kind, transaction } = message;
    if (kind === 'prepare') void this.onPrepare(from, transaction, message.members);
    else if (kind === 'ready') void this.onPreCommit(from, transaction);
    else if (kind === 'commit' || kind === 'abort') void this.onDecision(transaction, kind);
    else if (kind === 'yes' || kind === 'heard') this.replies.get(transaction)?.set(from, kind);
    else if (kind === 'ask') {
      const state = this.states.get(transaction);
      if (state !== undefined) this.deps.send(from, { kind: STATE_REPLIES[state], transaction });
    }
  }

  private async onPrepare(from: string, transaction: string, members: readonly string[]): Promise<void> {
    if (!this.resource.canCommit(transaction)) {
      await this.onDecision(transaction, 'abort');
      this.deps.send(from, { kind: 'no', transaction });
      return;
    }
    await this.deps.persist({ kind: 'promise', transaction, members });
    this.states.set(transaction, 'promised');
    this.deps.send(from, { kind: 'yes', transaction });
    this.deps.clock.schedule(
      members.indexOf(this.deps.name) * COORDINATOR_TIMEOUT_MS,
      () => void this.runTerminationProtocol(transaction, members),
    );
  }

  private async onPreCommit(from: string, transaction: string): Promise<void> {
    if (this.states.get(transaction) === 'promised') {
      await this.deps.persist({ kind: 'ready', transaction });
      if (this.isDecided(transaction)) return;
      this.states.set(transaction, 'ready');
    }
    if (this.states.get(transaction) === 'ready') this.deps.send(from, { kind: 'heard', transaction });
  }

  private async onDecision(transaction: string, decision: Decision): Promise<void> {
    if (this.isDecided(transaction)) return;
    await this.deps.persist({ kind: decision, transaction });
    if (this.isDecided(transaction)) return;
    this.states.set(transaction, decision);
    if (decision === 'commit') this.resource.apply(transaction);
  }

  /** The coordinator is silent. */
  private async runTerminationProtocol(transaction: string, members: readonly string[]): Promise<void> {
    if (this.isDecided(transaction)) return;
    const replies = new Map<string, 'yes' | 'heard'>();
    this.replies.set(transaction, replies);
    this.requestStates(transaction, members);
    await this.awaitReplies();
    if (this.isDecided(transaction)) return;
    const isReady = this.states.get(transaction) === 'ready' || [...replies.values()].includes('heard');
    if (isReady) {
      // Nobody commits before all who live know that it will come to that: this one, too, may die on the way.
      await this.onPreCommit(this.deps.name, transaction);
      for (const [other, reply] of replies) if (reply === 'yes') this.deps.send(other, { kind: 'ready', transaction });
      await this.awaitReplies();
    }
    const decision = isReady ? 'commit' : 'abort';
    await this.onDecision(transaction, decision);
    for (const other of replies.keys()) this.deps.send(other, { kind: decision, transaction });
  }

  private pollForDecision(transaction: string, members: readonly string[]): void {
    if (this.isDecided(transaction)) return;
    this.requestStates(transaction, members);
    this.deps.clock.schedule(COORDINATOR_TIMEOUT_MS, () => this.pollForDecision(transaction, members));
  }

  private requestStates(transaction: string, members: readonly string[]): void {
    for (const other of members) if (other !== this.deps.name) this.deps.send(other, { kind: 'ask', transaction });
  }

  private awaitReplies(): Promise<void> {
    return new Promise((resolve) => {
      this.deps.clock.schedule(VOTE_TIMEOUT_MS, resolve);
    });
  }

  private isDecided(transaction: string): boolean {
    const state = this.states.get(transaction);
    return state === 'commit' || state === 'abort';
  }
}
