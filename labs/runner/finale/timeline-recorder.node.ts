/** Notes how a play goes, by looking at the clients again and again. */
import type { Acknowledged, Course, Event } from './timeline.js';

const LOOK_MS = 50;

/** Who writes, and what it was told is written. */
export interface Client {
  readonly name: string;
  readonly acknowledged: readonly string[];
}

export class CourseRecorder implements Disposable {
  private readonly clients: readonly Client[];
  private readonly startedMs = performance.now();
  private readonly timer = setInterval(() => this.look(), LOOK_MS);
  private readonly writes: ReadonlyMap<string, Acknowledged[]>;
  private readonly events: Event[] = [];
  private readonly seen = new Map<string, number>();

  constructor(clients: readonly Client[]) {
    this.clients = clients;
    this.writes = new Map(clients.map(({ name }) => [name, []]));
  }

  /** @param text what happens at this moment */
  note(text: string): void {
    this.events.push({ atMs: this.nowMs(), text });
  }

  end(): Course {
    this.look();
    return { durationMs: this.nowMs(), writes: this.writes, events: this.events };
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer);
  }

  private look(): void {
    const atMs = this.nowMs();
    for (const { name, acknowledged } of this.clients) {
      const count = acknowledged.length - (this.seen.get(name) ?? 0);
      if (count > 0) this.writes.get(name)?.push({ atMs, count });
      this.seen.set(name, acknowledged.length);
    }
  }

  private readonly nowMs = (): number => performance.now() - this.startedMs;
}
