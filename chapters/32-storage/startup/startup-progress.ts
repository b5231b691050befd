/** Logs the progress of a slow recovery. A fast one logs nothing. */
import type { Clock, DiskFile, Log } from '#00-introduction/world.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';

/** The time before the first message, and between messages. */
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

  /** Wraps a file so that sequential reads report their progress. */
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

  /** Logs a summary of what was loaded, but only if progress was logged. */
  finish(summary: string): void {
    if (this.lastLoggedMs === this.startMs) return;
    const seconds = (this.clock.monotonicMs() - this.startMs) / 1000;
    this.log.info(`loaded ${summary} in ${seconds.toFixed(1)} s`);
  }
}

const megabytes = (bytes: number): number => Math.round(bytes / 1e6);
