/**
 * How a whole ensemble goes back to a snapshot while it runs. A server that replaced only its own data would differ from the
 * others, under the same zxid. So the snapshot becomes the first transaction of a new epoch:
 *
 *     1. the leader steps down, and is elected again
 *     2. a quorum promises the new epoch: its numbers are this leader's alone
 *     3. the snapshot takes the place of the leader's data, as of number 1 of that epoch
 *     4. no log leads there, so each learner is sent the whole tree, now or whenever it comes back
 *
 * Invariant: like any transaction it takes effect on all servers or on none, wherever the leader is lost on the way.
 */
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import type { Database, TreeAndSessions } from '#32-storage/database.js';

/** The ensemble has not gone back to the snapshot, or nobody knows yet; the message says which. */
export class RestoreError extends Error {
  override readonly name = 'RestoreError';
}

/** An epoch has 31 bits, and elections to come need some of them. */
const MAX_SNAPSHOT_EPOCH = 0x7000_0000n;

export class EnsembleRestore {
  /** The new epoch has to be later: the snapshot may be of another ensemble, and no node may be from the future. */
  readonly lastEpoch: bigint;
  /** Gives the transaction that the snapshot has become, when a quorum has it. Rejects with a `RestoreError`. */
  readonly outcome: Promise<Zxid>;
  private readonly snapshot: TreeAndSessions;
  private installation: Promise<void> | null = null;
  private resolve!: (snapshotZxid: Zxid) => void;
  private reject!: (error: RestoreError) => void;

  /**
   * @param snapshot as of the latest transaction that they or this server know of
   * @throws {RestoreError} no epoch could come after them
   */
  constructor(snapshot: TreeAndSessions) {
    this.snapshot = snapshot;
    this.lastEpoch = epochOf(snapshot.tree.lastProcessedZxid);
    if (this.lastEpoch > MAX_SNAPSHOT_EPOCH) {
      throw new RestoreError(
        `The snapshot is of epoch ${this.lastEpoch}, and few are left after it; nothing has changed`,
      );
    }
    this.outcome = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  /**
   * To be called when a quorum has promised the epoch, and before any learner is told what the leader has.
   * @throws {DiskError} (as a rejection)
   */
  install(database: Database, epoch: bigint): Promise<void> {
    this.snapshot.tree.lastProcessedZxid = zxid(epochZxid(epoch) + 1n);
    this.installation = database.replaceWith(this.snapshot);
    return this.installation;
  }

  /** A quorum has it on its disks. */
  commit(): void {
    this.resolve(this.snapshot.tree.lastProcessedZxid);
  }

  /**
   * Does nothing after `commit`.
   * @returns settles when the data no longer change, so that this server knows what to vote by
   */
  async abort(reason: string): Promise<void> {
    const consequence = this.installation
      ? 'the next leader has either the snapshot or the old data: send it there once more'
      : 'nothing has changed';
    this.reject(new RestoreError(`${reason}; ${consequence}`));
    await this.installation?.catch(() => {});
  }
}
