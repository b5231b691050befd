/**
 * The coordinator of three-phase commit. Between the votes and the decision, a pre-commit phase (READY) announces that
 * all participants voted yes:
 *
 *     PREPARE → yes, yes, yes → READY → heard, heard, heard → COMMIT
 *
 * No participant commits before all of them know the result of the vote, so the survivors of a coordinator crash can
 * work out the decision.
 */
import type { Timer } from '#00-introduction/world.js';
import type { CommitMessage, Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import { VOTE_TIMEOUT_MS } from '#28-two-and-three-phase-commit/coordinator.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';

interface VoteRound {
  readonly participants: readonly string[];
  /** The participants that have replied in the current phase. */
  responded: Set<string>;
  phase: 'votes' | 'ready';
  timer: Timer;
}

interface DecisionEntry {
  readonly kind: Decision;
  readonly transaction: string;
}

export class ThreePhaseCoordinator implements ProtocolNode<CommitMessage> {
  private readonly deps: NodeDependencies<CommitMessage, DecisionEntry>;
  private readonly rounds = new Map<string, VoteRound>();
  private readonly decisions = new Map<string, Decision>();
  private lastStatus = 'idle';

  constructor(deps: NodeDependencies<CommitMessage, DecisionEntry>) {
    this.deps = deps;
    for (const { kind, transaction } of deps.recoveredEntries) this.decisions.set(transaction, kind);
  }

  get status(): string {
    return this.lastStatus;
  }

  begin(transaction: string, participants: readonly string[]): void {
    const timer = this.deps.clock.schedule(VOTE_TIMEOUT_MS, () => void this.decide(transaction, 'abort'));
    this.rounds.set(transaction, { participants, responded: new Set(), phase: 'votes', timer });
    this.lastStatus = `collecting votes on ${transaction}`;
    const members = [this.deps.name, ...participants];
    for (const name of participants) this.deps.send(name, { kind: 'prepare', transaction, members });
  }

  receive(from: string, { kind, transaction }: CommitMessage): void {
    const round = this.rounds.get(transaction);
    if (kind === 'ask') {
      const decision = this.decisions.get(transaction);
      if (decision !== undefined) this.deps.send(from, { kind: decision, transaction });
    } else if (kind === 'no') void this.decide(transaction, 'abort');
    else if (round !== undefined && kind === (round.phase === 'votes' ? 'yes' : 'heard')) {
      round.responded.add(from);
      if (round.responded.size < round.participants.length) return;
      if (round.phase === 'votes') this.startPreCommit(transaction, round);
      else void this.decide(transaction, 'commit');
    }
  }

  private startPreCommit(transaction: string, round: VoteRound): void {
    round.timer.cancel();
    round.phase = 'ready';
    round.responded = new Set();
    this.lastStatus = `pre-committing ${transaction}`;
    // A participant that stops replying now has already voted yes, so a timeout means commit.
    round.timer = this.deps.clock.schedule(VOTE_TIMEOUT_MS, () => void this.decide(transaction, 'commit'));
    for (const name of round.participants) this.deps.send(name, { kind: 'ready', transaction });
  }

  private async decide(transaction: string, decision: Decision): Promise<void> {
    const round = this.rounds.get(transaction);
    if (round === undefined) return;
    this.rounds.delete(transaction);
    round.timer.cancel();
    await this.deps.persist({ kind: decision, transaction });
    this.decisions.set(transaction, decision);
    this.lastStatus = `${transaction}: ${decision}`;
    for (const name of round.participants) this.deps.send(name, { kind: decision, transaction });
  }
}
