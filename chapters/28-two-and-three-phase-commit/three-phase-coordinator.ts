/**
 * The coordinator of three-phase commit. Between the votes and the decision it lets everybody know that all have said yes:
 *
 *     PREPARE → yes, yes, yes → READY → heard, heard, heard → COMMIT
 *
 * So nobody commits before everybody knows that it will come to that, and whoever is left alone knows what the others will do.
 */
import type { Timer } from '#00-introduction/world.js';
import type { CommitLetter, Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import { VOTE_WITHIN_MS } from '#28-two-and-three-phase-commit/coordinator.js';
import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';

interface Ballot {
  readonly others: readonly string[];
  /** Who has answered in this phase. */
  answered: Set<string>;
  phase: 'votes' | 'ready';
  timer: Timer;
}

interface DecisionEntry {
  readonly kind: Decision;
  readonly transaction: string;
}

export class ThreePhaseCoordinator implements Party<CommitLetter> {
  private readonly place: Surroundings<CommitLetter, DecisionEntry>;
  private readonly ballots = new Map<string, Ballot>();
  private readonly decisions = new Map<string, Decision>();
  private last = 'asks nobody';

  constructor(place: Surroundings<CommitLetter, DecisionEntry>) {
    this.place = place;
    for (const { kind, transaction } of place.kept) this.decisions.set(transaction, kind);
  }

  get doing(): string {
    return this.last;
  }

  begin(transaction: string, others: readonly string[]): void {
    const timer = this.place.clock.schedule(VOTE_WITHIN_MS, () => void this.decide(transaction, 'abort'));
    this.ballots.set(transaction, { others, answered: new Set(), phase: 'votes', timer });
    this.last = `asks about ${transaction}`;
    const all = [this.place.name, ...others];
    for (const name of others) this.place.send(name, { kind: 'prepare', transaction, all });
  }

  receive(from: string, { kind, transaction }: CommitLetter): void {
    const ballot = this.ballots.get(transaction);
    if (kind === 'ask') {
      const decision = this.decisions.get(transaction);
      if (decision !== undefined) this.place.send(from, { kind: decision, transaction });
    } else if (kind === 'no') void this.decide(transaction, 'abort');
    else if (ballot !== undefined && kind === (ballot.phase === 'votes' ? 'yes' : 'heard')) {
      ballot.answered.add(from);
      if (ballot.answered.size < ballot.others.length) return;
      if (ballot.phase === 'votes') this.makeReady(transaction, ballot);
      else void this.decide(transaction, 'commit');
    }
  }

  private makeReady(transaction: string, ballot: Ballot): void {
    ballot.timer.cancel();
    ballot.phase = 'ready';
    ballot.answered = new Set();
    this.last = `all can do ${transaction}`;
    // Who does not answer any more has said yes, and will do it.
    ballot.timer = this.place.clock.schedule(VOTE_WITHIN_MS, () => void this.decide(transaction, 'commit'));
    for (const name of ballot.others) this.place.send(name, { kind: 'ready', transaction });
  }

  private async decide(transaction: string, decision: Decision): Promise<void> {
    const ballot = this.ballots.get(transaction);
    if (ballot === undefined) return;
    this.ballots.delete(transaction);
    ballot.timer.cancel();
    await this.place.keep({ kind: decision, transaction });
    this.decisions.set(transaction, decision);
    this.last = `${transaction}: ${decision}`;
    for (const name of ballot.others) this.place.send(name, { kind: decision, transaction });
  }
}
