/**
 * A worker for the nightly payout job. Several identical workers run so that the job survives a machine failure, but
 * only the leader may make payments. The leader is the worker that created the znode /payout/leader in ZooKeeper.
 */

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
   * Tries to become the leader by creating `LEADER_PATH`. Only one worker's create can succeed. The znode is ephemeral,
   * so ZooKeeper deletes it when that worker's session ends, for example after a crash.
   * @returns whether this worker became the leader
   * @lab 00.1
   */
  async tryToLead(): Promise<boolean> {
    try {
      await this.zoo.create(LEADER_PATH, this.name, { mode: CreateMode.ephemeral });
      return true;
    } catch (error) {
      // Any other error, such as ConnectionLoss, does not show that another worker is the leader.
      if (hasErrorCode(error, ErrorCode.NodeExists)) return false;
      throw error;
    }
  }

  /**
   * Resolves once this worker is the leader. Whenever the leader's znode disappears, the waiting workers race to create
   * it again, and the losers keep waiting.
   *
   * @lab 00.2
   */
  async waitForLeadership(): Promise<void> {
    while (!(await this.tryToLead())) await this.waitUntilNoLeader();
  }

  /**
   * Returns whether this worker may make the next payment. A disconnected leader stops paying: its session may expire
   * and another worker may take over, but no notification would arrive to clear `isLeader`.
   *
   * @lab 00.3
   */
  mayPay(): boolean {
    return this.isLeader && this.zoo.status === 'connected';
  }

  /** Resolves when there is no leader. It uses a watch, so it does not have to poll. */
  private async waitUntilNoLeader(): Promise<void> {
    for await (const _ of this.zoo.changes(LEADER_PATH)) {
      if ((await this.zoo.exists(LEADER_PATH)) === null) return;
    }
  }
}
