/**
 * Simulated time, which does not advance while code runs and jumps from one event to the next.
 *
 * The timeline also delivers simulation events to listeners, so that they see them in execution order.
 */
import type { Buffer } from 'node:buffer';
import type { Timer } from '#00-introduction/world.js';
import { type EventOwner, EventQueue, ScheduledEvent } from '#simulator/world/event-queue.js';
import type { SimulationEvent, SimulationEventDetails } from '#simulator/world/simulation-event.js';

/** The number of recent events to keep for error messages. */
const RECENT_EVENT_COUNT = 20;

/** The description of an event that a program scheduled on its clock. */
export const TIMER = 'timer';
/** The description of an event that finishes the work of a machine's earlier events, such as flushing their output. */
export const END_OF_TURN = 'end of turn';

/** @param machine null for a test action */
export type BeforeEvent = (machine: string | null, description: string) => void;

/** Time is stored in integer microseconds, so that adding delays does not accumulate rounding errors. */
export class Timeline {
  /** The machine whose event ran last. */
  lastMachine: string | null = null;
  beforeEvent: BeforeEvent | null = null;
  private nowMicros = 0;
  private readonly queue = new EventQueue();
  private readonly recentEvents: ScheduledEvent[] = [];
  private executedCount = 0;
  /** Replaced instead of changed, so that listeners can be added and removed while an event is delivered. */
  private listeners: readonly ((event: SimulationEvent) => void)[] = [];

  /** Milliseconds since the simulation started. */
  get nowMs(): number {
    return this.nowMicros / 1000;
  }

  /** The number of events that have run. */
  get eventCount(): number {
    return this.executedCount;
  }

  /** The time of the next event; Infinity if there is none. */
  get nextMs(): number {
    return (this.queue.first?.atMicros ?? Number.POSITIVE_INFINITY) / 1000;
  }

  /**
   * @param delayMs rounded up to a whole microsecond, so that the event never runs early
   * @param description a short label for the list of recent events
   * @param owner null for an event that no crash or pause should affect
   */
  schedule(delayMs: number, description: string, owner: EventOwner | null, run: () => void): Timer {
    return this.add(this.nowMicros + Math.ceil(delayMs * 1000), description, owner, run);
  }

  scheduleAt(timeMs: number, description: string, owner: EventOwner | null, run: () => void): Timer {
    return this.add(Math.round(timeMs * 1000), description, owner, run);
  }

  /** Advances to the next event and runs it. */
  runNext(): void {
    const event = this.queue.first;
    if (event === undefined) return;
    this.queue.remove(event);
    this.nowMicros = event.atMicros;
    this.recentEvents[this.executedCount++ % RECENT_EVENT_COUNT] = event;
    const { owner } = event;
    this.lastMachine = owner?.name ?? null;
    this.beforeEvent?.(this.lastMachine, event.description);
    if (owner === null) {
      event.run();
      return;
    }
    const frozenUntilMicros = Math.round(owner.frozenUntilMs * 1000);
    // Like Node's event loop, a machine that resumes runs its overdue timers before it reads its sockets.
    if (frozenUntilMicros > this.nowMicros)
      this.queue.add(event, frozenUntilMicros + (event.description === TIMER ? 0 : 1));
    else owner.run(event.run);
  }

  /** Advances to `timeMs`, unless an event is due earlier. */
  advanceTo(timeMs: number): void {
    if (timeMs > this.nowMs && timeMs <= this.nextMs) this.nowMicros = Math.round(timeMs * 1000);
  }

  removeAllOf(owner: EventOwner): void {
    this.queue.removeAllOf(owner);
  }

  /** Formats the recent events, oldest first, one per line. */
  formatRecentEvents(): string {
    const oldest = this.executedCount % RECENT_EVENT_COUNT;
    return [...this.recentEvents.slice(oldest), ...this.recentEvents.slice(0, oldest)]
      .map(
        ({ atMicros, owner, description }) =>
          `  ${(atMicros / 1000).toFixed(3)} ms  ${owner?.name ?? '-'}: ${description}`,
      )
      .join('\n');
  }

  /** @returns a function that removes the listener */
  listen(listener: (event: SimulationEvent) => void): () => void {
    this.listeners = [...this.listeners, listener];
    return () => {
      const index = this.listeners.indexOf(listener);
      if (index !== -1) this.listeners = this.listeners.toSpliced(index, 1);
    };
  }

  /** Lets callers skip building an event that no listener would receive. */
  get hasListeners(): boolean {
    return this.listeners.length > 0;
  }

  emit(details: SimulationEventDetails): void {
    this.deliver({ atMs: this.nowMs, ...details });
  }

  /** A faster `emit` for the two most frequent events, which avoids the object spread. */
  emitBytes(kind: 'send' | 'data', connection: number, from: string, to: string, bytes: Buffer): void {
    this.deliver({ atMs: this.nowMs, kind, connection, from, to, bytes });
  }

  private deliver(event: SimulationEvent): void {
    for (const listener of this.listeners) listener(event);
  }

  private add(atMicros: number, description: string, owner: EventOwner | null, run: () => void): Timer {
    const event = new ScheduledEvent(this.queue, description, owner, run);
    this.queue.add(event, Math.max(atMicros, this.nowMicros));
    return event;
  }
}
