/** What a server knows, as far as requests read and change it. */
import type { Clock } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { TreeWatches } from '#02-watch/watch-manager.js';
import type { AccessControl } from '#03-acl/access-control.js';
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { SessionTracker } from '#11-session-buckets/session-tracker.js';
import type { AuditLog } from '#12-request-processors/audit/audit-log.js';
import type { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';
import type { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';

export interface ServerState {
  readonly clock: Clock;
  readonly tree: DataTree;
  readonly watches: TreeWatches;
  readonly access: AccessControl;
  readonly stats: ServerStats;
  readonly inProcess: RequestsInProcess;
  /** Not there unless the server keeps one. */
  readonly audit?: AuditLog | undefined;
}

/** What a server knows besides that decides what writes do: one that is alone, or leads. */
export interface PrimaryState extends ServerState {
  readonly sessions: SessionTracker;
  /** What transactions that are under way will have changed. */
  readonly changes: OutstandingChanges;
  /** Whether the transaction that ends a session names the nodes that go with it (`closeSessionTxn.enabled`). */
  readonly closeSessionTxnEnabled: boolean;
  /**
   * Whether there may be so much more at a path; always, unless `enforceQuota` is set.
   * @throws {KeeperException} QuotaExceeded
   */
  checkQuota(path: string, countDiff: number, bytesDiff: number): void;
  /**
   * Decides who is to be in the ensemble. Not there where no client may change that.
   * @param zxid of the transaction that changes it
   * @throws {KeeperException} it can't be as the client wants it
   */
  readonly reconfigure?: ((request: ReconfigRequest, zxid: Zxid) => NextConfiguration) | undefined;
}

export interface NextConfiguration {
  readonly text: string;
  /**
   * From now on this server counts on it. The transaction has to follow.
   * @throws {KeeperException} it can't be kept
   */
  propose(): void;
}
