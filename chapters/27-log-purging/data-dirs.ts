/**
 * A server's `version-2` directories, as the purge accesses them while the server is running. Listing a directory can
 * block, and takes time for each file, so the listings are cached. They are refreshed after each verification, and
 * after a deletion if a verified snapshot has disappeared.
 */
import { type Clock, type Disk, DiskError } from '#00-introduction/world.js';
import { type LogFileName, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { PrefetchedFile } from '#20-data-files/io/prefetched-file.js';
import { hasValidSnapshotChecksum } from '#20-data-files/io/snapshot-checksum.js';
import type { PurgeableDirs } from '#27-log-purging/purge.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { ignoreMissingFile } from '#runtime/missing-file.js';

/** More than one checksum slice needs, even for a compressed file. */
const PREFETCH_BYTES = 0x20_0000;

interface Listing {
  readonly snapshots: SnapshotFileName[];
  readonly logs: LogFileName[];
}

export class DataDirs implements PurgeableDirs {
  private readonly clock: Clock;
  private readonly disk: Disk;
  private readonly directories: DataDirectories;
  private readonly prefix: string;
  private cached: Listing | DiskError | null = null;
  private verifiedNames = new Set<string>();

  /** @param prefix selects the files of a discarded history instead of the live ones */
  constructor(
    { clock, disk }: { readonly clock: Clock; readonly disk: Disk },
    directories: DataDirectories,
    prefix = '',
  ) {
    this.clock = clock;
    this.disk = disk;
    this.directories = directories;
    this.prefix = prefix;
  }

  get snapshots(): SnapshotFileName[] {
    return this.listing.snapshots;
  }

  get logs(): LogFileName[] {
    return this.listing.logs;
  }

  /**
   * Verifies a snapshot's checksum, yielding to the event loop between slices.
   * @returns false also if the file is missing or unreadable, since recovery could not use it either
   */
  async isValid(snapshot: SnapshotFileName): Promise<boolean> {
    const isValid = await this.hasValidChecksum(snapshot);
    if (isValid) this.verifiedNames.add(snapshot.name);
    await this.refresh();
    return isValid;
  }

  private async hasValidChecksum({ name }: SnapshotFileName): Promise<boolean> {
    try {
      const file = await this.disk.openAsync(`${this.directories.snapshotDirectory}/${this.prefix}${name}`, 'read');
      try {
        const prefetched = new PrefetchedFile(file);
        await prefetched.prefetch(PREFETCH_BYTES);
        return await hasValidSnapshotChecksum(prefetched, async () => {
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
      await this.disk.removeAsync(`${directory}/${this.prefix}${file.name}`);
    } catch (error) {
      ignoreMissingFile(error);
    }
    await this.disk.syncDirectoryAsync(directory);
    await this.updateListing(file);
  }

  /** Lists the directories without blocking. If that fails, the next use of a listing throws the error. */
  async refresh(): Promise<void> {
    const { disk, directories } = this;
    try {
      const [snapshots, logs] = await Promise.all([
        disk.listAsync(directories.snapshotDirectory),
        disk.listAsync(directories.logDirectory),
      ]);
      this.cached = this.parseListing(snapshots, logs);
      this.verifiedNames = new Set(
        this.snapshots.map(({ name }) => name).filter((name) => this.verifiedNames.has(name)),
      );
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.cached = error;
    }
  }

  private async updateListing({ name: removed }: LogFileName): Promise<void> {
    const { snapshots, logs } = this.listing;
    this.verifiedNames.delete(removed);
    if (snapshots.at(-1)?.name === removed) this.cached = { snapshots: snapshots.slice(0, -1), logs };
    else if (logs[0]?.name === removed) this.cached = { snapshots, logs: logs.slice(1) };
    else return this.refresh();
    const paths = [...this.verifiedNames].map((name) => `${this.directories.snapshotDirectory}/${this.prefix}${name}`);
    await Promise.all(paths.map((path) => this.disk.sizeAsync(path))).catch(() => this.refresh());
  }

  /** Blocks if there has been no `refresh` yet. @throws {DiskError} */
  private get listing(): Listing {
    const { disk, directories } = this;
    this.cached ??= this.parseListing(disk.list(directories.snapshotDirectory), disk.list(directories.logDirectory));
    if (this.cached instanceof DiskError) throw this.cached;
    return this.cached;
  }

  private parseListing(snapshots: readonly string[], logs: readonly string[]): Listing {
    const { prefix } = this;
    const unprefixed = (names: readonly string[]): string[] =>
      names.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
    return { snapshots: sortSnapshotNames(unprefixed(snapshots)), logs: sortLogNames(unprefixed(logs)) };
  }

  private yieldToEventLoop(): Promise<void> {
    return new Promise((resolve) => this.clock.schedule(0, resolve));
  }
}
