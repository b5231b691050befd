/** The first idea: ZooKeeper numbers nodes, so it can number orders. The chapter compares the other ways with it. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** @returns a number that no other node in the directory has had; it costs a write, and a node until the session ends */
export async function nextSequentialNodeId(client: ZooKeeper, directory: string): Promise<number> {
  const path = await client.create(`${directory}/`, '', { mode: CreateMode.ephemeralSequential });
  return Number(path.slice(directory.length + 1));
}
