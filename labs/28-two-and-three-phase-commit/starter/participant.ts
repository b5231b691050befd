/**
 * One of those who have to do the same or nothing, in two-phase commit. It says whether it can, and does what is decided.
 *
 *     nothing  →  promised  →  commit
 *                           →  abort
 *
 * Whoever has promised is bound. It can't do it yet, since another may have said no; and it can't forget it, since all others may
 * have done it. Until it hears what was decided it waits, however long that takes.
 */
import type { CommitLetter, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';

/** What it does when all have agreed. */
export interface Work {
  canDo(transaction: string): boolean;
  do(transaction: string): void;
}

/** Who has promised asks the others as often as this. */
export const ASK_EVERY_MS = 500;

export class Participant implements Party<CommitLetter> {
  private readonly place: Surroundings<CommitLetter, ParticipantEntry>;
  private readonly work: Work;
  /** What became of each transaction that it has heard of, as it is on the disk. */
  private readonly states = new Map<string, 'promised' | Decision>();

  constructor(place: Surroundings<CommitLetter, ParticipantEntry>, work: Work) {
    this.place = place;
    this.work = work;
  }

  get doing(): string {
    const last = [...this.states].at(-1);
    if (last === undefined) return 'has heard nothing';
    const [transaction, state] = last;
    return state === 'promised' ? `has promised ${transaction}, and waits` : `${transaction}: ${state}`;
  }

  receive(from: string, letter: CommitLetter): void {
    const { transaction } = letter;
    if (letter.kind === 'prepare') void this.prepare(from, transaction, letter.all);
    else if (letter.kind === 'commit' || letter.kind === 'abort') void this.decided(from, transaction, letter.kind);
    else if (letter.kind === 'ask') void this.answer(from, transaction);
  }

  /**
   * It is decided. It keeps the decision, and only then does its part, if it is a commit. Then it says `done`, to whoever has told it.
   * It may be told several times, and by several others, also while it still writes: the work is done once.
   * @lab 28.1
   */
  async decided(from: string, transaction: string, decision: Decision): Promise<void> {
    throw new Error('lab 28.1 is not written yet: Participant.decided');
  }

  /** Whether it knows what was decided. */
  private isDecided(transaction: string): boolean {
    const state = this.states.get(transaction);
    return state === 'commit' || state === 'abort';
  }

  /**
   * It has promised. As long as it does not know what was decided, it asks everybody else, each time when `ASK_EVERY_MS` have passed:
   * the coordinator may be gone, and have told one of them before.
   * @param all everybody who has a part in it: the coordinator, and those who are asked
   * @lab 28.2
   */
  wait(transaction: string, all: readonly string[]): void {
    throw new Error('lab 28.2 is not written yet: Participant.wait');
  }

  /**
   * Somebody asks whether it can do its part. If it can, it keeps a `promise`, and says yes as soon as that can't be lost any
   * more. From then on it is bound: it waits for the decision (`wait`). If it can't, it keeps an `abort`, and says no. Asked again
   * about what it knows already, it says what it has said: no after an abort, else yes.
   * @param all everybody who has a part in it: the coordinator, and those who are asked
   * @lab 28.3
   */
  async prepare(from: string, transaction: string, all: readonly string[]): Promise<void> {
    throw new Error('lab 28.3 is not written yet: Participant.prepare');
  }

  /**
   * Another one has promised, and asks. If it knows what was decided, it says so. If it has promised itself, it knows no more than
   * the other, and says nothing. If it has never been asked to promise, nobody can have decided to commit. It sees to it that
   * nobody will: it keeps an `abort`, and then says so.
   * @lab 28.4
   */
  async answer(from: string, transaction: string): Promise<void> {
    throw new Error('lab 28.4 is not written yet: Participant.answer');
  }

  /**
   * It begins anew after a crash, with what it has kept (`place.kept`). What was decided counts, whatever stands behind it. What was
   * committed is done again, in its order: the work was in memory. For a promise without a decision it goes on waiting.
   * @lab 28.5
   */
  recover(): void {
    throw new Error('lab 28.5 is not written yet: Participant.recover');
  }
}
