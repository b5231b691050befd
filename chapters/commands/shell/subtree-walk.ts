/** A pre-order traversal of a subtree that visits children in name order. */

import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { childPath } from '#06-network-protocol/znode/paths.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export interface WalkedNode {
  readonly path: string;
  /** 0 for the root of the walk. */
  readonly depth: number;
  readonly children: readonly string[];
  /** The NoAuth error of a node that the client cannot read, which is then treated as a leaf. */
  readonly readError?: unknown;
}

interface WalkOptions {
  /** Sets a one-shot child watch on every visited node. */
  readonly watch?: Watcher | false;
  /** Ends the walk with its reason before the next node. */
  readonly signal?: AbortSignal;
}

/** The number of siblings whose children are listed concurrently. */
const BATCH_SIZE = 500;

/**
 * Walks a subtree, skipping nodes that are deleted during the walk.
 * @throws {OperationError} (as a rejection) NoNode if `path` itself does not exist, or any other error of `getChildren`
 */
export async function* walkSubtree(
  client: ZooKeeper,
  path: string,
  { watch = false, signal }: WalkOptions = {},
): AsyncGenerator<WalkedNode, void, void> {
  const root = await visit(path, 0);
  yield root;
  // A tree can be deeper than the call stack.
  const levels = [childrenOf(root)];
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const { done, value: node } = await level.next();
    signal?.throwIfAborted();
    if (done) levels.pop();
    else {
      yield node;
      levels.push(childrenOf(node));
    }
  }

  async function* childrenOf({ path: parent, depth, children }: WalkedNode): AsyncGenerator<WalkedNode, void> {
    for (let start = 0; start < children.length; start += BATCH_SIZE) {
      const paths = children.slice(start, start + BATCH_SIZE).map((name) => childPath(parent, name));
      const nodes = await Promise.all(paths.map((nodePath) => visit(nodePath, depth + 1).catch(ignoreNoNode)));
      yield* nodes.filter((node) => node !== null);
    }
  }

  async function visit(nodePath: string, depth: number): Promise<WalkedNode> {
    try {
      return { path: nodePath, depth, children: (await client.getChildren(nodePath, { watch })).children.sort() };
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NoAuth)) throw error;
      return { path: nodePath, depth, children: [], readError: error };
    }
  }
}

/** @returns null if the node has been deleted */
export function getDataOrNull(client: ZooKeeper, path: string): Promise<{ data: Buffer | null; stat: Stat } | null> {
  return client.getData(path).catch(ignoreNoNode);
}
