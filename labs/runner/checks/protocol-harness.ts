/**
 * Drives one node of a small protocol in isolation. The check decides when messages arrive, when time passes and when
 * each disk write completes, and the harness records the node's effects.
 */
import type { Timer } from '#00-introduction/world.js';
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import { queueMacrotask } from '#simulator/world/macrotask.js';
import { ManualClock } from '#tests/fixtures/processor-fixtures.js';
import { withDisplayName } from '../report/format-value.js';
import type { Attempt } from './attempt.js';
import { fingerprintOf } from './search.js';

/** Something that a node does and others can observe. A `log` effect occurs when the entry becomes durable. */
export type Effect<Message, Entry> =
  | { readonly kind: 'send'; readonly to: string; readonly message: Message; readonly atMs: number }
  | { readonly kind: 'log'; readonly entry: Entry }
  | { readonly kind: 'apply'; readonly transaction: string };

interface PendingWrite<Entry> {
  readonly entry: Entry;
  /** Stands in for the variables of the handler that is waiting, which a fingerprint cannot see. */
  readonly context: string;
  readonly onWritten: () => void;
}

const WALL_CLOCK_JUMP_MS = 3_600_000;

/** A clock that reveals when its timers are due. Its wall time jumps back whenever one fires. */
class InspectableClock extends ManualClock {
  private readonly scheduled = new Set<{ readonly dueMs: number }>();
  private wallOffsetMs = 0;

  /** The time until each timer is due, shortest first. */
  get delaysMs(): number[] {
    return [...this.scheduled].map(({ dueMs }) => Math.max(0, dueMs - this.nowMs)).sort((a, b) => a - b);
  }

  override wallMs(): number {
    return super.wallMs() + this.wallOffsetMs;
  }

  override schedule(delayMs: number, run: () => void): Timer {
    const entry = { dueMs: this.nowMs + delayMs };
    this.scheduled.add(entry);
    const timer = super.schedule(delayMs, () => {
      this.scheduled.delete(entry);
      this.wallOffsetMs -= WALL_CLOCK_JUMP_MS;
      run();
    });
    return {
      cancel: () => {
        this.scheduled.delete(entry);
        timer.cancel();
      },
    };
  }
}

export abstract class ProtocolHarness<Node, Message, Entry extends { readonly kind: string }> {
  readonly name: string;
  readonly durableEntries: Entry[] = [];
  protected readonly attempt: Attempt;
  private readonly failures: unknown[] = [];
  private clock = new InspectableClock();
  private effects: Effect<Message, Entry>[] = [];
  private pendingWrites: PendingWrite<Entry>[] = [];
  private dependencies: NodeDependencies<Message, Entry> | null = null;
  private current: Node | null = null;
  private lastDelivery = '';

  constructor(attempt: Attempt, name: string) {
    this.attempt = attempt;
    this.name = name;
  }

  abstract formatMessage(message: Message): string;

  /** Creates the node under test, at the start and after each crash. */
  protected abstract createNode(dependencies: NodeDependencies<Message, Entry>): Node;

  /** Calls the handler directly where `receive` would discard its promise, and any error with it. */
  protected abstract dispatch(from: string, message: Message): void | Promise<void>;

  get node(): Node {
    this.current ??= this.createNode(this.createDependencies());
    return this.current;
  }

  get nowMs(): number {
    return this.clock.nowMs;
  }

  /** The entries that the node is persisting, oldest first. */
  get pendingEntries(): Entry[] {
    return this.pendingWrites.map(({ entry }) => entry);
  }

  /** The time until the next timer is due; null if there is none. */
  get nextTimerMs(): number | null {
    return this.clock.delaysMs[0] ?? null;
  }

  /** Equal for states of the node and its machine that have the same future. */
  fingerprint(): string {
    const node = fingerprintOf(this.node, [this.dependencies]);
    const pending = this.pendingWrites.map(({ entry, context }) => [entry, context]);
    return node + JSON.stringify([this.summarizeLog(), pending, this.clock.delaysMs]);
  }

