/**
 * Tonight's payout. Several equal workers are up, so that a broken machine does not stop the money. But only one may pay:
 * the leader, and that is who has created the node /payout/leader in ZooKeeper.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isCode } from '#13-curator/retry-loop.js';

const LEADER = '/payout/leader';

export class PayoutWorker {
  /** `w1`, `w2`, `w3`. */
  private readonly name: string;
  /** Its client, connected to ZooKeeper. */
  private readonly zoo: ZooKeeper;
  /** Whether it is the leader, as far as it has heard. */
  private leads = false;

  constructor(name: string, zoo: ZooKeeper) {
    this.name = name;
    this.zoo = zoo;
  }

  /** Waits for its turn, and then pays as long as it may. */
  async run(pay: () => Promise<void>): Promise<void> {
    await this.waitForTurn();
    this.leads = true;
    const hearTheEnd = (): void => {
      this.leads = false;
    };
    this.leaderIsGone().then(hearTheEnd, hearTheEnd);
    while (this.mayPay()) await pay();
  }

  /**
   * Tries to become the leader: creates the node LEADER, with the worker's name as its data.
   *
   *     await this.zoo.create(path, data, { mode: CreateMode.ephemeral });
   *
   * An ephemeral node goes by itself when the program that created it is gone. If the node is there already, `create` throws
   * an error, and `isCode(error, ErrorCode.NodeExists)` is true. Throw every other error again.
   * @returns whether this worker is the leader now
   * @lab 00.1
   */
  async tryToLead(): Promise<boolean> {
    try {
      await this.zoo.create(LEADER, this.name, { mode: CreateMode.ephemeral });
      return true;
    } catch (error) {
      if (isCode(error, ErrorCode.NodeExists)) return false;
      throw error;
    }
  }

  /**
   * Comes back when this worker is the leader. It tries; as long as somebody else leads, it awaits `this.leaderIsGone()` and
   * tries again.
   * @lab 00.2
   */
  async waitForTurn(): Promise<void> {
    while (!(await this.tryToLead())) await this.leaderIsGone();
  }

  /**
   * Whether it may make the next payment: only when it can be sure that nobody else is the leader. `this.leads` is what it has
   * heard last. `this.zoo.status` is 'connected', 'suspended' while ZooKeeper does not answer, or 'lost'.
   * @lab 00.3
   */
  mayPay(): boolean {
    return this.leads && this.zoo.status === 'connected';
  }

  /** Comes back when there is no leader. ZooKeeper tells it of each change, so it need not ask again and again. */
  private async leaderIsGone(): Promise<void> {
    for await (const _ of this.zoo.changes(LEADER)) {
      if ((await this.zoo.exists(LEADER)) === null) return;
    }
  }
}
