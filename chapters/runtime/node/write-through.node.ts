/**
 * Saves a trip to the thread pool when a write is followed by an fsync. A write through a second descriptor, opened
 * with O_DSYNC, is durable when it completes, so the fsync has nothing left to do.
 *
 * That descriptor is used only to overwrite a file whose contents are all durable, which is how entries go into a
 * preallocated log. A file that grows, or that is never fsynced, is faster with ordinary writes.
 *
 * Invariant: an fsync is skipped only if every completed change is durable.
 */
import fs from 'node:fs';
import { promisify } from 'node:util';

/** Only there is O_DSYNC as durable as Node's fdatasync, which on macOS also flushes the drive's cache. */
const IS_SUPPORTED = process.platform === 'linux';

export class WriteThrough {
  readonly fd: number;
  private endBytes = 0;
  private changeCount = 0;
  /** The number of changes that an fsync has covered. A new file needs one even if it is empty. */
  private syncedCount = -1;

  private constructor(fd: number) {
    this.fd = fd;
  }

  /** @returns null if the system cannot do it, in which case writes and fsyncs stay separate */
  static async open(path: string): Promise<WriteThrough | null> {
    if (!IS_SUPPORTED) return null;
    try {
      return new WriteThrough(await promisify(fs.open)(path, fs.constants.O_WRONLY | fs.constants.O_DSYNC));
    } catch {
      return null;
    }
  }

  get isDurable(): boolean {
    return this.syncedCount === this.changeCount;
  }

  /** Whether a write that ends at this position should go through `fd`. */
  accepts(endBytes: number): boolean {
    return this.isDurable && endBytes <= this.endBytes;
  }

  /** Records a change that has completed or failed, and is not known to be durable. */
  onChanged(endBytes: number): void {
    this.changeCount++;
    this.endBytes = Math.max(this.endBytes, endBytes);
  }

  /** @returns the function to call if the fsync succeeds. It covers only the changes that came before its start. */
  onSyncStart(): () => void {
    const { changeCount } = this;
    return () => {
      this.syncedCount = changeCount;
    };
  }
}