  async deliver(from: string, message: Message): Promise<void> {
    this.lastDelivery = `${this.formatMessage(message)} from ${from}`;
    this.attempt.record(`${this.name} receives ${this.lastDelivery}`);
    await this.act(() => this.dispatch(from, message));
  }

  /** Completes the oldest pending write, if there is one. */
  async completeWrite(): Promise<void> {
    const write = this.pendingWrites.shift();
    if (write === undefined) return;
    this.attempt.record(`the disk of ${this.name} completes the write of the ${write.entry.kind} entry`);
    this.durableEntries.push(write.entry);
    this.effects.push({ kind: 'log', entry: write.entry });
    await this.act(write.onWritten);
  }

  /** Completes all pending writes, and any that they trigger. */
  async flushDisk(): Promise<void> {
    while (this.pendingWrites.length > 0) await this.completeWrite();
  }

  async advanceTime(ms: number): Promise<void> {
    this.attempt.record(`${ms} ms pass on ${this.name}`);
    const untilMs = this.nowMs + ms;
    // One timer at a time, because an asynchronous loop schedules its next timer only after it has resumed.
    for (let next = this.nextTimerMs; next !== null && this.nowMs + next <= untilMs; next = this.nextTimerMs) {
      this.clock.advance(next);
      await this.settle();
    }
    this.clock.advance(untilMs - this.nowMs);
  }

  /** Simulates a power loss, which discards the pending writes and the timers. */
  async crashAndRestart(): Promise<void> {
    this.attempt.record(`${this.name} loses power and restarts`);
    this.pendingWrites = [];
    await this.act(() => {
      this.current = this.createNode(this.createDependencies());
      this.onRestart();
    });
  }

  /** @returns the effects since the last drain */
  drainEffects(): Effect<Message, Entry>[] {
    return this.effects.splice(0);
  }

  /** @returns the effects since the last drain in words, sorted, and without the log writes */
  drainEvents(): string[] {
    return this.drainEffects()
      .filter(({ kind }) => kind !== 'log')
      .map((effect) => this.formatEffect(effect))
      .sort();
  }

  formatEffect(effect: Effect<Message, Entry>): string {
    if (effect.kind === 'send') return `sends ${this.formatMessage(effect.message)} to ${effect.to}`;
    return effect.kind === 'log' ? `logs ${effect.entry.kind}` : `applies ${effect.transaction}`;
  }

  /** Calls the node's code, and runs everything that is not waiting for the disk or a timer. */
  protected async act(call: () => void | Promise<void>): Promise<void> {
    Promise.resolve(call()).catch((error: unknown) => this.failures.push(error));
    await this.settle();
  }

  protected onRestart(): void {}

  /** The part of the durable log that can affect the node's future. */
  protected summarizeLog(): unknown {
    return this.durableEntries;
  }

  protected addEffect(effect: Effect<Message, Entry>): void {
    this.effects.push(effect);
  }

  private async settle(): Promise<void> {
    do await new Promise<void>(queueMacrotask);
    while (this.clock.endTurn() > 0);
    if (this.failures.length > 0) throw this.failures[0];
  }

  private createDependencies(): NodeDependencies<Message, Entry> {
    this.clock = new InspectableClock();
    const dependencies: NodeDependencies<Message, Entry> = {
      name: this.name,
      clock: this.clock,
      recoveredEntries: [...this.durableEntries],
      send: (to, message) => this.addEffect({ kind: 'send', to, message, atMs: this.nowMs }),
      persist: (entry) =>
        new Promise((onWritten) => {
          const context = `${this.lastDelivery}, behind ${this.pendingWrites.length}`;
          this.pendingWrites.push({ entry, context, onWritten });
        }),
    };
    this.dependencies = withDisplayName(dependencies, 'dependencies');
    return this.dependencies;
  }
}
