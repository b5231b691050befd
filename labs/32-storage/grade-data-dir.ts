/** A real data directory on a simulated disk. It is built once, and each recovery can see some files as deleted or corrupt. */

import type { Disk, DiskFile, Log } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { INCOMPLETE_SNAPSHOT_PHRASE, MISMATCH_PHRASE } from '#01-data-model/digest/digest-verifier.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { RecoverySettings } from '#32-storage/database/data-files.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import { DataDirFixture, LOG_DIR, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { formatData, SETTINGS, txn } from './grade-files.js';

type Recover = typeof import('#32-storage/recovery.js').recover;

const freshData = (): TreeAndSessions => ({
  tree: DataTree.fresh({ extendedTypes: true, digest: true }),
  sessionTimeoutsMs: new Map(),
});

/** Returns ten transactions with digests. The clock jumps back before the eighth, and the last digest is wrong. */
function createHistory(): Transaction[] {
  const data = freshData();
  return Array.from({ length: 10 }, (_, index) => {
    const { header, body } = txn(index + 1);
    const transaction = { header: { ...header, time: header.time - (index < 7 ? 0 : 100) }, body, digest: null };
    applyTransaction(data, transaction);
    const treeDigest = index === 9 ? 1n : (data.tree.digest?.value ?? 0n);
    return { ...transaction, digest: { version: DIGEST_VERSION, treeDigest } };
  });
}

/** Presents the corrupt files as empty, which for a log means unwritten, and counts how often a snapshot is opened. */
class FaultyDisk extends DryRunDisk {
  snapshotsOpened = 0;
  private readonly corrupt: readonly string[];

  constructor(disk: Disk, deleted: readonly string[], corrupt: readonly string[]) {
    super(disk);
    this.corrupt = corrupt.map(pathOf);
    for (const name of deleted) this.remove(pathOf(name));
  }

  override open(path: string, mode: 'read' | 'write' | 'create'): DiskFile {
    if (path.startsWith(SNAPSHOT_DIR)) this.snapshotsOpened++;
    return super.open(path, this.corrupt.includes(path) ? 'create' : mode);
  }
}

const pathOf = (name: string): string => `${name.startsWith('log') ? LOG_DIR : SNAPSHOT_DIR}/${name}`;

export class StoredDataDir {
  private static dataDir: Promise<StoredDataDir> | null = null;
  readonly names: readonly string[];
  /** The number of snapshot files that the latest recovery opened. */
  snapshotsLoaded = 0;
  private readonly disk: Disk;

  static get(): Promise<StoredDataDir> {
    StoredDataDir.dataDir ??= StoredDataDir.create();
    return StoredDataDir.dataDir;
  }

  /** Writes ten transactions, with snapshots at zxids 0, 4 and 8. The one at 4 is fuzzy and finishes after 6. */
  private static async create(): Promise<StoredDataDir> {
    const fixture = new DataDirFixture();
    const data = freshData();
    const history = createHistory();
    const range = (from: number, to: number): Transaction[] => history.slice(from - 1, to);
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
    corrupt: readonly string[] = [],
    settings: Partial<RecoverySettings> = {},
  ): Readonly<Record<string, unknown>> {
    const disk = new FaultyDisk(this.disk, deleted, corrupt);
    const warnings: string[] = [];
    const log: Log = { info() {}, warn: (message) => void warnings.push(message), error() {} };
    const dirs = { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR, digest: true };
    const recovered = recover(disk, log, { ...SETTINGS, ...dirs, ...settings });
    this.snapshotsLoaded = disk.snapshotsOpened;
    const { replayed, lastTimeMs, lastSessions, digestsCompared, digestMismatches, isNew, isComplete } = recovered;
    return {
      data: formatData(recovered),
      replayed,
      // An answer may log further warnings of its own.
      warnsOfMismatch: warnings.some((message) => message.includes(MISMATCH_PHRASE)),
      warnsOfIncompleteSnapshot: warnings.some((message) => message.includes(INCOMPLETE_SNAPSHOT_PHRASE)),
      isNew,
      isComplete,
      lastTimeMs,
      lastSessions: [...lastSessions].map(String).sort(),
      digestsCompared,
      digestMismatches,
    };
  }
}
