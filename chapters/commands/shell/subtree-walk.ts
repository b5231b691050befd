/** A pre-order traversal of a subtree that visits children in name order. */
import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export interface WalkedNode {
  readonly path: string;
  /** 0 for the root of the walk. */
  readonly depth: number;
  readonly children: readonly string[];
}

interface WalkOptions {
  /**
   * Called for each node that the client cannot read, which is then treated as a leaf. Without it, such a node is an
   * error.
   */
  readonly onUnreadable?: (path: string) => void;
  /** Sets a one-shot child watch on every visited node. */
  readonly watch?: Watcher | false;
}

/** The number of siblings whose children are listed concurrently. */
const BATCH_SIZE = 500;

export const childPath = (parent: string, name: string): string => (parent === '/' ? `/${name}` : `${parent}/${name}`);

/**
 * Walks a subtree, skipping nodes that are deleted during the walk.
 * @throws {OperationError} (as a rejection) NoNode if `path` itself does not exist, or any other error of `getChildren`
 */
export async function* walkSubtree(
  client: ZooKeeper,
  path: string,
  { onUnreadable, watch = false }: WalkOptions = {},
): AsyncGenerator<WalkedNode, void, void> {
  const { children } = await client.getChildren(path, { watch });
  const root = { path, depth: 0, children: children.sort() };
  yield root;
  // A tree can be deeper than the call stack.
  const levels = [childrenOf(root)];
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const { done, value: node } = await level.next();
    if (done) levels.pop();
    else {
      yield node;
      levels.push(childrenOf(node));
    }
  }

  async function* childrenOf({ path: parent, depth, children }: WalkedNode): AsyncGenerator<WalkedNode, void> {
    for (let start = 0; start < children.length; start += BATCH_SIZE) {
      const paths = children.slice(start, start + BATCH_SIZE).map((name) => childPath(parent, name));
      const childLists = await Promise.all(paths.map(listChildren));
      for (const [index, grandchildren] of childLists.entries()) {
        if (grandchildren !== null)
          yield { path: paths[index] as string, depth: depth + 1, children: grandchildren.sort() };
      }
    }
  }

  async function listChildren(nodePath: string): Promise<string[] | null> {
    try {
      return (await client.getChildren(nodePath, { watch })).children;
    } catch (error) {
      const code = error instanceof KeeperException ? error.code : null;
      if (code === ErrorCode.NoNode) return null;
      if (code !== ErrorCode.NoAuth || !onUnreadable) throw error;
      onUnreadable(nodePath);
      return [];
    }
  }
}

/** @returns null if the node has been deleted */
export async function getDataOrNull(
  client: ZooKeeper,
  path: string,
): Promise<{ data: Buffer | null; stat: Stat } | null> {
  try {
    return await client.getData(path);
  } catch (error) {
    if (error instanceof KeeperException && error.code === ErrorCode.NoNode) return null;
    throw error;
  }
}
