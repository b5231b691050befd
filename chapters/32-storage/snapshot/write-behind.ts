/**
 * Writes a long file while its next part is being produced. It also fsyncs along the way: a single fsync at the end would
 * delay startup, and keep the disk busy for long enough to stall client writes.
 *
 * Invariant: at most one write and one fsync are in flight, and `finish` succeeds only if all of them did.
 */
import type { DiskFile } from '#00-introduction/world.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';

export class WriteBehind {
  private readonly file: Pick<DiskFile, 'write' | 'sync'>;
  private readonly fsyncIntervalBytes: number;
  /** The bytes of the write that is in flight. */
  private readonly copy = new BinaryOutputArchive();
  private positionBytes = 0;
  private syncedBytes = 0;
  private lastWrite: Promise<void> | null = null;
  private lastFsync: Promise<void> | null = null;

  constructor(file: Pick<DiskFile, 'write' | 'sync'>, fsyncIntervalBytes: number) {
    this.file = file;
    this.fsyncIntervalBytes = fsyncIntervalBytes;
  }

  /**
   * Resolves when the write has begun, and the caller may reuse `bytes`.
   * @throws {DiskError} (as a rejection) from an earlier write or fsync
   */
  async append(bytes: Uint8Array): Promise<void> {
    await this.lastWrite;
    if (this.positionBytes - this.syncedBytes >= this.fsyncIntervalBytes) {
      await this.lastFsync;
      this.lastFsync = awaitedLater(this.file.sync());
      this.syncedBytes = this.positionBytes;
    }
    this.copy.reset();
    this.copy.writeRaw(bytes);
    this.lastWrite = awaitedLater(this.file.write(this.copy.bytes(), this.positionBytes));
    this.positionBytes += bytes.length;
  }

  /** Makes the whole file durable. @throws {DiskError} (as a rejection) */
  async finish(): Promise<void> {
    await this.lastWrite;
    // The kernel reports a lost write to only one fsync, so the last one cannot vouch for the others.
    await this.lastFsync;
    await this.file.sync();
  }
}

/** Keeps an early failure from counting as an unhandled rejection. */
function awaitedLater(operation: Promise<void>): Promise<void> {
  operation.catch(() => {});
  return operation;
}
