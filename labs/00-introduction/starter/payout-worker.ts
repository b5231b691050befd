/**
 * A worker for the nightly payout job. Several identical workers run so that the job survives a machine failure, but
 * only the leader may make payments. The leader is the worker that created the znode /payout/leader in ZooKeeper.
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retries/retry-loop.js';

const LEADER_PATH = '/payout/leader';

export class PayoutWorker {
  /** The worker's name, such as `w1`. */
  private readonly name: string;
  /** The worker's connected ZooKeeper client. */
  private readonly zoo: ZooKeeper;
  /** Whether this worker is the leader, according to the last notification it received. */
  private isLeader = false;

  constructor(name: string, zoo: ZooKeeper) {
    this.name = name;
    this.zoo = zoo;
  }

  /** Waits to become the leader, then makes payments for as long as that is safe. */
  async run(pay: () => Promise<void>): Promise<void> {
    await this.waitForLeadership();
    this.isLeader = true;
    const onLeadershipLost = (): void => {
      this.isLeader = false;
    };
    this.waitUntilNoLeader().then(onLeadershipLost, onLeadershipLost);
    while (this.mayPay()) await pay();
  }

  /**
   * Tries to become the leader by creating the znode `LEADER_PATH`, with the worker's name as its data.
   *
   *     await this.zoo.create(path, data, { mode: CreateMode.ephemeral });
   *
   * ZooKeeper deletes an ephemeral znode when the session that created it ends, for example because the worker crashed.
   * If the znode already exists, `create` throws an error for which `hasErrorCode(error, ErrorCode.NodeExists)` is
   * true. Rethrow any other error.
   *
   * @returns whether this worker became the leader
   * @lab 00.1
   */
  async tryToLead(): Promise<boolean> {
    throw new Error('lab 00.1 is not written yet: PayoutWorker.tryToLead');
  }

  /**
   * Resolves once this worker is the leader. It tries to become the leader, and each time it finds that another worker
   * is the leader, it awaits `this.waitUntilNoLeader()` and tries again. It does not need to catch any errors.
   *
   * @lab 00.2
   */
  async waitForLeadership(): Promise<void> {
    throw new Error('lab 00.2 is not written yet: PayoutWorker.waitForLeadership');
  }

  /**
   * Returns whether this worker may make the next payment. It may pay only if it is sure that no other worker is
   * the leader. `this.isLeader` reflects the last notification it received. `this.zoo.status` is 'connected',
   * 'suspended' (while ZooKeeper is not responding) or 'lost'.
   *
   * @lab 00.3
   */
  mayPay(): boolean {
    throw new Error('lab 00.3 is not written yet: PayoutWorker.mayPay');
  }

  /** Resolves when there is no leader. It uses a watch, so it does not have to poll. */
  private async waitUntilNoLeader(): Promise<void> {
    for await (const _ of this.zoo.changes(LEADER_PATH)) {
      if ((await this.zoo.exists(LEADER_PATH)) === null) return;
    }
  }
}
