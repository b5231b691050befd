/**
 * The simulator's queue of pending events, ordered by time and then by sequence number. Events due at the same time run
 * in the order in which they were scheduled, so the order is deterministic.
 *
 * It is a binary heap in which each event stores its index, so canceling an event is as cheap as adding one.
 */
import type { Timer } from '#00-introduction/world.js';

/** The owner of an event: one incarnation of a machine, from its start to its crash. */
export interface EventOwner {
  readonly name: string;
  /** The owner's events are deferred until this time. */
  readonly frozenUntilMs: number;
  run(callback: () => void): void;
}

export class ScheduledEvent implements Timer {
  /** When the event is due, in microseconds of simulated time. */
  atMicros = 0;
  sequence = 0;
  /** -1 if the event is not in the queue, because it has run or was canceled. */
  heapIndex = -1;
  readonly description: string;
  readonly owner: EventOwner | null;
  readonly run: () => void;
  private readonly queue: EventQueue;

  constructor(queue: EventQueue, description: string, owner: EventOwner | null, run: () => void) {
    this.queue = queue;
    this.description = description;
    this.owner = owner;
    this.run = run;
  }

  cancel(): void {
    this.queue.remove(this);
  }
}

export class EventQueue {
  private heap: ScheduledEvent[] = [];
  private nextSequence = 0;

  get first(): ScheduledEvent | undefined {
    return this.heap[0];
  }

  add(event: ScheduledEvent, atMicros: number): void {
    event.atMicros = atMicros;
    event.sequence = this.nextSequence++;
    this.setAt(event, this.heap.length);
    this.siftUp(event);
  }

  /** Does nothing if the event is not in the queue. */
  remove(event: ScheduledEvent): void {
    const hole = event.heapIndex;
    if (hole === -1) return;
    event.heapIndex = -1;
    const last = this.heap.pop() as ScheduledEvent;
    if (last === event) return;
    this.setAt(last, hole);
    this.siftUp(last);
    this.siftDown(last);
  }

  removeAllOf(owner: EventOwner): void {
    const remaining: ScheduledEvent[] = [];
    for (const event of this.heap) {
      if (event.owner === owner) event.heapIndex = -1;
      else remaining.push(event);
    }
    // A sorted array is a valid heap.
    this.heap = remaining.sort((left, right) => (isBefore(left, right) ? -1 : 1));
    remaining.forEach((event, index) => {
      event.heapIndex = index;
    });
  }

  private setAt(event: ScheduledEvent, index: number): void {
    this.heap[index] = event;
    event.heapIndex = index;
  }

  private siftUp(event: ScheduledEvent): void {
    while (event.heapIndex > 0) {
      const index = event.heapIndex;
      const parent = this.heap[(index - 1) >> 1] as ScheduledEvent;
      if (!isBefore(event, parent)) return;
      this.setAt(event, parent.heapIndex);
      this.setAt(parent, index);
    }
  }

  private siftDown(event: ScheduledEvent): void {
    for (;;) {
      const index = event.heapIndex;
      const left = this.heap[2 * index + 1];
      if (left === undefined) return;
      const right = this.heap[2 * index + 2];
      const child = right !== undefined && isBefore(right, left) ? right : left;
      if (!isBefore(child, event)) return;
      this.setAt(event, child.heapIndex);
      this.setAt(child, index);
    }
  }
}

function isBefore(left: ScheduledEvent, right: ScheduledEvent): boolean {
  return left.atMicros < right.atMicros || (left.atMicros === right.atMicros && left.sequence < right.sequence);
}
