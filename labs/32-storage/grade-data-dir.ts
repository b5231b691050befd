/** A real data directory on a simulated disk. It is built once, and each recovery can run with some files deleted. */

import type { Disk, Log } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import type { RecoverySettings } from '#32-storage/data-files.js';
import { applyTransaction } from '#32-storage/tree-and-sessions.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import { DataDirFixture, LOG_DIR, SNAPSHOT_DIR } from '#testing/fixtures/data-dir-fixture.js';
import { formatData, SETTINGS, txn } from './grade-files.js';

type Recover = typeof import('#32-storage/recovery.js').recover;

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => txn(from + index));

export class StoredDataDir {
  private static dataDir: Promise<StoredDataDir> | null = null;
  readonly names: readonly string[];
  private readonly disk: Disk;

  static get(): Promise<StoredDataDir> {
    StoredDataDir.dataDir ??= StoredDataDir.create();
    return StoredDataDir.dataDir;
  }

  /** Writes ten transactions, with snapshots at zxids 0, 4 and 8. The one at 4 is fuzzy and finishes after 6. */
  private static async create(): Promise<StoredDataDir> {
    const fixture = new DataDirFixture();
    const data = { tree: DataTree.fresh({ extendedTypes: true, digest: true }), sessionTimeoutsMs: new Map() };
    const apply = (from: number, to: number): void => {
      for (const transaction of range(from, to)) applyTransaction(data, transaction);
    };
    const writeSnapshot = (): Promise<string> => fixture.writeSnapshot(data.tree, data.sessionTimeoutsMs);
    await writeSnapshot();
    apply(1, 4);
    const stop = fixture.simulation.onEvent((event) => {
      if (event.kind !== 'create') return;
      stop();
      apply(5, 6);
    });
    await writeSnapshot();
    apply(7, 8);
    await writeSnapshot();
    const logs = [
      [1, 3],
      [4, 7],
      [8, 10],
    ] as const;
    for (const [from, to] of logs) fixture.writeLog(...range(from, to));
    return new StoredDataDir(fixture.disk);
  }

  private constructor(disk: Disk) {
    this.disk = disk;
    this.names = [SNAPSHOT_DIR, LOG_DIR].flatMap((dataDir) => disk.list(dataDir));
  }

  /** Runs recovery without the files in `deleted`, and returns the results with labels for failure messages. */
  recover(
    recover: Recover,
    deleted: readonly string[],
    settings: Partial<RecoverySettings> = {},
  ): Readonly<Record<string, unknown>> {
    const disk = new DryRunDisk(this.disk);
    for (const name of deleted) disk.remove(`${name.startsWith('log') ? LOG_DIR : SNAPSHOT_DIR}/${name}`);
    let warnings = 0;
    const log: Log = { info() {}, warn: () => void warnings++, error() {} };
    const dirs = { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR, digest: true };
    const recovered = recover(disk, log, { ...SETTINGS, ...dirs, ...settings });
    const { replayed, lastTimeMs, lastSessions, digestsCompared, digestMismatches, isNew, isComplete } = recovered;
    return {
      data: formatData(recovered),
      replayed,
      warnings,
      isNew,
      isComplete,
      lastTimeMs,
      lastSessions: [...lastSessions].map(String),
      digestsCompared,
      digestMismatches,
    };
  }
}
