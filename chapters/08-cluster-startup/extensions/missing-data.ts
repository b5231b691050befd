/**
 * Decides how a member may vote if it lacks data. It may be new, or it may have lost writes that it had acknowledged, and
 * then its vote could elect a leader without them. The restriction ends once it has synced with a leader, or if the
 * operator creates a file named `initialize`.
 *
 * Apache's server restricts only an empty member, and only with `db.autocreate=false`.
 *
 * @apache server.persistence.FileTxnSnapLog#restore, zkServer-initialize.sh
 */
import type { Disk, World } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { hasHistory } from '#15-fast-leader-election/extensions/empty-voter.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { DATA_MISSING_FILE, isDataMissing, markDataMissing } from '#32-storage/startup/data-missing.js';
import type { StartupFindings } from '#32-storage/startup/startup-findings.js';
import { bestEffort } from '#runtime/disk-errors.js';

export const INITIALIZE_FILE = 'initialize';

export class MissingData {
  /** `restricted` is the vote of an `EmptyVoter`. With `none`, the server can only join an established leader. */
  vote: 'full' | 'restricted' | 'none' = 'full';
  private readonly world: Pick<World, 'disk' | 'log'>;
  private readonly snapshotDirectory: string;
  private readonly dataLogDir: string;

  constructor(world: Pick<World, 'disk' | 'log'>, dirs: Pick<ServerConfig, 'dataDir' | 'dataLogDir'>) {
    this.world = world;
    this.snapshotDirectory = `${dirs.dataDir}/${VERSION_DIR}`;
    this.dataLogDir = dirs.dataLogDir;
  }

  /** Must be called before the first snapshot is written, after which the directory no longer looks empty. */
  detect(
    { isNew, isLogTailMissing }: Pick<StartupFindings, 'isNew' | 'isLogTailMissing'>,
    autocreateDb: boolean,
  ): void {
    const { disk } = this.world;
    if (disk.exists(`${this.dataLogDir}/${INITIALIZE_FILE}`)) {
      removeIfExists(disk, this.snapshotDirectory, DATA_MISSING_FILE);
      removeIfExists(disk, this.dataLogDir, INITIALIZE_FILE);
      return;
    }
    if (isNew) markDataMissing(disk, this.snapshotDirectory);
    // Such a server could not lead either: its tree may hold part of a transaction.
    if (isLogTailMissing) this.vote = 'none';
    else if (isDataMissing(disk, this.snapshotDirectory)) this.vote = autocreateDb ? 'restricted' : 'none';
  }

  /** The voters of a new ensemble have nothing to lose, even if their first epoch is interrupted. */
  onElected(winner: Candidate): void {
    if (this.vote === 'restricted' && !hasHistory(winner)) this.onSynchronized();
  }

  onSynchronized(): void {
    if (this.vote === 'full') return;
    this.vote = 'full';
    const { disk, log } = this.world;
    bestEffort(log, `remove ${DATA_MISSING_FILE}`, () =>
      removeIfExists(disk, this.snapshotDirectory, DATA_MISSING_FILE),
    );
  }
}

function removeIfExists(disk: Disk, directory: string, name: string): void {
  const path = `${directory}/${name}`;
  if (!disk.exists(path)) return;
  disk.remove(path);
  disk.syncDirectory(directory);
}
