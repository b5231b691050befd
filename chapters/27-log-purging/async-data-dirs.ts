/**
 * A non-blocking view of the data directories, for `Autopurge` in a running server. A purge reads the directory
 * listings synchronously, but listing a directory can block. This class therefore refreshes them asynchronously before
 * each step of a purge: when its timer fires, and after each checksum and each deletion.
 */
import { type Clock, DiskError } from '#00-introduction/world.js';
import { type LogFileName, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { DataDirs } from '#27-log-purging/data-dirs.js';

interface Listing {
  readonly snapshots: SnapshotFileName[];
  readonly logs: LogFileName[];
}

export class AsyncDataDirs extends DataDirs {
  /** Null until the first refresh. The purge at startup may block, because the server is not serving yet. */
  private listing: Listing | DiskError | null = null;

  /** The clock for `Autopurge`: its timers refresh the listings first. */
  readonly purgeClock: Clock = {
    monotonicMs: () => this.clock.monotonicMs(),
    wallMs: () => this.clock.wallMs(),
    atEndOfTurn: (run) => this.clock.atEndOfTurn(run),
    schedule: (delayMs, run, isBackground) =>
      this.clock.schedule(delayMs, () => void this.refresh().then(run), isBackground),
  };

  override get snapshots(): SnapshotFileName[] {
    return this.cachedListing?.snapshots ?? super.snapshots;
  }

  override get logs(): LogFileName[] {
    return this.cachedListing?.logs ?? super.logs;
  }

  override async isValid(snapshot: SnapshotFileName): Promise<boolean> {
    const isValid = await super.isValid(snapshot);
    await this.refresh();
    return isValid;
  }

  override async remove(file: SnapshotFileName | LogFileName): Promise<void> {
    await super.remove(file);
    await this.refresh();
  }

  /** @throws {DiskError} if the last refresh failed */
  private get cachedListing(): Listing | null {
    if (this.listing instanceof DiskError) throw this.listing;
    return this.listing;
  }

  private async refresh(): Promise<void> {
    const { disk, directories } = this;
    try {
      const [snapshots, logs] = await Promise.all([
        disk.listAsync(directories.snapshotDirectory),
        disk.listAsync(directories.logDirectory),
      ]);
      this.listing = { snapshots: sortSnapshotNames(snapshots), logs: sortLogNames(logs) };
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.listing = error;
    }
  }
}
