/**
 * A naive lock that demonstrates the herd effect: the client that creates the node holds the lock. It is correct, but
 * every release wakes all waiters although only one can win. Applications should use `Mutex`.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export class HerdLock {
  private readonly client: ZooKeeper;
  private readonly path: string;

  constructor(client: ZooKeeper, path: string) {
    this.client = client;
    this.path = path;
  }

  async acquire(): Promise<void> {
    for (;;) {
      try {
        await this.client.create(this.path, '', { mode: CreateMode.ephemeral });
        return;
      } catch (error) {
        if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
      }
      await this.waitForDeletion();
    }
  }

  async release(): Promise<void> {
    await this.client.delete(this.path);
  }

  private waitForDeletion(): Promise<void> {
    return new Promise((resolve, reject) => {
      const existsCall = this.client.exists(this.path, { watch: () => resolve() });
      existsCall.then((stat) => stat ?? resolve(), reject);
    });
  }
}
