/** Walks through a node and all below it, parents first, children by name. */
import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export interface WalkedNode {
  readonly path: string;
  /** 0 for the one where the walk began. */
  readonly depth: number;
  readonly children: readonly string[];
}

interface WalkOptions {
  /** Is told of nodes that the client may not read, which have no children then. Without it they are an error. */
  readonly onUnreadable?: (path: string) => void;
  /** Hears of the next change to the children of each node. */
  readonly watch?: Watcher | false;
}

/** So many are asked for at once. */
const BURST = 500;

export const childPath = (parent: string, name: string): string => (parent === '/' ? `/${name}` : `${parent}/${name}`);

/**
 * Nodes that vanish meanwhile are left out.
 * @throws {OperationError} (as a rejection) NoNode for the first one, and others
 */
export async function* walk(
  client: ZooKeeper,
  path: string,
  { onUnreadable, watch = false }: WalkOptions = {},
): AsyncGenerator<WalkedNode, void, void> {
  const { children } = await client.getChildren(path, { watch });
  yield* walkFrom(path, 0, children);

  async function* walkFrom(parent: string, depth: number, names: string[]): AsyncGenerator<WalkedNode> {
    const children = names.sort();
    yield { path: parent, depth, children };
    for (let from = 0; from < children.length; from += BURST) {
      const paths = children.slice(from, from + BURST).map((name) => childPath(parent, name));
      const found = await Promise.all(paths.map(childrenOf));
      for (const [index, below] of found.entries()) {
        if (below !== null) yield* walkFrom(paths[index] as string, depth + 1, below);
      }
    }
  }

  async function childrenOf(each: string): Promise<string[] | null> {
    try {
      return (await client.getChildren(each, { watch })).children;
    } catch (error) {
      const code = error instanceof KeeperException ? error.code : null;
      if (code === ErrorCode.NoNode) return null;
      if (code !== ErrorCode.NoAuth || !onUnreadable) throw error;
      onUnreadable(each);
      return [];
    }
  }
}

/** @returns null when it is gone meanwhile */
export async function nodeOf(client: ZooKeeper, path: string): Promise<{ data: Buffer | null; stat: Stat } | null> {
  try {
    return await client.getData(path);
  } catch (error) {
    if (error instanceof KeeperException && error.code === ErrorCode.NoNode) return null;
    throw error;
  }
}
