/**
 * Drives one participant of a small protocol in isolation. The check decides when disk writes complete, and the
 * participant's messages and writes are recorded.
 */

import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import { queueMacrotask } from '#simulator/world/macrotask.js';
import { ManualClock } from '#testing/fixtures/processor-fixtures.js';
import { withDisplayName } from '../report/format-value.js';
import type { Attempt } from './attempt.js';

export abstract class ProtocolHarness<Participant, Message, Entry extends { readonly kind: string }> {
  protected readonly attempt: Attempt;
  protected readonly persistedEntries: Entry[] = [];
  private readonly name: string;
  private readonly formatMessage: (message: Message) => string;
  private readonly failures: unknown[] = [];
  private clock = new ManualClock();
  /** Events since the last `drainEvents`. */
  private events: string[] = [];
  private pendingWrites: { readonly entry: Entry; readonly onWritten: () => void }[] = [];
  private current: Participant | null = null;

  constructor(attempt: Attempt, name: string, formatMessage: (message: Message) => string) {
    this.attempt = attempt;
    this.name = name;
    this.formatMessage = formatMessage;
  }

  /** Creates the participant under test, at the start and after each crash. */
  protected abstract createParticipant(dependencies: NodeDependencies<Message, Entry>): Participant;

  get participant(): Participant {
    this.current ??= this.createParticipant(this.createDependencies());
    return this.current;
  }

  /** Tracks an asynchronous operation. If it fails, the next step throws its error. */
  track(task: Promise<void>): void {
    task.catch((error: unknown) => this.failures.push(error));
  }

  /** Runs everything that is not waiting for the disk. */
  async settle(): Promise<void> {
    await new Promise<void>(queueMacrotask);
    if (this.failures.length > 0) throw this.failures[0];
  }

  /** Completes all pending writes, and any that they trigger. */
  async flushDisk(): Promise<void> {
    this.attempt.record(`the disk of ${this.name} completes its pending writes`);
    for (let hasMore = true; hasMore; ) {
      for (const { entry, onWritten } of this.pendingWrites.splice(0)) {
        this.persistedEntries.push(entry);
        this.record(`logs ${entry.kind}`);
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

  /** Simulates a power loss, which discards the pending writes. */
  crashAndRestart(): void {
    this.attempt.record(`${this.name} loses power and restarts`);
    this.pendingWrites = [];
    this.current = this.createParticipant(this.createDependencies());
  }

  /** @returns the events since the last call */
  drainEvents(): string[] {
    return this.events.splice(0);
  }

  protected record(description: string): void {
    this.events.push(description);
  }

  private createDependencies(): NodeDependencies<Message, Entry> {
    // A new array, so that late events from before the crash are dropped.
    const events: string[] = [];
    const clock = new ManualClock();
    this.events = events;
    this.clock = clock;
    const dependencies: NodeDependencies<Message, Entry> = {
      name: this.name,
      clock,
      recoveredEntries: [...this.persistedEntries],
      send: (to, message) => void events.push(`sends ${this.formatMessage(message)} to ${to}`),
      persist: (entry) => new Promise((onWritten) => this.pendingWrites.push({ entry, onWritten })),
    };
    return withDisplayName(dependencies, 'dependencies');
  }
}
