/**
 * A participant in three-phase commit. It does not block: if the coordinator is silent, a participant takes over,
 * collects the states of the others, and decides (the termination protocol).
 *
 *     unknown → promised → ready → commit        some participant is ready: all voted yes, so commit
 *                        → abort                 none is ready: none can have committed, so abort
 *
 * This is safe only if a silent node has really crashed. In a network partition each side presumes the other dead, and
 * the two sides may reach different decisions.
 */
import type { CommitMessage, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { VOTE_TIMEOUT_MS } from '#28-two-and-three-phase-commit/coordinator.js';
import type { Resource } from '#28-two-and-three-phase-commit/participant.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

/**
 * The first participant takes over after this timeout, the second after twice as long if still undecided, and so on.
 */
const COORDINATOR_TIMEOUT_MS = 1000;

type State = 'promised' | 'ready' | Decision;
type ThreePhaseEntry = ParticipantEntry | { readonly kind: 'ready'; readonly transaction: string };

/** The reply to `ask` in each state. */
const STATE_REPLIES = { promised: 'yes', ready: 'heard', commit: 'commit', abort: 'abort' } as const;

export class ThreePhaseParticipant implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, ThreePhaseEntry>;
  private readonly resource: Resource;
  private readonly states = new Map<string, State>();
  /** The states reported by the other participants, for each transaction that this one is terminating. */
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
    // The others may have decided while this node was down, so it must not decide on its own.
    for (const [transaction, members] of inDoubt) this.pollForDecision(transaction, members);
  }

  get status(): string {
    const last = [...this.states].at(-1);
    if (last === undefined) return 'has heard nothing';
    const [transaction, state] = last;
    return state === 'promised' ? `in doubt about ${transaction}` : `${transaction}: ${state}`;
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

  /** Takes over from a coordinator that has timed out. */
  private async runTerminationProtocol(transaction: string, members: readonly string[]): Promise<void> {
    if (this.isDecided(transaction)) return;
    const replies = new Map<string, 'yes' | 'heard'>();
    this.replies.set(transaction, replies);
    this.requestStates(transaction, members);
    await this.awaitReplies();
    if (this.isDecided(transaction)) return;
    const isReady = this.states.get(transaction) === 'ready' || [...replies.values()].includes('heard');
    if (isReady) {
      // Pre-commit all live participants before committing, because this node may also crash partway through.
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
