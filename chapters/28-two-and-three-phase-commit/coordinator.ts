/**
 * The one who asks all others whether they can, and decides. Its decision to commit is made in the moment when it is on its disk.
 *
 *     PREPARE → yes, yes, yes → commit on disk → COMMIT → done, done, done
 *     PREPARE → yes, no                        → ABORT
 *
 * An abort is not kept. Who asks about something that this one has never heard of is told `abort`: a coordinator that had decided to
 * commit would know it.
 */
import type { Timer } from '#00-introduction/world.js';
import type { CommitLetter, CoordinatorEntry, Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';

/** Who has not answered by then has said no. */
export const VOTE_WITHIN_MS = 300;
/** Who has not said that it is done is told again. */
const TELL_AGAIN_MS = 500;

interface Ballot {
  readonly all: readonly string[];
  readonly yes: Set<string>;
  readonly timer: Timer;
}

export class Coordinator implements Party<CommitLetter> {
  private readonly place: Surroundings<CommitLetter, CoordinatorEntry>;
  private readonly ballots = new Map<string, Ballot>();
  /** Committed, and who has not said yet that it is done. */
  private readonly untold = new Map<string, Set<string>>();
  private readonly committed = new Set<string>();
  private last = 'asks nobody';

  constructor(place: Surroundings<CommitLetter, CoordinatorEntry>) {
    this.place = place;
    const open = new Map<string, readonly string[]>();
    for (const { kind, transaction, all } of place.kept) {
      this.committed.add(transaction);
      if (kind === 'commit') open.set(transaction, all);
      else open.delete(transaction);
    }
    for (const [transaction, all] of open) this.tell(transaction, all);
  }

  get doing(): string {
    return this.last;
  }

  /** @param participants those who have to do the same or nothing */
  begin(transaction: string, participants: readonly string[]): void {
    const all = [this.place.name, ...participants];
    const timer = this.place.clock.schedule(VOTE_WITHIN_MS, () => this.abort(transaction));
    this.ballots.set(transaction, { all, yes: new Set(), timer });
    this.last = `asks about ${transaction}`;
    this.toOthers(all, { kind: 'prepare', transaction, all });
  }

  receive(from: string, { kind, transaction }: CommitLetter): void {
    if (kind === 'yes') this.hearYes(from, transaction);
    else if (kind === 'no') this.abort(transaction);
    else if (kind === 'done') this.hearDone(from, transaction);
    else if (kind === 'ask') this.answer(from, transaction);
  }

  private hearYes(from: string, transaction: string): void {
    const ballot = this.ballots.get(transaction);
    if (ballot === undefined) return;
    ballot.yes.add(from);
    if (ballot.yes.size === ballot.all.length - 1) void this.commit(transaction, ballot);
  }

  private async commit(transaction: string, { all, timer }: Ballot): Promise<void> {
    timer.cancel();
    await this.place.keep({ kind: 'commit', transaction, all });
    this.ballots.delete(transaction);
    this.committed.add(transaction);
    this.last = `${transaction}: commit`;
    this.tell(transaction, all);
  }

  private abort(transaction: string): void {
    const ballot = this.ballots.get(transaction);
    if (ballot === undefined) return;
    ballot.timer.cancel();
    this.ballots.delete(transaction);
    this.last = `${transaction}: abort`;
    this.toOthers(ballot.all, { kind: 'abort', transaction });
  }

  /** Again and again, until each has said that it is done. */
  private tell(transaction: string, all: readonly string[]): void {
    const untold = this.untold.get(transaction) ?? new Set(all.filter((name) => name !== this.place.name));
    this.untold.set(transaction, untold);
    for (const name of untold) this.place.send(name, { kind: 'commit', transaction });
    this.place.clock.schedule(TELL_AGAIN_MS, () => {
      if (this.untold.has(transaction)) this.tell(transaction, all);
    });
  }

  private hearDone(from: string, transaction: string): void {
    const untold = this.untold.get(transaction);
    if (!untold?.delete(from) || untold.size > 0) return;
    this.untold.delete(transaction);
    void this.place.keep({ kind: 'end', transaction, all: [] });
  }

  private answer(from: string, transaction: string): void {
    // As long as it asks itself, it does not know.
    if (this.ballots.has(transaction)) return;
    const decision: Decision = this.committed.has(transaction) ? 'commit' : 'abort';
    this.place.send(from, { kind: decision, transaction });
  }

  private toOthers(all: readonly string[], letter: CommitLetter): void {
    for (const name of all) if (name !== this.place.name) this.place.send(name, letter);
  }
}
