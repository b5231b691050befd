/**
 * Restores a running ensemble from a snapshot. A server that replaced only its own data would diverge from the others
 * at the same zxid, so the snapshot becomes the first transaction of a new epoch:
 *
 *     1. The leader steps down and is elected again.
 *     2. A quorum accepts the new epoch, whose zxids only this leader can assign.
 *     3. The snapshot replaces the leader's data, as transaction 1 of that epoch.
 *     4. No log leads to that state, so every learner is sent a snapshot when it connects.
 *
 * Invariant: like any transaction, the restore takes effect on all servers or on none, whenever the leader fails.
 */
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { epochOf, MAX_FOREIGN_EPOCH } from '#29-zab/epochs.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import type { Database } from '#32-storage/database.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { deferred } from '#runtime/deferred.js';

/** The restore failed, or its outcome is unknown. The message says which. */
export class RestoreError extends Error {
  override readonly name = 'RestoreError';
}

export class EnsembleRestore {
  /**
   * The new epoch must be higher than this one. The snapshot may come from another ensemble, and no znode may have a
   * future zxid.
   */
  readonly lastEpoch: bigint;
  /** Resolves to the restore's zxid once a quorum has persisted it. Rejects with a `RestoreError`. */
  readonly outcome: Promise<Zxid>;
  private readonly snapshot: TreeAndSessions;
  private installation: Promise<void> | null = null;
  private readonly result = deferred<Zxid>();

  /**
   * @param snapshot its `lastProcessedZxid` is the highest zxid that the snapshot or this server knows
   * @throws {RestoreError} if the snapshot's epoch is too close to the maximum
   */
  constructor(snapshot: TreeAndSessions) {
    this.snapshot = snapshot;
    this.lastEpoch = epochOf(snapshot.tree.lastProcessedZxid);
    if (this.lastEpoch > MAX_FOREIGN_EPOCH) {
      throw new RestoreError(
        `The snapshot is from epoch ${this.lastEpoch}, which leaves too few epochs for future elections; nothing has changed`,
      );
    }
    this.outcome = this.result.promise;
  }

  /**
   * Call this after a quorum has accepted the epoch, and before any learner starts to synchronize.
   * @throws {DiskError} (as a rejection)
   */
  install(database: Database, epoch: bigint): Promise<void> {
    this.snapshot.tree.lastProcessedZxid = zxid(epochZxid(epoch) + 1n);
    this.installation = database.replaceWith(this.snapshot);
    return this.installation;
  }

  /** A quorum has persisted the snapshot. */
  commit(): void {
    this.result.resolve(this.snapshot.tree.lastProcessedZxid);
  }

  /**
   * Does nothing after `commit`.
   * @returns settles when the data has stopped changing, so that this server can vote with the right zxid
   */
  async abort(reason: string): Promise<void> {
    const consequence = this.installation
      ? 'the next leader has either the snapshot or the old data: repeat the restore there'
      : 'nothing has changed';
    this.result.reject(new RestoreError(`${reason}; ${consequence}`));
    await this.installation?.catch(() => {});
  }
}
