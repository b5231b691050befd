/**
 * Simulated time. It stands still while code runs, and jumps from one event to the next in between.
 *
 * Also the place where what happens is told to those who listen, since a transcript is a matter of order too.
 */
import type { Buffer } from 'node:buffer';
import type { Timer } from '#00-introduction/world.js';
import { type EventOwner, EventQueue, ScheduledEvent } from '#simulator/world/event-queue.js';
import type { SimulationEvent, SimulationEventDetails } from '#simulator/world/simulation-event.js';

/** How many of the last events are kept for an error message. */
const RECENT_EVENT_COUNT = 20;

/** The description of an event that a program scheduled on its clock. */
export const TIMER = 'timer';

/** Time is counted in whole microseconds inside, so that adding up delays never leaves a rounding error. */
export class Timeline {
  private nowMicros = 0;
  private readonly queue = new EventQueue();
  private readonly recentEvents: ScheduledEvent[] = [];
  private executedCount = 0;
  /** Replaced instead of changed, so that listeners can be added and removed while an event is delivered. */
  private listeners: readonly ((event: SimulationEvent) => void)[] = [];

  /** Milliseconds since the simulation began. */
  get nowMs(): number {
    return this.nowMicros / 1000;
  }

  /** How many events have run. */
  get eventCount(): number {
    return this.executedCount;
  }

  /** When the next event is; Infinity when there is none. */
  get nextMs(): number {
    return (this.queue.first?.atMicros ?? Number.POSITIVE_INFINITY) / 1000;
  }

  /**
   * @param delayMs rounded up to a microsecond, so that nothing is early
   * @param description a few words for the list of last events
   * @param owner null when it is nobody's: then neither a crash nor a freeze stops it
   */
  schedule(delayMs: number, description: string, owner: EventOwner | null, run: () => void): Timer {
    return this.add(this.nowMicros + Math.ceil(delayMs * 1000), description, owner, run);
  }

  scheduleAt(timeMs: number, description: string, owner: EventOwner | null, run: () => void): Timer {
    return this.add(Math.round(timeMs * 1000), description, owner, run);
  }

  /** Moves on to the next event and runs it. */
  runNext(): void {
    const event = this.queue.first;
    if (event === undefined) return;
    this.queue.remove(event);
    this.nowMicros = event.atMicros;
    this.recentEvents[this.executedCount++ % RECENT_EVENT_COUNT] = event;
    const { owner } = event;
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

  /** Lets time pass in which nothing happens. */
  advanceTo(timeMs: number): void {
    if (timeMs > this.nowMs && timeMs <= this.nextMs) this.nowMicros = Math.round(timeMs * 1000);
  }

  removeAllOf(owner: EventOwner): void {
    this.queue.removeAllOf(owner);
  }

  /** The last events, oldest first, a line each. */
  formatRecentEvents(): string {
    const oldest = this.executedCount % RECENT_EVENT_COUNT;
    return [...this.recentEvents.slice(oldest), ...this.recentEvents.slice(0, oldest)]
      .map(
        ({ atMicros, owner, description }) =>
          `  ${(atMicros / 1000).toFixed(3)} ms  ${owner?.name ?? '-'}: ${description}`,
      )
      .join('\n');
  }

  /** @returns stops listening */
  listen(listener: (event: SimulationEvent) => void): () => void {
    this.listeners = [...this.listeners, listener];
    return () => {
      const index = this.listeners.indexOf(listener);
      if (index !== -1) this.listeners = this.listeners.toSpliced(index, 1);
    };
  }

  /** False: an event need not even be put together. */
  get hasListeners(): boolean {
    return this.listeners.length > 0;
  }

  emit(details: SimulationEventDetails): void {
    this.deliver({ atMs: this.nowMs, ...details });
  }

  /** `emit` for the two most frequent events, without its object spread, which is slow. */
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
