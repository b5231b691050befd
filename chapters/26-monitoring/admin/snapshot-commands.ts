/**
 * The commands of the admin server that hand out a snapshot, and take one for all data.
 *
 *     curl -H 'Authorization: digest root:secret' localhost:8080/commands/snapshot -o payout.snapshot
 *     curl -H 'Authorization: digest root:secret' localhost:8080/commands/restore --data-binary @payout.snapshot
 *
 * No log comes with this snapshot, so it is not fuzzy: it holds exactly the state at `last_zxid` (chapter 32).
 *
 * @apache server.admin.Commands.SnapshotCommand, server.admin.Commands.RestoreCommand
 */
import { type Clock, type Disk, DiskError } from '#00-introduction/world.js';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { parseSnapshotName, type SnapshotFileName, VERSION_FOLDER } from '#20-data-files/file-names.js';
import { PrefetchedFile } from '#20-data-files/io/prefetched-file.js';
import { isPlausibleSnapshot } from '#20-data-files/snapshot-format.js';
import type { AdminAnswer, AdminCommand, AdminRequest } from '#26-monitoring/admin/admin-command.js';
import { RestoreError } from '#29-zab/member/ensemble-restore.js';
import { UNFINISHED } from '#32-storage/snapshot-task.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';

type Settings = Pick<
  ServerConfig,
  'adminRateLimiterIntervalMs' | 'adminSnapshotEnabled' | 'adminRestoreEnabled' | 'serializeLastProcessedZxid'
>;

export interface Restorable {
  /** Puts a snapshot in the place of all data. */
  restore(snapshot: SnapshotFileName): Promise<Zxid>;
  /** Why it would not, as a member of an ensemble that does not lead. */
  readonly restoreRefusal?: string | null;
}

export function snapshotCommands(settings: Settings, clock: Clock, restorable: Restorable): readonly AdminCommand[] {
  const { adminRateLimiterIntervalMs: intervalMs, adminSnapshotEnabled, adminRestoreEnabled } = settings;
  const guarded =
    (isEnabled: boolean, run: AdminCommand['run']): AdminCommand['run'] =>
    (server, request) => {
      if (!isEnabled) return { status: 503, error: 'This command is disabled' };
      if (settings.serializeLastProcessedZxid) return run(server, request);
      return { status: 500, error: 'This command needs serializeLastProcessedZxid.enabled=true' };
    };
  const restore = oneAtATime(clock, intervalMs, restoreBy(restorable));
  return [
    {
      names: ['snapshot', 'snap'],
      method: 'GET',
      isGuarded: true,
      run: guarded(adminSnapshotEnabled, oneAtATime(clock, intervalMs, takeSnapshot)),
    },
    {
      names: ['restore', 'rest'],
      method: 'POST',
      isGuarded: true,
      run: guarded(adminRestoreEnabled, (server, request) =>
        restorable.restoreRefusal ? { status: 409, error: restorable.restoreRefusal } : restore(server, request),
      ),
    },
  ];
}

/** Who asks too often is told so, and also who asks while another one is still served. */
function oneAtATime(clock: Clock, intervalMs: number, run: AdminCommand['run']): AdminCommand['run'] {
  let nextMs = Number.NEGATIVE_INFINITY;
  let isUnderWay = false;
  return async (server, request) => {
    const nowMs = clock.monotonicMs();
    if (isUnderWay || nowMs < nextMs)
      return { status: 429, error: 'This command was used a moment ago; try again later' };
    nextMs = nowMs + intervalMs;
    isUnderWay = true;
    try {
      return await run(server, request);
    } finally {
      isUnderWay = false;
    }
  };
}

async function takeSnapshot({ database, world }: ZooKeeperServer, { parameters }: AdminRequest): Promise<AdminAnswer> {
  const file = await world.disk.openAsync(await database.takeSnapshotInTurn(), 'read');
  const last = parseSnapshotName(file.path.slice(file.path.lastIndexOf('/') + 1))?.zxid ?? 0n;
  const headers = { last_zxid: `0x${hex(last)}`, snapshot_size: String(file.sizeBytes()) };
  if ((parameters.get('streaming') ?? 'true').toLowerCase() === 'true') return { headers, file };
  file.close();
  return { headers };
}

const restoreBy =
  (restorable: Restorable): AdminCommand['run'] =>
  async ({ world, config }, { body }) => {
    const { disk, log } = world;
    const name = `${UNFINISHED}restore`;
    const path = `${config.dataDir}/${VERSION_FOLDER}/${name}`;
    try {
      await save(disk, path, body);
      const compression = await packedBy(disk, path);
      if (compression === undefined) return { status: 500, error: `What was sent is no whole snapshot; ${UNCHANGED}` };
      const last = await restorable.restore({ name, zxid: zxid(0n), compression });
      log.info(`a snapshot that somebody has sent has taken the place of all data, from transaction 0x${hex(last)} on`);
      return { fields: { last_zxid: Number(last) } };
    } catch (error) {
      if (!(error instanceof RecoveryError || error instanceof RestoreError || error instanceof DiskError)) throw error;
      log.warn('a snapshot that somebody has sent could not be restored', error);
      const isDamaged = error instanceof RecoveryError;
      return { status: 500, error: isDamaged ? `The snapshot is damaged; ${UNCHANGED}` : error.message };
    } finally {
      await disk.removeAsync(path).catch(unlessMissing);
    }
  };

const UNCHANGED = 'nothing has changed';

function unlessMissing(error: unknown): void {
  if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error;
}

async function save(disk: Disk, path: string, body: AsyncIterable<Uint8Array>): Promise<void> {
  const file = await disk.openAsync(path, 'create');
  try {
    let at = 0;
    for await (const piece of body) {
      await file.write(piece, at);
      at += piece.length;
    }
  } finally {
    file.close();
  }
}

/** A server that packs its snapshots hands them out like that. */
async function packedBy(disk: Disk, path: string): Promise<SnapshotFileName['compression'] | undefined> {
  const file = await disk.openAsync(path, 'read');
  try {
    const ends = new PrefetchedFile(file);
    await ends.prefetch(1);
    return (['gz', 'snappy', 'none'] as const).find((compression) => isPlausibleSnapshot(ends, compression));
  } finally {
    file.close();
  }
}
