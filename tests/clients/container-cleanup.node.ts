/** Helpers for tests that run while the server deletes empty containers. */
import { expect } from 'vitest';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

export const FAST_CONTAINER_CLEANUP = {
  properties: { 'znode.container.checkIntervalMs': '10', 'znode.container.maxPerMinute': '1000000' },
};

export async function untilDeleted(client: ZooKeeper, path: string): Promise<void> {
  await expect.poll(() => client.exists(path), { timeout: HANG_TIMEOUT_MS }).toBeNull();
}
