/** Records a timeline by sampling the clients periodically. */
import type { AckSample, Timeline, TimelineEvent } from './timeline.js';

const SAMPLE_INTERVAL_MS = 50;

/** A client and the paths of its acknowledged writes. */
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

  /** Records an event at the current time. */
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
