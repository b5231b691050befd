/**
 * A snapshot's file, which is fsynced in the background as it grows. A single fsync at the end would delay startup, and
 * keep the disk busy for long enough to stall client writes. Only Zoowalk does this.
 *
 * Invariant: at most one fsync is in flight, and `finish` succeeds only if all of them did.
 */
import type { DiskFile } from '#00-introduction/world.js';

export class SnapshotFile {
  private readonly file: Pick<DiskFile, 'write' | 'sync'>;
  private readonly fsyncIntervalBytes: number;
  private positionBytes = 0;
  private syncedBytes = 0;
  private lastFsync: Promise<void> | null = null;

  constructor(file: Pick<DiskFile, 'write' | 'sync'>, fsyncIntervalBytes: number) {
    this.file = file;
    this.fsyncIntervalBytes = fsyncIntervalBytes;
  }

  /** @throws {DiskError} (as a rejection) from this write or an earlier fsync */
  async append(bytes: Uint8Array): Promise<void> {
    await this.file.write(bytes, this.positionBytes);
    this.positionBytes += bytes.length;
    if (this.positionBytes - this.syncedBytes < this.fsyncIntervalBytes) return;
    await this.lastFsync;
    this.syncedBytes = this.positionBytes;
    this.lastFsync = this.file.sync();
    // A failure is reported when the promise is awaited, and must not count as unhandled until then.
    this.lastFsync.catch(() => {});
  }

  /** Makes the whole file durable. @throws {DiskError} (as a rejection) */
  async finish(): Promise<void> {
    // The kernel reports a lost write to only one fsync, so the last one cannot vouch for the others.
    await this.lastFsync;
    await this.file.sync();
  }
}
