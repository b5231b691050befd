/** Tells in the server's log how far a start is. A quick one says nothing. */
import type { Clock, DiskFile, Log } from '#00-introduction/world.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';

/** Between two lines, and before the first one. */
const INTERVAL_MS = 3000;

export class StartupProgress {
  private readonly clock: Clock;
  private readonly log: Log;
  private readonly startMs: number;
  private lastLoggedMs: number;

  constructor(clock: Clock, log: Log) {
    this.clock = clock;
    this.log = log;
    this.startMs = clock.monotonicMs();
    this.lastLoggedMs = this.startMs;
  }

  /** The same file. Whoever reads it from front to back is watched. */
  track(file: Pick<DiskFile, 'path' | 'sizeBytes' | 'read'>): ByteSource {
    const sizeBytes = file.sizeBytes();
    return {
      path: file.path,
      read: (into, positionBytes) => {
        const nowMs = this.clock.monotonicMs();
        if (nowMs - this.lastLoggedMs >= INTERVAL_MS) {
          this.lastLoggedMs = nowMs;
          this.log.info(`reading ${file.path}: ${megabytes(positionBytes)} of ${megabytes(sizeBytes)} MB`);
        }
        return file.read(into, positionBytes);
      },
    };
  }

  /** @param summary what was read, in the end */
  finish(summary: string): void {
    if (this.lastLoggedMs === this.startMs) return;
    const seconds = (this.clock.monotonicMs() - this.startMs) / 1000;
    this.log.info(`read ${summary} in ${seconds.toFixed(1)} s`);
  }
}

const megabytes = (bytes: number): number => Math.round(bytes / 1e6);
