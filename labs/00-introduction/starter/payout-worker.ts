/**
 * Tonight's payout. Several equal workers are up, so that a broken machine does not stop the money. But only one may pay:
 * the leader, and that is who has created the node /payout/leader in ZooKeeper.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';

const LEADER_PATH = '/payout/leader';

export class PayoutWorker {
  /** `w1`, `w2`, `w3`. */
  private readonly name: string;
  /** Its client, connected to ZooKeeper. */
  private readonly zoo: ZooKeeper;
  /** Whether it is the leader, as far as it has heard. */
  private isLeader = false;

  constructor(name: string, zoo: ZooKeeper) {
    this.name = name;
    this.zoo = zoo;
  }

  /** Waits for its turn, and then pays as long as it may. */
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
   * Tries to become the leader: creates the node LEADER, with the worker's name as its data.
   *
   *     await this.zoo.create(path, data, { mode: CreateMode.ephemeral });
   *
   * An ephemeral node goes by itself when the program that created it is gone. If the node is there already, `create` throws
   * an error, and `hasErrorCode(error, ErrorCode.NodeExists)` is true. Throw every other error again.
   * @returns whether this worker is the leader now
   * @lab 00.1
   */
  async tryToLead(): Promise<boolean> {
    throw new Error('lab 00.1 is not written yet: PayoutWorker.tryToLead');
  }

  /**
   * Comes back when this worker is the leader. It tries; as long as somebody else leads, it awaits `this.waitUntilNoLeader()` and
   * tries again.
   * @lab 00.2
   */
  async waitForLeadership(): Promise<void> {
    throw new Error('lab 00.2 is not written yet: PayoutWorker.waitForLeadership');
  }

  /**
   * Whether it may make the next payment: only when it can be sure that nobody else is the leader. `this.isLeader` is what it has
   * heard last. `this.zoo.status` is 'connected', 'suspended' while ZooKeeper does not answer, or 'lost'.
   * @lab 00.3
   */
  mayPay(): boolean {
    throw new Error('lab 00.3 is not written yet: PayoutWorker.mayPay');
  }

  /** Comes back when there is no leader. ZooKeeper tells it of each change, so it need not ask again and again. */
  private async waitUntilNoLeader(): Promise<void> {
    for await (const _ of this.zoo.changes(LEADER_PATH)) {
      if ((await this.zoo.exists(LEADER_PATH)) === null) return;
    }
  }
}
