/**
 * A workload that writes to an ensemble continuously, through any failures, and tracks which writes were acknowledged.
 * Each write creates a distinct node. If its reply was lost, the node may or may not exist.
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

/** Connection loss is expected here, so warnings are suppressed. */
/** The default number of concurrent writes. */
const WRITERS = 8;

export class EnsembleLoad {
  /** The nodes that must exist, in acknowledgment order. */
  readonly acknowledged: string[] = [];
  private readonly root: string;
  private readonly client: ZooKeeper;
  private readonly writers: Promise<unknown>;
  private waiters: { readonly targetCount: number; readonly resolve: () => void }[] = [];
  private resumed: Promise<unknown> = Promise.resolve();
  private isStopped = false;
  private count = 0;

  private constructor(root: string, client: ZooKeeper, writers: number) {
    this.root = root;
    this.client = client;
    this.writers = Promise.all(Array.from({ length: writers }, () => this.writeLoop()));
    // `waitForWrites` and `stop` report failures.
    this.writers.catch(() => {});
  }

  /**
   * @param connectString lists all members
   * @param root a path that does not exist yet. An ephemeral `<root>-session` node tracks the client's session
   */
  static async start(connectString: string, root: string, writers = WRITERS): Promise<EnsembleLoad> {
    const client = await connect(connectString, { sessionTimeoutMs: 20_000, log: SILENT_LOG });
    await client.create(root);
    await client.create(`${root}-session`, '', { mode: CreateMode.ephemeral });
    return new EnsembleLoad(root, client, writers);
  }

  /**
   * Waits until `count` more writes have been acknowledged.
   * @throws {Error} (as a rejection) if a write fails with anything but ConnectionLoss
   */
  async waitForWrites(count: number): Promise<void> {
    const targetCount = this.acknowledged.length + count;
    await Promise.race([this.writers, new Promise<void>((resolve) => this.waiters.push({ targetCount, resolve }))]);
  }

  /**
   * Pauses the writers while a server process boots. Those writes would only compete with it for the CPU, and their number
   * would depend on the machine. The writers resume as the server begins its election, so it still synchronizes under load.
   */
  async pauseWhile(booting: Promise<unknown>): Promise<void> {
    this.resumed = booting.catch(() => {});
    await booting;
  }

  /**
   * @returns the nodes that must exist, in acknowledgment order
   * @throws {Error} (as a rejection) if a write failed or the session did not survive
   */
  async stop(): Promise<readonly string[]> {
    this.isStopped = true;
    await this.writers;
    if ((await this.client.exists(`${this.root}-session`)) === null) throw new Error('the session has expired');
    await this.client.close();
    return this.acknowledged;
  }

  private async writeLoop(): Promise<void> {
    while (!this.isStopped) {
      await this.resumed;
      const path = `${this.root}/${this.count++}`;
      try {
        await this.client.create(path, path);
        this.acknowledged.push(path);
      } catch (error) {
        if (!(error instanceof KeeperException) || error.code !== ErrorCode.ConnectionLoss) throw error;
      }
      const satisfied = this.waiters.filter(({ targetCount }) => targetCount <= this.acknowledged.length);
      this.waiters = this.waiters.filter((waiter) => !satisfied.includes(waiter));
      for (const { resolve } of satisfied) resolve();
    }
  }
}
