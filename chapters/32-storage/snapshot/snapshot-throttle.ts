/**
 * Throttles a background snapshot by pausing after each slice for nine times as long as the slice took. A snapshot of a
 * million nodes then takes ten seconds instead of one, but costs clients only a tenth of their write throughput.
 *
 * A snapshot that falls behind the log is not throttled, because recovery has to replay whatever is logged meanwhile.
 */
import type { Clock, Timer } from '#00-introduction/world.js';

const PAUSE_FACTOR = 9;
/** Caps the pause, because a slice appears slow when the whole machine is overloaded. */
const MAX_PAUSE_MS = 50;
/** Up to this size, a snapshot is too quick to fall behind. */
const SMALL_SNAPSHOT_BYTES = 0x100_0000;
/** Replaying a byte of log takes about this many times as long as loading a byte of snapshot. */
const REPLAY_COST_FACTOR = 1.5;
/** A snapshot should finish before a new one would save this fraction of the time that it takes to load. */
const MAX_SNAPSHOT_SAVING = 0.4;

interface SnapshotProgress {
  readonly writtenBytes: number;
  /** The size of the tree when the snapshot began. */
  readonly snapshotBytes: number;
  /** How much has been logged since then. */
  readonly logBytes: number;
  /** The size of the tree now. */
  readonly treeBytes: number;
}

/** Whether, at the current pace, the log will have grown too long by the time that the snapshot is finished. */
export function isSnapshotBehind({ writtenBytes, snapshotBytes, logBytes, treeBytes }: SnapshotProgress): boolean {
  if (snapshotBytes <= SMALL_SNAPSHOT_BYTES) return false;
  const saving = (snapshotBytes + REPLAY_COST_FACTOR * logBytes) / treeBytes - 1;
  return writtenBytes / snapshotBytes < saving / MAX_SNAPSHOT_SAVING;
}

export class SnapshotThrottle {
  private readonly clock: Clock;
  private readonly isBehind: (writtenBytes: number) => boolean;
  private writtenBytes = 0;
  private sliceStartMs: number;
  private isDisabled = false;
  private pause: { readonly timer: Timer; readonly resume: () => void } | null = null;

  /** @param isBehind is given the uncompressed size of the slices so far */
  constructor(clock: Clock, isBehind: (writtenBytes: number) => boolean = () => false) {
    this.clock = clock;
    this.isBehind = isBehind;
    this.sliceStartMs = clock.monotonicMs();
  }

  /** The time since the current slice started. Read it before yielding, so that it covers only the snapshot's work. */
  get sliceElapsedMs(): number {
    return this.clock.monotonicMs() - this.sliceStartMs;
  }

  /** Await this after each slice. The next slice starts when it resolves. */
  async pauseAfterSlice(sliceElapsedMs: number, sliceBytes = 0): Promise<void> {
    this.writtenBytes += sliceBytes;
    const pauseMs = Math.min(PAUSE_FACTOR * sliceElapsedMs, MAX_PAUSE_MS);
    if (pauseMs > 0 && !this.isDisabled && !this.isBehind(this.writtenBytes)) {
      await new Promise<void>((resolve) => {
        this.pause = { timer: this.clock.schedule(pauseMs, resolve), resume: resolve };
      });
      this.pause = null;
    }
    this.sliceStartMs = this.clock.monotonicMs();
  }

  /** Ends throttling, because a caller is waiting for the snapshot. */
  disable(): void {
    this.isDisabled = true;
    this.pause?.timer.cancel();
    this.pause?.resume();
  }
}
