/** Notes how a play goes, by looking at the clients again and again. */
import type { AckSample, Timeline, TimelineEvent } from './timeline.js';

const SAMPLE_INTERVAL_MS = 50;

/** Who writes, and what it was told is written. */
export interface RecordedClient {
  readonly name: string;
  readonly acknowledged: readonly string[];
}

export class TimelineRecorder implements Disposable {
  private readonly clients: readonly RecordedClient[];
  private readonly startedMs = performance.now();
  private readonly timer = setInterval(() => this.sample(), SAMPLE_INTERVAL_MS);
  private readonly writes: ReadonlyMap<string, AckSample[]>;
  private readonly events: TimelineEvent[] = [];
  private readonly lastCounts = new Map<string, number>();

  constructor(clients: readonly RecordedClient[]) {
    this.clients = clients;
    this.writes = new Map(clients.map(({ name }) => [name, []]));
  }

  /** @param text what happens at this moment */
  recordEvent(text: string): void {
    this.events.push({ atMs: this.elapsedMs(), text });
  }

  finish(): Timeline {
    this.sample();
    return { durationMs: this.elapsedMs(), writes: this.writes, events: this.events };
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer);
  }

  private sample(): void {
    const atMs = this.elapsedMs();
    for (const { name, acknowledged } of this.clients) {
      const count = acknowledged.length - (this.lastCounts.get(name) ?? 0);
      if (count > 0) this.writes.get(name)?.push({ atMs, count });
      this.lastCounts.set(name, acknowledged.length);
    }
  }

  private readonly elapsedMs = (): number => performance.now() - this.startedMs;
}
