/**
 * Somebody who speaks a small protocol, by itself: its disk is as slow as the check wants it, and what it says and does is written
 * down.
 */

import type { Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';
import { hop } from '#simulator/world/macrotask.js';
import { ManualClock } from '#testing/fixtures/processor-fixtures.js';
import { inWords } from '../report/format-value.js';
import type { Attempt } from './attempt.js';

export abstract class PartyDesk<Party, Letter, Entry extends { readonly kind: string }> {
  protected readonly attempt: Attempt;
  protected readonly kept: Entry[] = [];
  private readonly name: string;
  private readonly textOf: (letter: Letter) => string;
  private readonly failures: unknown[] = [];
  private clock = new ManualClock();
  /** What was done and said since it was looked at last. */
  private events: string[] = [];
  private underWay: { readonly entry: Entry; readonly written: () => void }[] = [];
  private current: Party | null = null;

  constructor(attempt: Attempt, name: string, textOf: (letter: Letter) => string) {
    this.attempt = attempt;
    this.name = name;
    this.textOf = textOf;
  }

  /** Makes who sits there. */
  protected abstract make(place: Surroundings<Letter, Entry>): Party;

  get party(): Party {
    this.current ??= this.make(this.newPlace());
    return this.current;
  }

  /** It was asked for something that takes a while. What goes wrong with that is told by the next step. */
  begins(task: Promise<void>): void {
    task.catch((error: unknown) => this.failures.push(error));
  }

  /** What needs no disk happens. */
  async goesOn(): Promise<void> {
    await new Promise<void>(hop);
    if (this.failures.length > 0) throw this.failures[0];
  }

  /** What is on its way to the disk arrives there, and what follows from it happens. */
  async writes(): Promise<void> {
    this.attempt.did(`the disk of ${this.name} writes what it was given`);
    for (let isMore = true; isMore; ) {
      for (const { entry, written } of this.underWay.splice(0)) {
        this.kept.push(entry);
        this.did(`keeps ${entry.kind}`);
        written();
      }
      await this.goesOn();
      isMore = this.underWay.length > 0;
    }
  }

  passes(ms: number): void {
    this.attempt.did(`${ms} ms pass`);
    this.clock.pass(ms);
  }

  /** It loses its power, and what was not on the disk yet. */
  crashes(): void {
    this.attempt.did(`${this.name} loses its power, and starts again`);
    this.underWay = [];
    this.current = this.make(this.newPlace());
  }

  /** @returns what was done and said since the last time */
  take(): string[] {
    return this.events.splice(0);
  }

  protected did(what: string): void {
    this.events.push(what);
  }

  private newPlace(): Surroundings<Letter, Entry> {
    // What an earlier life still says is heard by nobody.
    const events: string[] = [];
    const clock = new ManualClock();
    this.events = events;
    this.clock = clock;
    const place: Surroundings<Letter, Entry> = {
      name: this.name,
      clock,
      kept: [...this.kept],
      send: (to, letter) => void events.push(`says ${this.textOf(letter)} to ${to}`),
      keep: (entry) => new Promise((written) => this.underWay.push({ entry, written })),
    };
    return inWords(place, 'its place');
  }
}
