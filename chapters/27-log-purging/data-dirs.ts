/** A server's `version-2` directories, as the purge accesses them while the server is running. */
import { type Clock, type Disk, DiskError } from '#00-introduction/world.js';
import { type LogFileName, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { PrefetchedFile } from '#20-data-files/io/prefetched-file.js';
import { hasValidSnapshotChecksum } from '#20-data-files/io/snapshot-checksum.js';
import type { PurgeableDirs } from '#27-log-purging/purge.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';
import { ignoreMissingFile } from '#runtime/missing-file.js';

/** More than one checksum slice needs, even for a compressed file. */
const PREFETCH_BYTES = 0x20_0000;

export class DataDirs implements PurgeableDirs {
  protected readonly clock: Clock;
  protected readonly disk: Disk;
  protected readonly directories: DataDirectories;

  constructor({ clock, disk }: { readonly clock: Clock; readonly disk: Disk }, directories: DataDirectories) {
    this.clock = clock;
    this.disk = disk;
    this.directories = directories;
  }

  get snapshots(): SnapshotFileName[] {
    return sortSnapshotNames(this.disk.list(this.directories.snapshotDirectory));
  }

  get logs(): LogFileName[] {
    return sortLogNames(this.disk.list(this.directories.logDirectory));
  }

  /**
   * Verifies a snapshot's checksum, yielding to the event loop between slices.
   * @returns false also if the file is missing or unreadable, since recovery could not use it either
   */
  async isValid({ name, compression }: SnapshotFileName): Promise<boolean> {
    try {
      const file = await this.disk.openAsync(`${this.directories.snapshotDirectory}/${name}`, 'read');
      try {
        const prefetched = new PrefetchedFile(file);
        await prefetched.prefetch(PREFETCH_BYTES);
        return await hasValidSnapshotChecksum(prefetched, compression, async () => {
          await prefetched.prefetch(PREFETCH_BYTES);
          await this.yieldToEventLoop();
        });
      } finally {
        file.close();
      }
    } catch (error) {
      if (error instanceof DiskError) return false;
      throw error;
    }
  }

  /** @throws {DiskError} (as a rejection) */
  async remove(file: SnapshotFileName | LogFileName): Promise<void> {
    const { snapshotDirectory, logDirectory } = this.directories;
    const directory = 'compression' in file ? snapshotDirectory : logDirectory;
    try {
      await this.disk.removeAsync(`${directory}/${file.name}`);
    } catch (error) {
      ignoreMissingFile(error);
    }
    await this.disk.syncDirectoryAsync(directory);
  }

  private yieldToEventLoop(): Promise<void> {
    return new Promise((resolve) => this.clock.schedule(0, resolve));
  }
}
