/** The server state that requests read and modify. */
import type { Clock } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { TreeWatches } from '#02-watch/watch-manager.js';
import type { AccessControl } from '#03-acl/access-control.js';
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { SessionTracker } from '#11-session-buckets/session-tracker.js';
import type { AuditLog } from '#12-request-processors/audit/audit-log.js';
import type { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';
import type { StatCache } from '#12-request-processors/replies/stat-cache.js';
import type { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';

export interface ReplicaState {
  readonly clock: Clock;
  readonly tree: DataTree;
  readonly statCache: StatCache;
  readonly watches: TreeWatches;
  readonly access: AccessControl;
  readonly stats: ServerStats;
  readonly inProcess: RequestsInProcess;
  /** Present only if audit logging is enabled. */
  readonly audit?: AuditLog | undefined;
}

/** The additional state of a primary (a standalone server or a leader), which prepares transactions. */
export interface PrimaryState extends ReplicaState {
  readonly sessions: SessionTracker;
  /** The effects of transactions that are prepared but not yet applied. */
  readonly changes: OutstandingChanges;
  /** Whether a closeSession transaction lists the ephemeral nodes that it deletes (`closeSessionTxn.enabled`). */
  readonly closeSessionTxnEnabled: boolean;
  /**
   * Checks a change in node count and bytes against the quota for a path. Does nothing unless `enforceQuota` is set.
   *
   * @throws {KeeperException} QuotaExceeded
   */
  checkQuota(path: string, countDiff: number, bytesDiff: number): void;
  /**
   * Validates a membership change and computes the new configuration. Absent if reconfiguration is disabled.
   *
   * @param zxid the zxid of the reconfig transaction
   * @throws {KeeperException} if the requested change is rejected
   */
  readonly reconfigure?: ((request: ReconfigRequest, zxid: Zxid) => NextConfiguration) | undefined;
}

export interface NextConfiguration {
  readonly text: string;
  /**
   * Makes this the server's proposed configuration. The reconfig transaction must follow.
   *
   * @throws {KeeperException} if the configuration cannot be stored
   */
  propose(): void;
}
