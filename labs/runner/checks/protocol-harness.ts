/**
 * Somebody who speaks a small protocol, by itself: its disk is as slow as the check wants it, and what it says and does is written
 * down.
 */

import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import { queueMacrotask } from '#simulator/world/macrotask.js';
import { ManualClock } from '#testing/fixtures/processor-fixtures.js';
import { withDisplayName } from '../report/format-value.js';
import type { Attempt } from './attempt.js';

export abstract class ProtocolHarness<Participant, Message, Entry extends { readonly kind: string }> {
  protected readonly attempt: Attempt;
  protected readonly kept: Entry[] = [];
  private readonly name: string;
  private readonly formatMessage: (message: Message) => string;
  private readonly failures: unknown[] = [];
  private clock = new ManualClock();
  /** What was done and said since it was looked at last. */
  private events: string[] = [];
  private pendingWrites: { readonly entry: Entry; readonly onWritten: () => void }[] = [];
  private current: Participant | null = null;

  constructor(attempt: Attempt, name: string, formatMessage: (message: Message) => string) {
    this.attempt = attempt;
    this.name = name;
    this.formatMessage = formatMessage;
  }

  /** Makes who sits there. */
  protected abstract createParticipant(dependencies: NodeDependencies<Message, Entry>): Participant;

  get participant(): Participant {
    this.current ??= this.createParticipant(this.createDependencies());
    return this.current;
  }

  /** It was asked for something that takes a while. What goes wrong with that is told by the next step. */
  track(task: Promise<void>): void {
    task.catch((error: unknown) => this.failures.push(error));
  }

  /** What needs no disk happens. */
  async settle(): Promise<void> {
    await new Promise<void>(queueMacrotask);
    if (this.failures.length > 0) throw this.failures[0];
  }

  /** What is on its way to the disk arrives there, and what follows from it happens. */
  async flushDisk(): Promise<void> {
    this.attempt.record(`the disk of ${this.name} writes what it was given`);
    for (let hasMore = true; hasMore; ) {
      for (const { entry, onWritten } of this.pendingWrites.splice(0)) {
        this.kept.push(entry);
        this.record(`keeps ${entry.kind}`);
        onWritten();
      }
      await this.settle();
      hasMore = this.pendingWrites.length > 0;
    }
  }

  advanceTime(ms: number): void {
    this.attempt.record(`${ms} ms pass`);
    this.clock.advance(ms);
  }

  /** It loses its power, and what was not on the disk yet. */
  crashAndRestart(): void {
    this.attempt.record(`${this.name} loses its power, and starts again`);
    this.pendingWrites = [];
    this.current = this.createParticipant(this.createDependencies());
  }

  /** @returns what was done and said since the last time */
  drainEvents(): string[] {
    return this.events.splice(0);
  }

  protected record(description: string): void {
    this.events.push(description);
  }

  private createDependencies(): NodeDependencies<Message, Entry> {
    // What an earlier life still says is heard by nobody.
    const events: string[] = [];
    const clock = new ManualClock();
    this.events = events;
    this.clock = clock;
    const dependencies: NodeDependencies<Message, Entry> = {
      name: this.name,
      clock,
      recoveredEntries: [...this.kept],
      send: (to, message) => void events.push(`says ${this.formatMessage(message)} to ${to}`),
      persist: (entry) => new Promise((onWritten) => this.pendingWrites.push({ entry, onWritten })),
    };
    return withDisplayName(dependencies, 'its place');
  }
}
