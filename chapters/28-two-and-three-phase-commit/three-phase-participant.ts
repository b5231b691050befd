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
import type { CommitLetter, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { VOTE_WITHIN_MS } from '#28-two-and-three-phase-commit/coordinator.js';
import type { Work } from '#28-two-and-three-phase-commit/participant.js';
import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';

/** After so much silence the first participant takes over; the second one after twice as much, if nothing has come of it. */
const SILENCE_MS = 1000;

type State = 'promised' | 'ready' | Decision;
type ThreePhaseEntry = ParticipantEntry | { readonly kind: 'ready'; readonly transaction: string };

/** How each state is told to who asks for it. */
const SAID = { promised: 'yes', ready: 'heard', commit: 'commit', abort: 'abort' } as const;

export class ThreePhaseParticipant implements Party<CommitLetter> {
  private readonly place: Surroundings<CommitLetter, ThreePhaseEntry>;
  private readonly work: Work;
  private readonly states = new Map<string, State>();
  /** Of those that it brings to an end itself: who has answered, and what. */
  private readonly answers = new Map<string, Map<string, 'yes' | 'heard'>>();

  constructor(place: Surroundings<CommitLetter, ThreePhaseEntry>, work: Work) {
    this.place = place;
    this.work = work;
    const promises = new Map<string, readonly string[]>();
    for (const entry of place.kept) {
      if (entry.kind === 'promise') promises.set(entry.transaction, entry.all);
      this.states.set(entry.transaction, entry.kind === 'promise' ? 'promised' : entry.kind);
      if (entry.kind === 'commit') work.do(entry.transaction);
    }
    // The others have gone on without it, so it can't know by itself.
    for (const [transaction, all] of promises) this.askAgainAndAgain(transaction, all);
  }

  get doing(): string {
    const last = [...this.states].at(-1);
    if (last === undefined) return 'has heard nothing';
    const [transaction, state] = last;
    return state === 'promised' ? `has promised ${transaction}` : `${transaction}: ${state}`;
  }

  receive(from: string, letter: CommitLetter): void {
    const { kind, transaction } = letter;
    if (kind === 'prepare') void this.prepare(from, transaction, letter.all);
    else if (kind === 'ready') void this.getReady(from, transaction);
    else if (kind === 'commit' || kind === 'abort') void this.decided(transaction, kind);
    else if (kind === 'yes' || kind === 'heard') this.answers.get(transaction)?.set(from, kind);
    else if (kind === 'ask') {
      const state = this.states.get(transaction);
      if (state !== undefined) this.place.send(from, { kind: SAID[state], transaction });
    }
  }

  private async prepare(from: string, transaction: string, all: readonly string[]): Promise<void> {
    if (!this.work.canDo(transaction)) {
      await this.decided(transaction, 'abort');
      this.place.send(from, { kind: 'no', transaction });
      return;
    }
    await this.place.keep({ kind: 'promise', transaction, all });
    this.states.set(transaction, 'promised');
    this.place.send(from, { kind: 'yes', transaction });
    this.place.clock.schedule(all.indexOf(this.place.name) * SILENCE_MS, () => void this.takeOver(transaction, all));
  }

  private async getReady(from: string, transaction: string): Promise<void> {
    if (this.states.get(transaction) === 'promised') {
      await this.place.keep({ kind: 'ready', transaction });
      if (this.isDecided(transaction)) return;
      this.states.set(transaction, 'ready');
    }
    if (this.states.get(transaction) === 'ready') this.place.send(from, { kind: 'heard', transaction });
  }

  private async decided(transaction: string, decision: Decision): Promise<void> {
    if (this.isDecided(transaction)) return;
    await this.place.keep({ kind: decision, transaction });
    if (this.isDecided(transaction)) return;
    this.states.set(transaction, decision);
    if (decision === 'commit') this.work.do(transaction);
  }

  /** The coordinator is silent. */
  private async takeOver(transaction: string, all: readonly string[]): Promise<void> {
    if (this.isDecided(transaction)) return;
    const answers = new Map<string, 'yes' | 'heard'>();
    this.answers.set(transaction, answers);
    this.ask(transaction, all);
    await this.pause();
    if (this.isDecided(transaction)) return;
    const isReady = this.states.get(transaction) === 'ready' || [...answers.values()].includes('heard');
    if (isReady) {
      // Nobody commits before all who live know that it will come to that: this one, too, may die on the way.
      await this.getReady(this.place.name, transaction);
      for (const [other, said] of answers) if (said === 'yes') this.place.send(other, { kind: 'ready', transaction });
      await this.pause();
    }
    const decision = isReady ? 'commit' : 'abort';
    await this.decided(transaction, decision);
    for (const other of answers.keys()) this.place.send(other, { kind: decision, transaction });
  }

  private askAgainAndAgain(transaction: string, all: readonly string[]): void {
    if (this.isDecided(transaction)) return;
    this.ask(transaction, all);
    this.place.clock.schedule(SILENCE_MS, () => this.askAgainAndAgain(transaction, all));
  }

  private ask(transaction: string, all: readonly string[]): void {
    for (const other of all) if (other !== this.place.name) this.place.send(other, { kind: 'ask', transaction });
  }

  private pause(): Promise<void> {
    return new Promise((resolve) => {
      this.place.clock.schedule(VOTE_WITHIN_MS, resolve);
    });
  }

  private isDecided(transaction: string): boolean {
    const state = this.states.get(transaction);
    return state === 'commit' || state === 'abort';
  }
}
