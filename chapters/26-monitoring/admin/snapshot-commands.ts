/**
 * The admin commands for backup and restore: `snapshot` downloads a snapshot, and `restore` replaces all data with one.
 * site/operations/backups.md shows how to call them.
 *
 * A backup comes without a transaction log, so it cannot be fuzzy: it holds exactly the state at `last_zxid` (chapter
 * 32).
 *
 * @apache server.admin.Commands.SnapshotCommand, server.admin.Commands.RestoreCommand
 */
import { type Clock, DiskError } from '#00-introduction/world.js';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { parseSnapshotName, type SnapshotFileName, VERSION_DIR } from '#20-data-files/file-names.js';
import type { AdminCommand, AdminRequest, CommandResponse } from '#26-monitoring/admin/admin-command.js';
import { RestoreError } from '#29-zab/member/ensemble-restore.js';
import { saveUpload, UploadError } from '#32-storage/restore/save-upload.js';
import { UNFINISHED_PREFIX } from '#32-storage/snapshot-task.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { ignoreDiskError } from '#runtime/disk-errors.js';

type Settings = Pick<
  ServerConfig,
  'adminRateLimiterIntervalMs' | 'adminSnapshotEnabled' | 'adminRestoreEnabled' | 'serializeLastProcessedZxid'
>;

export interface Restorable {
  /** Replaces all data with the snapshot, and returns the zxid of the restored state. */
  restore(snapshot: SnapshotFileName & { readonly authorize?: AdminRequest['authorize'] }): Promise<Zxid>;
  /** Set if a restore would be rejected, for example because this member is not the leader. */
  readonly restoreRejectionReason?: string | null;
}

export function snapshotCommands(settings: Settings, clock: Clock, restorable: Restorable): readonly AdminCommand[] {
  const { adminRateLimiterIntervalMs: intervalMs, adminSnapshotEnabled, adminRestoreEnabled } = settings;
  const whenEnabled =
    (isEnabled: boolean, run: AdminCommand['run']): AdminCommand['run'] =>
    (server, request) => {
      if (!isEnabled) return { status: 503, error: 'This command is disabled' };
      if (settings.serializeLastProcessedZxid) return run(server, request);
      return { status: 500, error: 'This command requires serializeLastProcessedZxid.enabled=true' };
    };
  const restore = countingFailures('restore', rateLimited(clock, intervalMs, createRestoreHandler(restorable)));
  return [
    {
      names: ['snapshot', 'snap'],
      method: 'GET',
      requiresAuth: true,
      run: whenEnabled(
        adminSnapshotEnabled,
        countingFailures('snapshot', rateLimited(clock, intervalMs, takeSnapshot)),
      ),
    },
    {
      names: ['restore', 'rest'],
      method: 'POST',
      requiresAuth: true,
      run: whenEnabled(adminRestoreEnabled, async (server, request) => {
        const error = restorable.restoreRejectionReason;
        if (!error) return restore(server, request);
        // Apache's procedure moves each server's files away before it sends that server the snapshot.
        await server.database.snapshotter.takeIfMissing();
        return { status: 409, error };
      }),
    },
  ];
}

function countingFailures(command: 'snapshot' | 'restore', run: AdminCommand['run']): AdminCommand['run'] {
  return async (server, request) => {
    const failures = server.stats.backupFailures[command];
    const startMs = server.world.clock.monotonicMs();
    try {
      const response = await run(server, request);
      if (command === 'restore' && !response.error)
        server.stats.restoreTimes.add(server.world.clock.monotonicMs() - startMs);
      if (response.status === 429) failures.rateLimited++;
      if (response.status === 500) failures.error++;
      return response;
    } catch (error) {
      failures.error++;
      throw error;
    }
  };
}

/** Responds with 429 if the previous call is still running or started less than `intervalMs` ago. */
function rateLimited(clock: Clock, intervalMs: number, run: AdminCommand['run']): AdminCommand['run'] {
  let nextAllowedMs = Number.NEGATIVE_INFINITY;
  let isInFlight = false;
  return async (server, request) => {
    const nowMs = clock.monotonicMs();
    if (isInFlight || nowMs < nextAllowedMs)
      return {
        status: 429,
        error: `Rate limit exceeded: this command is still running or ran less than ${intervalMs} ms ago (admin.rateLimiterIntervalInMS)`,
      };
    nextAllowedMs = nowMs + intervalMs;
    isInFlight = true;
    try {
      return await run(server, request);
    } finally {
      isInFlight = false;
    }
  };
}

async function takeSnapshot(
  { database, world }: ZooKeeperServer,
  { parameters, authorize }: AdminRequest,
): Promise<CommandResponse> {
  const file = await world.disk.openAsync(await database.snapshotter.takePointInTime(authorize), 'read');
  const last = parseSnapshotName(file.path.slice(file.path.lastIndexOf('/') + 1))?.zxid ?? 0n;
  const headers = { last_zxid: `0x${hex(last)}`, snapshot_size: String(file.sizeBytes()) };
  if ((parameters.get('streaming') ?? 'true').toLowerCase() === 'true') return { headers, file };
  file.close();
  return { headers };
}

const createRestoreHandler =
  (restorable: Restorable): AdminCommand['run'] =>
  async ({ world, config }, { body, authorize }) => {
    const { disk, log } = world;
    const name = `${UNFINISHED_PREFIX}restore`;
    const path = `${config.dataDir}/${VERSION_DIR}/${name}`;
    try {
      const compression = await saveUpload(disk, path, body);
      const last = await restorable.restore({ name, zxid: zxid(0n), compression, authorize });
      log.info(`restore complete: replaced all data with an uploaded snapshot, last zxid is 0x${hex(last)}`);
      return { fields: { last_zxid: Number(last) } };
    } catch (error) {
      if (error instanceof UploadError) return { status: 500, error: `${error.message}; ${UNCHANGED}` };
      if (!(error instanceof RecoveryError || error instanceof RestoreError || error instanceof DiskError)) throw error;
      log.warn('restore from an uploaded snapshot failed', error);
      const isCorrupt = error instanceof RecoveryError;
      return { status: 500, error: isCorrupt ? `The snapshot is corrupt; ${UNCHANGED}` : error.message };
    } finally {
      await disk.removeAsync(path).catch(ignoreDiskError);
    }
  };

const UNCHANGED = 'nothing has changed';
