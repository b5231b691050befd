/** The simplest ID generator: one sequential node per ID. The chapter uses it as a baseline. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/**
 * @returns a number that is unique within `directory`. It costs a write, and a node that remains until the session
 * ends.
 */
export async function nextSequentialNodeId(client: ZooKeeper, directory: string): Promise<number> {
  const path = await client.create(`${directory}/`, '', { mode: CreateMode.ephemeralSequential });
  return Number(path.slice(directory.length + 1));
}
