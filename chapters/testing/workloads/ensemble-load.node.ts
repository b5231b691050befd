/**
 * Clients that write to an ensemble without a pause, whatever happens to its members, and know in the end what has to be
 * there. Each write makes a node of its own: one whose answer was lost may be there or not.
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { RealLog } from '#runtime/node/real-log.node.js';

/** Servers are lost here, and nobody needs to be warned of it. */
const SILENT_LOG = new RealLog({ write: () => {} });
/** Writes that are under way at a time, unless somebody wants fewer. */
const WRITERS = 8;

export class EnsembleLoad {
  /** The nodes that have to be there, in the order of their acknowledgement. */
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
    // A failure is told to who waits for writes, or for the end.
    this.writers.catch(() => {});
  }

  /**
   * @param connectString all members
   * @param root a node that is not there yet. Another one lasts as long as the client's session
   */
  static async start(connectString: string, root: string, writers = WRITERS): Promise<EnsembleLoad> {
    const client = await connect(connectString, { sessionTimeoutMs: 20_000, log: SILENT_LOG });
    await client.create(root);
    await client.create(`${root}-session`, '', { mode: CreateMode.ephemeral });
    return new EnsembleLoad(root, client, writers);
  }

  /**
   * Waits until so many more writes were acknowledged.
   * @throws {Error} (as a rejection) one has failed, other than by the loss of its answer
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
   * @returns the nodes that have to be there, in the order of their acknowledgement
   * @throws {Error} (as a rejection) a write has failed, or the session did not outlive what happened
   */
  async stop(): Promise<readonly string[]> {
    this.isStopped = true;
    await this.writers;
    if ((await this.client.exists(`${this.root}-session`)) === null) throw new Error('the session has ended');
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
